// SPDX-License-Identifier: Apache-2.0
// Streams that are handed out selectively: numbers that did not come may not have been for us, and only the
// publisher knows. So each such stream has two numbers: what is accounted for (its frontier, moved by what
// relays claim) and what the publisher has vouched for. It is asked from the latter on: soon when a hole
// holds events back or our interest has changed, now and then while numbers are heard of that nothing is
// known about, and never while nothing is published. Where the publisher is gone, a member that takes
// everything is asked, and is shown what came last: its own copy may have been lost with the publisher.
// Where there is none, the LossJudge searches for what is left. Also spreads, slowly, how far such
// streams reach. Knows streams and names; does not know events, order or who is chosen.
// Where replicas keep the topic they have what publishers have forgotten; a replica itself is owed all of
// every stream, and only spreads how far they reach. Invariant: a watched stream with a hole, or with numbers
// heard of beyond what was vouched for, has a live deadline.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/repair/mesh.hpp"
#include "overlay/multicast/selective/courier.hpp"
#include "overlay/multicast/selective/filtered_causes.hpp"
#include "overlay/multicast/selective/filtered_runs.hpp"
#include "overlay/wire/selective_messages.hpp"

#include <optional>
#include <vector>

namespace boato {

class LossJudge;

class Voucher {
 public:
  Voucher(const MulticastContext& context, LossJudge& judge, Courier& courier, Rng rng);

  // The stream is handed out selectively; no effect if that is known.
  void watch(StreamIndex stream);
  // It has numbers up to here.
  void hear(Time now, StreamIndex stream, Seq upto);
  void expect(Time now, StreamIndex stream, Seq upto);  // The same for committed events.
  // Something below what came is missing, or may be.
  void on_hole(Time now, StreamIndex stream);
  // This leaf's parent has handled the stream up to here.
  void on_parent(Time now, StreamIndex stream, Seq upto);
  // Delivery waits for this number, so it is asked for now.
  void hurry(Time now, StreamIndex stream, Seq awaited);
  // Accounts for numbers that are not for this member. `causes` are those of the first.
  void pass(Time now, StreamIndex stream, SeqRange events, Bytes causes = {});
  // In an ordered topic: the passed numbers that a frontier has reached. No change of the filter revokes
  // them.
  [[nodiscard]] std::vector<FilteredRun> take_filtered();
  // Other members may not have asked yet about the last own events, and nobody else could answer them.
  [[nodiscard]] bool awaits_questions(Time now) const;
  // Events up to this number came, and the stream had no room for another run.
  void on_refused(Time now, StreamIndex stream, Seq upto);
  // There is a new neighbour on the mesh, which was told nothing yet.
  void on_neighbour(Time now);
  // A start position: nothing at or below it is owed.
  void on_start(StreamIndex stream, Seq upto);
  // Our own entry has another interest: what was not for us may be from the frontier on.
  void on_interest(Time now);
  void forget(StreamIndex stream);
  // The entry of this member has come, changed or gone: where it was the publisher of a stream and is none
  // any more, its last events may have reached some only.
  void on_member(Time now, const PeerId& peer);
  // A copy came of what was here: somebody hands the stream out again.
  void on_again(StreamIndex stream, Seq first);
  // Some of the stream was lacked, here or by one that asked us: without a publisher others may lack it too.
  void on_lacked(Time now, StreamIndex stream);
  // Streams without a publisher of which we are to hand on what we hold (OrphanRecovery), which clears it.
  [[nodiscard]] std::vector<StreamIndex>& again() { return again_; }
  // How that is done this time. Who does not ask is not told of the stream again.
  enum class Round : std::uint8_t { hand_out, offer };
  [[nodiscard]] Round next_round(Time now, StreamIndex stream);
  // When the newest came of what is here of the stream.
  [[nodiscard]] Time last_came(StreamIndex stream) const;
  [[nodiscard]] bool was_again(StreamIndex stream, Seq first) const;

  // What an answer has moved: the frontier; and what nobody has any more, if last is not 0.
  struct Moved {
    StreamIndex stream;
    SeqRange lost{};
    bool expired = false;           // replicas have let go of it
    bool has_unknown_loss = false;  // The stream has passed numbers whose events may have matched the filter.
  };
  // Adds nothing if it is not for us, or brings nothing new. Malformed ones are the caller's to refuse.
  void on(Time now, const wire::Vouched& m, std::vector<Moved>& moved, const FilteredCauses& causes = {});

