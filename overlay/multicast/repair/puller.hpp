// SPDX-License-Identifier: Apache-2.0
// Fills holes: one owner per stream that misses something, one outstanding question at a time, always a
// timer. A hole is asked for only when it has stood for a while, since most close by themselves when the
// tree's copy arrives. Knows what is missing and who may have it; does not know how events came to be missed.
// Invariant: every stream with a hole or an announced number above it has an entry with a live deadline.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/multicast/base/bulk.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/repair/mesh.hpp"
#include "overlay/multicast/repair/unconfirmed_losses.hpp"
#include "overlay/multicast/tree/warm_links.hpp"
#include "overlay/wire/event_messages.hpp"

#include <algorithm>
#include <functional>
#include <span>
#include <vector>

namespace boato {

class LossJudge;

class Puller {
 public:
  Puller(const MulticastContext& context, LossJudge& judge, Rng rng);

  // Repair waits while this function says that the replica's catch-up fetches the missing events.
  using LeftToReplica = std::function<bool(Time, StreamTag, SeqRange, std::uint32_t attempts)>;
  void set_left_to_replica(LeftToReplica test) { left_to_replica_ = std::move(test); }

  // Someone (`from`) has the stream up to `upto`: what is missing below will be asked for.
  void wanted(Time now, StreamIndex stream, Seq upto, LinkId from);
  // The same on the word of one member. Unless another one agrees, no gap is reported for these events.
  void claimed(Time now, StreamIndex stream, Seq upto, const LinkInfo& from);
  // The same without a witness.
  void rumoured(Time now, StreamIndex stream, Seq upto, LinkId from) {
    static_cast<void>(extend(now, stream, upto, from));
  }
  // The stream has moved: its entry ends when nothing is missing.
  void on_progress(Time now, StreamIndex stream);
  // `link` was asked and its answer is here, which ended with something new or not: it is asked on at once
  // for what is still missing.
  void on_answered(Time now, LinkId link, bool fresh);
  // `link` was asked and does not have what it was asked for.
  void on_have_not(Time now, StreamIndex stream, LinkId link);
  // A replica has let go of everything up to `floor`: what is missing below is told at once.
  void on_expired(Time now, StreamIndex stream, Seq floor);
  void forget(StreamIndex stream);
  // Ends all requests. A member that no longer receives would drop the answers, and ask for ever.
  void stop();
  // A bulky batch is on its way through the tree: what is missing is waited for longer.
  void on_bulky(Time now, std::uint64_t bytes) { bulk_.on_batch(now, bytes); }

  // Streams known by tag only (heard.cpp): the whole stream is asked for, of whoever spoke of it.
  void on_heard(Time now, LinkId from);
  // Somebody was asked for such a stream and has nothing of it.
  void on_have_not(Time now, StreamTag tag);

  struct Lost {
    StreamIndex stream;
    SeqRange range;
    bool expired = false;  // no replica keeps it any more
    StreamKey key{};       // zero if nothing tells whose stream it is
  };
  [[nodiscard]] UnconfirmedLosses& unconfirmed() { return unconfirmed_; }
  [[nodiscard]] Time next_deadline() const;
  // What is due has been asked for, and the answers are here and not read: it need not be asked for again.
  void put_off(Time now);
  // Asks what is due; what the LossJudge declares lost goes to `lost`.
  void on_deadline(Time now, const Mesh& mesh, const WarmLinks& warm, Effects& fx, std::vector<Lost>& lost);
  [[nodiscard]] std::size_t missing() const { return holes_.size(); }
  // The events that have been requested, and seem to be coming.
  [[nodiscard]] std::uint64_t events_coming() const;
  [[nodiscard]] bool misses(StreamIndex stream) const {
    return std::ranges::find(holes_, stream, &Hole::stream) != holes_.end();
  }
  void check_invariants() const;

 private:
  struct Hole {
    StreamIndex stream;
    Seq target;    // highest number that somebody has
    Seq snapshot;  // holes below it have stood for a whole wait
    Time due{};
    Time since{};   // of the oldest hole
    Seq oldest;     // the frontier at `since`
    LinkId source;  // who spoke of it last
    LinkId asked{};
    std::uint32_t attempts = 0;
    bool answered = false;  // by `asked`, which may have more
    Seq asked_at{};         // the frontier then
    Hearsay hearsay{};
  };
  Hole* find(StreamIndex stream);
  Hole* extend(Time now, StreamIndex stream, Seq upto, LinkId from);  // null: nothing is missing
  [[nodiscard]] static Seq reportable(const Hearsay& hearsay, Seq claimed, const WarmLinks& warm);
  void ask(Time now, Hole& hole, const Mesh& mesh, const WarmLinks& warm, Effects& fx);
  [[nodiscard]] bool is_arriving(Time now, const Hole& hole) const;
  void consider_replicas();  // as candidates_, those that we have a link to
  void consider_warm(const WarmLinks& warm);
  [[nodiscard]] bool give_up(Time now, Hole& hole, const WarmLinks& warm, Effects& fx,
                             std::vector<Lost>& lost);
  void ask_heard(Time now, const WarmLinks& warm, Effects& fx);
  [[nodiscard]] LinkId whom_for_heard(const WarmLinks& warm, bool widen);
  void give_up_heard(Time now, const WarmLinks& warm, Effects& fx, std::vector<Lost>& lost);
  void name_by_roster(std::span<Lost> lost) const;
  void look_further(const PeerId& publisher, std::uint32_t attempts, Effects& fx);
  [[nodiscard]] Duration wait_for(Time now, LinkId link) const;
  [[nodiscard]] Duration for_bulk(Time now) const;
  void learn_spread(Duration late);

  const MulticastContext& context_;
  LossJudge& judge_;
  Rng rng_;
  Bulk bulk_;
  LeftToReplica left_to_replica_;
  std::vector<Hole> holes_;
  UnconfirmedLosses unconfirmed_{context_};
  std::vector<LinkId> candidates_;
  std::vector<LinkId> speakers_;  // who spoke of streams that no batch has named yet
  Duration spread_;               // from the first word of an event to its copy by the tree
  Time heard_put_off_ = never;    // since when a transfer delays the requests for unknown streams
  Time heard_due_ = never;
};

}  // namespace boato
