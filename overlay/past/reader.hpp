// SPDX-License-Identifier: Apache-2.0
// One subscription that starts in the history of a topic with replicas. It reads each stream from the
// replicas, and continues with live events. A live event that comes early is read again later.
//
// - The events of a stream are delivered in order and once. Lost ones are reported as gaps.
// - `live` follows when a quorum has listed its events and all of them are delivered.
// - Nothing is requested while the owner has no room.
// - In a causal topic, no event is delivered before its causes.
#pragma once

#include "overlay/past/reader_state.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/stream/stream_set.hpp"
#include "overlay/wire/past_messages.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace boato {

class PastReader {
 public:
  using Context = ReaderContext;
  PastReader(const Context& context, ReaderId id, PastStart start, Rng rng);
  PastReader(PastReader&& other) noexcept;
  ~PastReader();

  [[nodiscard]] const std::string& where() const { return state_.where; }
  [[nodiscard]] bool reads_minority() const { return state_.start.minority; }
  [[nodiscard]] ReaderId id() const { return state_.id; }
  // Call it before begin(). The reader continues these streams after `upto`, and reads all others whole.
  void go_on_behind(std::span<const StreamSpan> taken);
  // Call it before begin(). The reader delivers these spans and nothing else.
  void read_only(std::span<const StreamSpan> spans);
  // `known` are the topic's streams. From now on, the owner passes each new batch to on_live().
  void begin(Time now, const StreamSet& known);
  [[nodiscard]] bool begun() const { return state_.has_begun; }
  // Whether the owner can take more.
  void set_room(Time now, bool room);

  // `filtered` are the numbers right before the batch that this peer has either received or not wanted.
  void on_live(Time now, const wire::BatchView& batch, const EventRef& bytes, std::uint8_t hops, Effects& fx,
               std::optional<SeqRange> filtered = {});
  // Repair has given these events up. No later event need reveal the gap.
  void on_missed(Time now, StreamTag stream, Seq upto, Effects& fx);
  // A live reader gets a gap for the time since it began.
  void report_unknown_loss(Effects& fx) const;
  // These two are for a reader of an order channel. It is live only when its owner knows the numbers that the
  // logs of a quorum have given. Call on_log_end() before each PastTell, with 0 if that names no end.
  void on_log_end(const PeerId& replica, std::uint64_t number);
  void on_known_number(Time now, std::uint64_t number);
  // A reader of an order channel searches once more for the announcements that it skipped as lost some time
  // ago. A leader that was out of reach then may have stored them since.
  void retry_lost(Time now);
  // False: the message is malformed, or has an invalid signature.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastTell& tell, Effects& fx);
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx);
  void on_link_down(Time now, LinkId link);
  // The topic has other replicas, so the answers of the former ones no longer count.
  void ask_anew(Time now);

  [[nodiscard]] Time next_deadline() const { return state_.due; }
  void on_deadline(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache, Effects& fx);

  [[nodiscard]] bool live() const { return state_.is_live; }
  // A quorum has said where the streams begin.
  [[nodiscard]] bool knows_starts() const;
  // Where each stream began for this reader.
  [[nodiscard]] std::vector<StreamSpan> starts() const;
  // The number of known events that are not delivered yet.
  [[nodiscard]] std::uint64_t behind() const;
  void check_invariants() const;

 private:
  struct Parts;

  void report_stream_limit(const wire::BatchView& batch, Effects& fx) const;
  void finish_step(Time now, Effects& fx);

  std::unique_ptr<Parts> parts_;  // The parts refer to each other, so they must not move.
  ReaderState& state_;
};

}  // namespace boato
