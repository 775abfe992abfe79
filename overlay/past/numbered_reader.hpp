// SPDX-License-Identifier: Apache-2.0
// Reads a totally ordered or uniform topic by sequence number, from its history on into its live events.
//
// Old numbers come from a replica's index, and the others from a reader of the order channel.
// A payload comes from the cache, or is fetched shortly
// before it is due. Each number is delivered once and in order, or is reported as a gap. Only the expired
// start of the log may have no gap. The reader requests nothing while its owner has no room.
#pragma once

#include "overlay/past/index_fetcher.hpp"
#include "overlay/past/payload_fetcher.hpp"
#include "overlay/stream/event_cache.hpp"

#include <functional>
#include <optional>
#include <vector>

namespace boato {

class NumberedReader {
 public:
  using Context = NumberedContext;

  // `from` is the first wanted number. 1 means the first retained one.
  NumberedReader(Context context, ReaderId id, std::uint64_t from)
      : context_{std::move(context)}, id_{id}, channel_start_{PastKind::beginning, from}, queue_{from} {}
  NumberedReader(const NumberedReader&) = delete;
  NumberedReader& operator=(const NumberedReader&) = delete;

  [[nodiscard]] ReaderId id() const { return id_; }
  // By default, the channel is read from the announcement of the first wanted number.
  void begin_at(PastStart start) { channel_start_ = std::move(start); }
  // Where the owner must start a reader of the channel now, after on_deadline().
  [[nodiscard]] std::optional<PastStart> wanted_channel_start();
  // The reader of the channel. Each has its own ID, because answers to an earlier one have other starts.
  void set_channel_reader(ReaderId id);
  [[nodiscard]] ReaderId channel_reader() const { return channel_reader_; }
  // False: the owner must close that reader.
  [[nodiscard]] bool reads_channel() const { return reads_channel_; }
  // See RunQueue. `outdated`: a later generation may have begun already.
  void continue_generation(std::uint64_t generation, bool outdated);

  // The reader of the channel appends to this list, and the owner then calls take_numbers().
  [[nodiscard]] std::vector<Delivery>& channel() { return channel_; }
  // `whole`: no announcement had expired at the start. `read`: the reader of the channel is live.
  void take_numbers(Time now, bool whole, bool read, const std::function<bool(const PeerId&)>& was_voter);
  [[nodiscard]] bool has_read() const { return has_read_; }
  [[nodiscard]] std::uint64_t known_number() const { return queue_.highest(); }
  [[nodiscard]] bool wants_numbers() const;
  // Another creation record has won. The reader starts again, and delivers the events that are new.
  void begin_anew(Time now);
  // The replicas delete the events below this floor, so the reader does not wait for them.
  void on_floor(Time now, const LogFloor& floor);

  // A live batch has arrived. Its number may have come first.
  void on_payload(Time now);
  // These live events have not matched this peer's filter, which includes that of the reader.
  void on_filtered(Time now, StreamTag stream, SeqRange events);
  void set_room(Time now, bool room);

  // False: the answer is malformed or forged.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastTell& tell);
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx);
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::IndexPage& page, Bytes body);
  void on_link_down(Time now, LinkId link);

  void wake(Time at) { due_ = std::min(due_, at); }
  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache, Effects& fx);
  void check_invariants() const;

 private:
  [[nodiscard]] std::size_t buffer_max() const {
    return std::min(context_.config.cached_bytes, budget_.allowance());
  }
  void read_channel_again(Time now);
  void fetch_numbers(Time now, Effects& fx);
  void skip_to_floor(Effects& fx);
  [[nodiscard]] bool skip_unannounced(Time now, Effects& fx);
  [[nodiscard]] bool skip_lost(Time now, Effects& fx);
  [[nodiscard]] bool deliver_next(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache,
                                  Effects& fx);
  void pass(std::uint64_t count);
  void report_gap(std::uint64_t count, GapReason reason, Effects& fx);
  void fetch(Time now, const StreamSet& streams, Effects& fx);

  const Context context_;
  const ReaderId id_;
  PastStart channel_start_;
  std::vector<Delivery> channel_;
  RunQueue queue_;
  ReaderId channel_reader_{};
  IndexFetcher index_{context_, id_, queue_};
  PayloadBuffer buffer_;
  PayloadFetcher fetcher_{context_, id_, queue_, buffer_};
  ReadShare budget_{context_.config.budget};
  LogFloor floor_;
  bool start_is_retained_ = false, has_read_ = false, is_live_ = false, has_room_ = true;
  bool has_delivered_ = false, has_lost_ = false, reads_channel_ = false;
  bool has_unannounced_ = false;  // Later holes in the history have waited as long as that one.
  std::uint64_t awaited_ = 0;     // a sequence number
  Time waits_since_ = never, due_ = never;
  Time eager_until_{};  // A live event waits, and the missing ones before it were probably filtered.
};

}  // namespace boato
