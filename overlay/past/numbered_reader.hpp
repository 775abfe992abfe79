// SPDX-License-Identifier: Apache-2.0
// One subscription that begins in the past of a topic whose voters decide: in a total order, or
// uniform, which is read in the order in which it was decided (it keeps every other one). Numbers say what
// comes next; payload is fetched when its number is near, so memory does not depend on how much the topic
// keeps:
//   order channel, read as any topic's past --> on_run() --> runs by number --> next one: its payload lies in
//   the own cache, or a replica gives it, stream by stream --> application
// Live events need nothing else: their numbers come over the channel, their payload has just been cached.
// Rules: (1) numbers go out rising, each once, and none is left out without a gap but what had expired before
// the beginning; (2) it asks for nothing while its owner has no room. Knows no voters' log.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/past/config.hpp"
#include "overlay/past/read_window.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/stream/stream_set.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <bitset>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class NumberedReader {
 public:
  struct Context {
    const PastConfig& config;
    const Self& self;
    const LinkTable& links;
    const wire::ReplicaSet& set;
    TopicTag tag;
    TopicId topic;
    Order order;
    std::string where{};     // replicas may leave out what this predicate does not take; empty: nothing
    bool compacted = false;  // the owner needs a gap also for the numbers before the first retained one
    LostUpto lost_upto{};
    std::function<bool(Time now, std::uint64_t number)> is_unannounced{};
  };
  // `from`: the first number that is wanted; 1: the first that is kept.
  NumberedReader(const Context& context, ReaderId id, std::uint64_t from)
      : context_{context}, id_{id}, from_{from}, channel_start_{PastKind::beginning, from}, next_{from} {}

  [[nodiscard]] ReaderId id() const { return id_; }
  // Where the channel is read from; by default, where the first wanted number is announced.
  void begin_at(PastStart start) { channel_start_ = std::move(start); }
  // The number before `from` was given in this generation. A later one may give lower numbers to other
  // events, and the reader hands those out too. `outdated`: a later one may have begun already.
  void continue_generation(std::uint64_t generation, bool outdated);
  [[nodiscard]] const PastStart& channel_start() const { return channel_start_; }

  // --- numbers. The reader of the channel puts its events here, and the owner calls take_numbers() then.
  [[nodiscard]] std::vector<Delivery>& channel() { return channel_; }
  // `whole`: nothing of the channel had expired when it was begun; `read`: all that was there has come.
  // `voted`: whether a peer is a voter, or was one. Numbers outlast those who gave them.
  void take_numbers(Time now, bool whole, bool read, const std::function<bool(const PeerId&)>& voted);
  [[nodiscard]] bool has_read() const { return read_; }
  // Whether the channel is to be read on.
  [[nodiscard]] bool wants_numbers() const {
    return runs_.size() < std::min(context_.config.runs_max, buffered_.allowance() / sizeof(NumberedRun)) ||
           !knows_next();
  }
  // The topic has other voters, whose numbers are others: it begins again, and hands out what is new.
  void begin_anew(Time now);

  // The replicas delete the events below this floor, so the reader does not wait for them.
  void on_floor(Time now, const LogFloor& floor);
  // A live batch has arrived. Its number may have come first.
  void on_payload(Time now) {
    if (!runs_.empty()) wake(now);
    if (!context_.where.empty()) eager_until_ = now + context_.config.hole_wait;
  }
  // These live events have not matched this peer's filter, which includes that of the reader.
  void on_filtered(Time now, StreamTag stream, SeqRange events);

  void set_room(Time now, bool room);
  // Answers of replicas. False: malformed, or a signature that does not hold.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastTell& tell);
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx);
  void on_link_down(Time now, LinkId link);

  [[nodiscard]] Time next_deadline() const { return due_; }
  // Hands out what may go, and asks for what is missing.
  void on_deadline(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache, Effects& fx);
  void check_invariants() const;

 private:
  struct Source {
    std::optional<StreamKey> key;  // none: no replica has named it yet
    Seq done;                      // handed out, or passed over
  };
  struct Given {  // by a replica, before its turn
    Seq last;
    EventRef bytes;  // empty: it has expired, or is filtered
    bool filtered = false;
  };
  using GivenAt = std::pair<StreamTag, Seq>;

  [[nodiscard]] bool knows_next() const { return !runs_.empty() && runs_.front().number <= next_; }
  [[nodiscard]] bool tells_expired() const { return begun_ || live_ || from_ > 1 || context_.compacted; }
  void wake(Time at) { due_ = std::min(due_, at); }
  void name(const StreamKey& key, Seq floor);
  void take_run(NumberedRun run);
  [[nodiscard]] bool clip(NumberedRun& run) const;
  void void_older_numbers(std::uint64_t generation, std::uint64_t from);
  void expire(StreamTag tag, SeqRange range);
  void keep(StreamTag tag, Seq first, Given given);
  [[nodiscard]] const Given* given(StreamTag tag, Seq seq) const;
  void skip_to_floor(Effects& fx);
  [[nodiscard]] SeqRange missing_front() const;
  [[nodiscard]] std::uint64_t count_lost(Time now) const;
  bool find_next(Time now, Effects& fx);
  bool serve(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache, Effects& fx);
  void pass(std::uint64_t count);
  void tell_gap(std::uint64_t count, GapReason reason, Effects& fx);
  void plan_request(Time now, LinkId answered, bool served);
  void ask(Time now, const StreamSet& streams, Effects& fx);
  [[nodiscard]] std::optional<LinkId> any_link();

  const Context context_;
  const ReaderId id_;
  const std::uint64_t from_;
  PastStart channel_start_;
  std::vector<Delivery> channel_;
  Ring<NumberedRun> runs_;  // by number, disjoint, from next_ on
  std::uint64_t next_;
  std::uint64_t generation_ = 0;                        // of the last number that had its turn
  std::map<std::uint64_t, std::uint64_t> generations_;  // the lowest known number of each
  std::uint64_t known_ = 0;                             // the highest number heard of
  std::uint64_t past_ = 0;                              // the past ends here
  bool whole_ = false, read_ = false, live_ = false, room_ = true;
  bool begun_ = false;      // something has gone out
  bool continues_ = false;  // see continue_generation()
  LogFloor floor_;
  std::map<StreamTag, Source> sources_;
  std::map<GivenAt, Given> given_;
  std::size_t given_bytes_ = 0;
  std::vector<StreamSpan> spans_;

  Time due_ = never;
  Time waits_since_ = never;     // for the next number or its payload ...
  std::uint64_t waits_for_ = 0;  // ... which is this one
  std::optional<LinkId> asked_;
  Time asked_until_{}, ask_at_{};
  Time eager_until_{};  // a live event waits, and the missing ones before it were probably filtered
  ReadWindow window_{context_.config.budget};
  ReadShare buffered_{context_.config.budget};
  bool asks_all_ = false;  // the last request had no answer, so the distant replicas take their turns too
  bool served_ = false;    // the answer has had something
  bool own_store_lacks_ = false;  // the last request to this peer's own replica brought nothing
  bool answer_is_empty_ = true;
  bool asks_front_ = false;  // a replica has lacked the next event, so the others are asked for it alone
  bool has_lost_ = false;    // it has given up an event
  std::bitset<wire::voters_max> absent_at_;  // the replicas that have answered without the next event
  std::size_t turn_ = 0;                     // whose replica is asked next
};

}  // namespace boato