  [[nodiscard]] Time next_deadline() const;
  // Asks and tells what is due; `asking`: we are owed events. What was given up goes to `moved`.
  void on_deadline(Time now, bool asking, Mesh& mesh, Effects& fx, std::vector<Moved>& moved);
  [[nodiscard]] std::size_t watched() const { return watches_.size(); }
  [[nodiscard]] Seq vouched(StreamIndex stream) const;
  // We take everything: from this number on we have had all of the stream, or know that it is lost.
  [[nodiscard]] Seq whole_from(StreamIndex stream) const;
  // The run that ends before `event`, in which each event has arrived or does not match the filter.
  [[nodiscard]] std::optional<SeqRange> filtered_before(StreamIndex stream, Seq event) const;
  // Who can be asked where a publisher is gone, or has forgotten: a replica; in a topic without them one that
  // takes everything. Null: there is none but us and `asker`.
  [[nodiscard]] const MemberRecord* one_that_has_all(const MemberRecord* asker = nullptr);
  // Another member holds what we lack, though nobody can tell us to whom it belongs: it is asked for it.
  // Nothing below `from` is requested.
  void on_holder(Time now, StreamIndex stream, std::uint64_t holder, Effects& fx, Seq from = {});
  // The same of a stream that is not watched yet, for what lies above `upto`.
  void ask_holder(StreamTag stream, Seq upto, std::uint64_t holder, Effects& fx);
  void check_invariants() const;

 private:
  struct Watch {
    StreamIndex stream;
    Seq exists;          // highest number heard of
    Seq vouched;         // up to here we have what is ours
    Seq told, told_all;  // of `exists`, to some neighbours and to all
    Seq refused;         // highest number that came and found no room
    Seq whole_from;      // above it our interest was what it is
    Time shown_at{};     // when a holder was last asked
    Time asked_since{};  // what `whole_at` becomes with a complete answer
    Seq received;        // the highest number that had come by then
    Time due = never;
    Duration every{0};
    std::uint8_t attempts = 0;  // since the last answer
    bool own = false;
    bool untold = true;             // the publisher may not know our present interest
    Round round = Round::offer;     // at again_at
    Time orphan_since = never;      // its publisher is no member any more
    Time heard_at{};                // it was heard to go on: its publisher may live
    Time whole_at{};                // when the publisher last showed that nothing was missing
    Time doubt_since = never;       // events for this member may lie above all that it has received
    Time again_at = never;          // what we hold is handed on
    std::vector<Seq> seen_again{};  // batches that somebody else has handed out again since
    Seq answered{};                 // how far the last answer reached
    Seq hurried{};                  // the last number that hurry() has asked for
    bool urgent = false;            // the next question must not be put off
    bool resends = false;           // the last answer has announced events that are missing
    Time hole_since = never;        // in an unreliable topic: the holes below `hole_below` were there by then
    Seq hole_below{};
    FilteredRuns filtered{};
  };
  Watch* find(StreamIndex stream);
  [[nodiscard]] const Watch* find(StreamIndex stream) const;
  [[nodiscard]] bool settled(const Watch& w) const;
  [[nodiscard]] Duration apart() const;
  [[nodiscard]] Duration rest() const;
  void ask(Time now, Watch& w, Effects& fx, std::vector<Moved>& moved);
  void question(Watch& w, std::uint64_t to, bool tell, Effects& fx, Seq from = {});
  void send(StreamTag stream, Seq upto, std::span<const SeqRange> held, std::uint64_t to, bool tell,
            Effects& fx);
  void lose(Time now, const Watch& w, Seq upto, std::vector<Moved>& moved, bool expired = false);
  bool give_up(Time now, Watch& w, std::vector<Moved>& moved, Effects& fx);
  [[nodiscard]] const MemberRecord* whom(Time now, Watch& w);
  // Nobody need vouch for it.
  [[nodiscard]] bool is_sure(const Watch& w) const { return w.own || context_.kept != nullptr; }
  [[nodiscard]] Duration news_every() const;
  // Returns true if the holes of an unreliable stream need no further question.
  bool give_up_unreliable(Time now, Watch& w, std::vector<Moved>& moved);
  void look_for_publisher(Time now, Watch& w);
  void tell_news(Time now, Mesh& mesh, Effects& fx);

  const MulticastContext& context_;
  LossJudge& judge_;
  Courier& courier_;
  Rng rng_;
  std::vector<Watch> watches_;
  Time news_at_ = never;
  bool has_filtered_ = false;  // in some watch
  std::vector<StreamIndex> again_;
};

}  // namespace boato
