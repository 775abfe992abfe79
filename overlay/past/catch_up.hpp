// SPDX-License-Identifier: Apache-2.0
// Fetches the events that a replica's store lacks: after a stall, a restart or damage, and in a new replica.
//
// It takes them from the own cache, or from another replica. One request is open at a time, and the next one
// follows when the store has room. It never gives up, but asks less often for events that nobody has.
#pragma once

#include "overlay/past/answer_timer.hpp"
#include "overlay/past/read_window.hpp"
#include "overlay/past/source_choice.hpp"
#include "overlay/replica/holder.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato {

class CatchUp {
 public:
  struct Context {
    const Self& self;
    const LinkTable& links;
    const wire::ReplicaSet& replicas;
    TopicTag tag;
    TopicId topic;
    TopicSlot slot;
    const StreamSet& streams;
    const EventCache& cache;
    Holder& log;
    Journal& journal;
    bool reads_history = true;  // False: the replicas only keep recent events in memory, and answer PULL.
    bool has_values = true;     // Keys and times to live affect the retention.
    Signing signing = Signing::publisher;
  };
  // Numbers of events.
  struct Progress {
    std::uint64_t missing = 0;                 // A reachable replica may have them.
    std::uint64_t damaged = 0, destroyed = 0;  // No replica has the destroyed ones.
  };

  explicit CatchUp(const Context& context) : context_{context}, sources_{context.links, context.replicas} {}

  // The store must have the stream up to here.
  void want(Time now, StreamTag stream, const StreamKey& key, Seq upto);
  void on_unstored(Time now, StreamTag stream, Seq upto, bool is_refused);
  void on_damage(Time now, StreamTag stream, std::vector<SeqRange> damaged);
  // Another replica has evicted the stream up to `floor`, except for last values.
  void on_floor(Time now, StreamTag stream, Seq floor);
  // Repair misses these events. True: it should wait, because they come from here.
  [[nodiscard]] bool takes_over(Time now, StreamTag stream, SeqRange events, std::uint32_t attempts);
  // Reads the next source from its beginning, so that this store gets the same order of arrival.
  void copy_in_order() {
    place_ = 1;
    request_.reset();
  }
  void set_former_replicas(std::vector<PeerId> peers) { sources_.set_former(std::move(peers)); }

  // False: the message is malformed or forged.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx);
  void on_links_changed(Time now);
  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, Effects& fx);

  // The store has all events up to here that any of the peers can supply.
  [[nodiscard]] bool has_all_of(std::span<const PeerId> peers, StreamTag stream, Seq upto) const;
  [[nodiscard]] bool wants(StreamTag stream) const { return needs_.contains(stream); }
  // For each stream whose holes several requests have not filled, the range from the first hole to the last.
  [[nodiscard]] std::map<StreamTag, SeqRange> stubborn_holes() const;
  [[nodiscard]] Progress progress() const;

 private:
  // A source could supply none of the missing events up to here.
  struct Lack {
    Seq upto;
    bool may_end = false;   // It repairs some of them itself.
    bool is_proven = true;  // No batch of its answer was dropped on the way.
  };
  struct Need {
    Seq upto;
    std::optional<SeqRange> last_values;  // This range below the floor has not been read.
    Time due{};
    Seq frontier;             // of the store, at the last attempt
    unsigned tries = 0;       // since the last progress
    bool is_refused = false;  // The store has refused the events of the last attempt.
    std::map<PeerId, Lack> lacks;

    [[nodiscard]] bool is_lacked_by(const PeerId& source, Seq last) const;
    [[nodiscard]] Seq denied_by(const PeerId& source) const;
    void postpone(Time now);
    // A source keeps sending events that the store does not take.
    [[nodiscard]] bool is_stuck() const { return repeats > 8; }
    std::uint64_t missing = 0;  // at the last request
    std::uint32_t repeats = 0;  // requests since that number changed
    bool was_served = false;
  };
  struct Request {
    LinkId link;
    PeerId source;
    Time heard_at{};
    std::map<StreamTag, Seq> unserved{};  // The answer has brought nothing of these streams up to there.
    bool has_helped = false;
    std::uint64_t batches = 0;  // that have arrived
  };

  Need& need_of(Time now, StreamTag stream, Seq upto);
  [[nodiscard]] const KeptStream& stored(StreamTag stream) const { return *context_.log.kept().find(stream); }
  [[nodiscard]] std::vector<SeqRange> runs_of(StreamTag stream, const Need& need) const;
  [[nodiscard]] bool is_met(StreamTag stream, const Need& need) const;
  bool take_cached(Time now, StreamTag stream, std::span<const SeqRange> runs, Effects& fx);
  [[nodiscard]] const LinkInfo* choose_source(Time now, std::span<const LinkInfo* const> linked) const;
  void request(Time now, Effects& fx);
  void pull(const LinkInfo& source, StreamTag stream, std::span<const SeqRange> runs, Effects& fx) const;
  void on_expired(Time now, const StreamSpan& span, bool is_floor);
  [[nodiscard]] bool store(Time now, const LinkInfo& from, const EventRef& body, bool is_verified,
                           Effects& fx);
  void note_served(Time now, StreamTag stream);
  void end_request(Time now, const LinkInfo& from, const wire::PastGive& last);
  void abandon_request(Time now);
  void judge_damage(StreamTag stream, const Need& need);

  const Context context_;
  SourceChoice sources_;
  ReadWindow window_;
  AnswerTimer timer_{SourceChoice::patience_least};
  std::map<StreamTag, Need> needs_;
  std::optional<Request> request_;
  std::uint32_t reader_ = wire::catch_up_reader_first;  // of the last request
  std::uint64_t place_ = 0;  // in the order of arrival at the source; 0: the requests name ranges
  LinkId place_at_;
  Time due_ = never, progress_at_{};
};

}  // namespace boato
