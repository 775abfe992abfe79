// SPDX-License-Identifier: Apache-2.0
// One subscription that begins in the past of a topic that replicas keep. It hands out each stream from its
// start on without a hole, first from the replicas and then as events come in, and knows of each stream only
// how far that is:
//   replicas say where streams begin and end (PAST_TELL) -> what was there then is the past
//   -> read in one replica's order of arrival, holes by asking for them -> live
// So there is no seam: a live event whose turn has not come is not taken but read later, from the cache or a
// replica, and one that was read is not taken again. Any number of readers may stand beside a peer's other
// subscriptions. Rules: (1) numbers of a stream go out rising, each once; what will not come is told as a
// gap; (2) `live` is told once a quorum has named what it has, and all of that is handed out: what was
// acknowledged is in it; (3) it asks for nothing while its owner has no room; (4) in a causal topic no event
// goes out before what it comes after (waiting.cpp).
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/order/outlets.hpp"
#include "overlay/past/config.hpp"
#include "overlay/past/read_window.hpp"
#include "overlay/past/start_answers.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/stream/stream_set.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <array>
#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class PastReader {
 public:
  struct Context {
    const PastConfig& config;
    const Self& self;
    const LinkTable& links;
    const wire::ReplicaSet& set;
    TopicTag tag;
    TopicId topic;
    std::vector<Delivery>* inside =
        nullptr;                // another machine reads, not the application: it gets events here
    std::string where{};        // replicas may leave out what this predicate does not take; empty: nothing
    Outlets* causal = nullptr;  // of a causal topic: what is published here comes after what goes out
    LostUpto lost_upto{};
  };
  PastReader(const Context& context, ReaderId id, PastStart start, Rng rng)
      : context_{context}, id_{id}, start_{std::move(start)}, rng_{rng} {}

  [[nodiscard]] const std::string& where() const { return context_.where; }
  [[nodiscard]] ReaderId id() const { return id_; }
  // Before begin(): a cursor has taken these streams up to `upto`. It is owed what lies above, and all of the
  // others.
  void go_on_behind(std::span<const StreamSpan> taken);
  // Before begin(): the reader hands out these spans and nothing else.
  void read_only(std::span<const StreamSpan> spans);
  // From now on the topic takes its events here, and on_live() brings what is new; `known` are its streams.
  void begin(Time now, const StreamSet& known);
  [[nodiscard]] bool begun() const { return begun_; }
  // Whether the owner can take more.
  void set_room(Time now, bool room);

  // `partly`: the stream goes to those alone that want it, and what it accounts for is here or not for us.
  // What the reader takes the topic has asked for.
  void on_live(Time now, const wire::BatchView& batch, const EventRef& bytes, std::uint8_t hops, Effects& fx,
               const Stream* partly = nullptr);
  // False: malformed, or a signature that does not hold.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastTell& tell, Effects& fx);
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx);
  void on_link_down(Time now, LinkId link);
  // The topic has other replicas now: what the former ones said of its past counts no more.
  void ask_anew(Time now);

  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache, Effects& fx);

  [[nodiscard]] bool live() const { return live_; }
  // A quorum has said where streams begin.
  [[nodiscard]] bool knows_starts() const { return begun_ && gathered_.empty() && answers() >= quorum(); }
  // Where each stream began for this reader.
  [[nodiscard]] std::vector<StreamSpan> starts() const;
  [[nodiscard]] std::uint64_t behind() const;  // events that are known and not handed out
  void check_invariants() const;

 private:
  struct Track {
    StreamKey key;
    StreamTag tag;
    Seq start;           // nothing up to here was wanted
    Seq done;            // handed out, or told as a gap
    Seq want;            // asked for up to here
    Seq known;           // published up to here, as far as was heard
    Seq mark;            // the past ends here
    Seq ahead;           // the lowest that was given beyond the hole above `done`; 0: none
    Seq searched;        // Holes up to here are as old as one that was lost.
    Time since = never;  // the hole stands, and could be asked for
    Time due = never;    // it is asked for
    std::bitset<wire::voters_max> absent_at;  // the replicas that have answered past_absent for the hole
    // Causal: what the next event comes after, which has not had its turn, and since when it waits.
    std::optional<wire::Cause> after;
    Time waits_since{};
  };
  [[nodiscard]] Track* find(const StreamKey& key);
  Track* make(Time now, const StreamKey& key, Seq start);
  [[nodiscard]] Seq limited(const Track& t, Seq upto) const {
    return bounded_ ? std::min(upto, t.mark) : upto;
  }
  // The first tracks with a hole, up to a few requests' worth of those that are due. This bounds a step.
  [[nodiscard]] std::vector<Track*> next_open(Time now) const;
  void know(Time now, Track& t, Seq upto);
  void mark(Track& t, Seq upto);
  void want(Time now, Track& t, Seq upto, Duration after);
  void pass(Time now, Track& t, Seq upto);
  void tell_gap(Time now, Track& t, Seq upto, GapReason reason, Effects& fx);
  void take(Time now, Track& t, const wire::BatchView& batch, const EventRef& bytes, std::uint8_t hops,
            Effects& fx);
  void take_value(const wire::BatchView& batch, const EventRef& bytes, std::uint64_t index, Effects& fx);
  [[nodiscard]] std::size_t buffer_bytes_max() const {
    return std::min(context_.config.cached_bytes, buffered_.allowance());
  }
  void wake(Time at) { due_ = std::min(due_, at); }
  void end_place(Time now);
  void take_starts(Time now, std::span<const StreamSpan> spans, bool first, Effects& fx);
  void merge_starts(Time now, Effects& fx);
  void settle_early(Time now);
  void take_read(Time now, const wire::BatchView& batch, const EventRef& bytes, Effects& fx);
  void answered(Time now, const LinkInfo& from, const wire::PastGive& give);
  void look(Time now, Effects& fx);

  // waiting.cpp: causal order
  struct Held {  // here too early
    EventRef bytes;
    std::uint8_t hops = 0;
  };
  void hold(const Track& t, Seq first, const EventRef& bytes, std::uint8_t hops);
  [[nodiscard]] bool waits(Time now, Track& t, const EventRef& bytes);
  [[nodiscard]] bool had_turn(Time now, const wire::Cause& cause);
  [[nodiscard]] bool hopeless(Time now, const Track& t);
  void end_wait(Time now, Track& t);
  [[nodiscard]] bool has_forgone(const Track& t) const;  // a cause beyond its delivered events
  void look_after_waiting(Time now, Effects& fx);
  void hand_out_held(Time now, Track& t, Effects& fx);
  void follow_causes(Time now, Effects& fx);

  [[nodiscard]] bool begins_now() const {
    return !resumed_ && (start_.kind == PastKind::now || start_.kind == PastKind::last);
  }
  [[nodiscard]] bool is_owed_whole(const StreamKey& key) const;
  [[nodiscard]] std::size_t answers() const;
  [[nodiscard]] std::size_t reachable() const;
  [[nodiscard]] std::size_t quorum() const;
  [[nodiscard]] bool sure(Time now) const;
  [[nodiscard]] std::optional<LinkId> link_to(const PeerId& voter) const;
  [[nodiscard]] bool is_far(LinkId link) const;
  [[nodiscard]] std::optional<LinkId> any_link(bool only_near = false);
  [[nodiscard]] bool wants_names(Time now) const;
  void ask_starts(Time now, Effects& fx);
  void ask_values(Time now, Effects& fx);
  // Returns the bytes that it has delivered.
  std::size_t from_cache(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache,
                         Effects& fx);
  void give_up(Time now, Effects& fx);
  // All holes of the history are as old as the reader, so their waits for the judge do not add up.
  [[nodiscard]] bool has_searched(Time now, Time since) const {
    return now - (live_ ? since : began_) >= context_.config.give_up_after;
  }
  void ask(Time now, Effects& fx);

  const Context context_;
  const ReaderId id_;
  PastStart start_;
  Rng rng_;
  std::map<StreamKey, Track> tracks_;
  std::size_t behind_ = 0;            // tracks whose past is not handed out
  std::map<StreamKey, Track*> open_;  // tracks with a hole that is wanted
  // Causal order only, by stream.
  std::map<StreamTag, StreamKey> names_;         // of tracks_
  std::set<StreamTag> waiting_;                  // those with an `after`
  std::vector<StreamTag> moved_;                 // whoever waits for them has to be looked at
  std::set<std::pair<StreamTag, Seq>> forgone_;  // causes that are lost, or part of a cycle
  std::map<StreamTag, Time> strange_;            // that only others name, and since when; never: lost
  Time wants_ends_until_{};                      // A cause lies beyond the known end of its stream.
  std::map<std::pair<StreamTag, Seq>, Held> held_;
  std::size_t held_bytes_ = 0;
  bool lacks_stream_ = false;  // A stream in strange_ is lost, and its gap is not reported yet.
  // Streams that the topic knows and no replica has named yet, by rising tag.
  struct Unnamed {
    Seq upto;
    StreamKey key;
    bool named = false;  // the topic knows its key
  };
  std::map<StreamTag, Unnamed> unnamed_;
  std::vector<StreamSpan> early_;  // live events of streams that nobody has named yet
  StartAnswers gathered_{context_.config.streams_max};
  std::vector<StreamSpan> spans_;
  struct Voter {
    bool told = false;
    Time ask_at{};
  };
  std::array<Voter, wire::voters_max> voters_{};
  bool begun_ = false, room_ = true, live_ = false, resumed_ = false;
  bool bounded_ = false;        // it reads only its tracks, up to their marks
  bool anew_ = false;           // replicas that are gone have said where streams begin
  bool starts_fixed_ = false;   // a quorum has answered, also if its replicas are gone
  bool merged_ = false;         // later answers are not gathered
  std::optional<LinkId> main_;  // whose order of arrival is followed
  std::uint64_t place_ = 0;     // in it; 0: not any more
  std::optional<LinkId> asked_;
  Time asked_until_ = never, asked_due_ = never;
  bool asked_place_ = false;
  ReadWindow window_{context_.config.budget};
  ReadShare buffered_{context_.config.budget};
  bool answer_is_empty_ = true;
  Time asks_all_until_{};  // a near replica has failed, so the distant ones take their turns too
  unsigned silent_ = 0;    // questions in a row without an answer
  // Last values: from one replica, until it has given all.
  bool values_ = false;
  std::optional<PeerId> furthest_;  // its values belong to the starts
  std::optional<LinkId> values_of_;
  Time values_until_ = never;
  std::set<std::pair<StreamKey, Seq>> valued_;
  Time began_{}, due_ = never;
  std::size_t turn_ = 0;  // whose voter is asked next
};

}  // namespace boato
