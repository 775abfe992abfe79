// SPDX-License-Identifier: Apache-2.0
// Messages that carry events and repair them. Each comment states the receiver's duty.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <tuple>

namespace boato::wire {

// A packed list of ring places (8 bytes each, big-endian): at most so many peers are excepted in one part.
inline constexpr std::size_t except_max = 16;

// Body: one batch. Receiver: deliver it to all members in [lo, hi) of the ring that want it (hi = 0 stands
// for 2^64), known to the sender or not, except those whose places are listed. It checks the signature before
// it forwards, forwards even when it holds the batch already, and counts the frame in its next TAKEN.
struct Cast {
  static constexpr Kind kind = Kind::cast;
  TopicTag topic;
  std::uint64_t lo = 0, hi = 0;
  Bytes except;
  std::uint8_t flags = 0;
  std::uint8_t hops = 0;     // links crossed before this one; 32 ends the frame
  std::uint64_t number = 0;  // from 1, of all CAST and CAST_TO that were meant for this link
  static constexpr auto fields =
      Fields<&Cast::topic, &Cast::lo, &Cast::hi, &Cast::except, &Cast::flags, &Cast::hops, &Cast::number>{};
};
enum CastFlags : std::uint8_t {
  cast_takeover = 1,  // another child did not take this part in time
  cast_flood =
      2,  // mass death: whoever finds the batch new sends it on to all its mesh links, with an empty interval
  cast_no_duty = 4,   // the interval is empty: only for the receiver
  cast_in_site = 8,   // the interval includes only the members at the receiver's site
  cast_awaited = 16,  // The publisher waits for its receipt, so TAKEN leaves at once.
  cast_patient = 32,  // Nobody waits for TAKEN, so it may ride on a later frame, or leave within a second.
};

struct CastRun {
  std::uint64_t first = 0, last = 0;
  static constexpr auto fields = Fields<&CastRun::first, &CastRun::last>{};
};
constexpr std::size_t cast_runs_max = 16;

// Receiver: of the CASTs it numbered for this link, those up to `upto` are taken, and it need not see to
// their parts any more; but the missing ones found no room on the way, and somebody else has to take them.
struct Taken {
  static constexpr Kind kind = Kind::taken;
  std::uint64_t upto = 0;
  List<CastRun, cast_runs_max> missing;
  static constexpr auto fields = Fields<&Taken::upto, &Taken::missing>{};
};

// Replaces TAKEN on a link that interleaves topics. Receiver: these CASTs are taken. The declined one is not,
// and neither is one that a taken CAST of its own topic has overtaken. All others may still arrive.
struct TakenRuns {
  static constexpr Kind kind = Kind::taken_runs;
  List<CastRun, cast_runs_max> runs;
  std::uint64_t declined = 0;
  static constexpr auto fields = Fields<&TakenRuns::runs, &TakenRuns::declined>{};
};

// Receiver: somebody now waits for the TAKEN of the CASTs up to this number, which may still be on their way.
struct TakenAsk {
  static constexpr Kind kind = Kind::taken_ask;
  std::uint64_t upto = 0;
  static constexpr auto fields = Fields<&TakenAsk::upto>{};
};

enum class MeshVerb : std::uint8_t { ask = 0, yes = 1, no = 2, leave = 3 };

// Receiver of ask: answer yes (both are mesh neighbours in the topic from now on) or no. Of leave: forget the
// role. Of yes: if it did not ask, answer leave.
struct Mesh {
  static constexpr Kind kind = Kind::mesh;
  TopicTag topic;
  MeshVerb verb{};
  static constexpr auto fields = Fields<&Mesh::topic, &Mesh::verb>{};
};

// `streams` is packed as stream/have_codec.hpp says: frontiers of the sender that changed. Receiver: whatever
// lies below a frontier and is not here is missing; pull it from someone who said HAVE. Never answered.
struct Have {
  static constexpr Kind kind = Kind::have;
  TopicTag topic;
  Bytes streams;
  static constexpr auto fields = Fields<&Have::topic, &Have::streams>{};
};

// A HAVE that is no testimony. Receiver: search for the events, and do not count the sender as a witness.
struct Rumour {
  static constexpr Kind kind = Kind::have;
  TopicTag topic;
  Bytes held;  // It is empty, so earlier releases ignore the message.
  Bytes streams;
  static constexpr auto fields = Fields<&Rumour::topic, &Rumour::held, &Rumour::streams>{};
};

// `streams`: per stream the ranges that are asked for (upto = last number below the first range). Receiver:
// answer with the batches that hold events of the ranges, in stream order, as REPAIR, up to a budget, and
// with HAVE_NOT if it holds nothing of them. It is silent only while an earlier answer still leaves: the link
// keeps its order, so asking twice would only send everything twice.
struct Pull {
  static constexpr Kind kind = Kind::pull;
  TopicTag topic;
  Bytes streams;
  static constexpr auto fields = Fields<&Pull::topic, &Pull::streams>{};
};

// Body: one batch that was asked for. Carries no duty to forward. `last`: the answer to the PULL ends here;
// receiver: ask on at once for what is still missing.
struct Repair {
  static constexpr Kind kind = Kind::repair;
  TopicTag topic;
  bool last = false;
  bool is_verified = false;  // Not sent: this peer has checked the batch through its chain.
  static constexpr auto fields = Fields<&Repair::topic, &Repair::last>{};
};

// `streams`: ranges the sender was asked for and does not hold. Receiver: ask someone else.
// Without streams, in answer to PULL: the sender is too busy now.
struct HaveNot {
  static constexpr Kind kind = Kind::have_not;
  TopicTag topic;
  Bytes streams;
  static constexpr auto fields = Fields<&HaveNot::topic, &HaveNot::streams>{};
};

// A batch of so many bytes has reached the sender. Receiver: for a while, allow as many the time to come down
// the tree before you pull.
struct Coming {
  static constexpr Kind kind = Kind::coming;
  TopicTag topic;
  std::uint64_t bytes = 0;
  static constexpr auto fields = Fields<&Coming::topic, &Coming::bytes>{};
};

// The sender has delivered the receiver's own stream up to here. Receiver: send STABLE once all members have.
struct Received {
  static constexpr Kind kind = Kind::received;
  TopicTag topic;
  std::uint64_t upto = 0;
  static constexpr auto fields = Fields<&Received::topic, &Received::upto>{};
};

// All receivers in the sender's roster have its own stream up to here. Receiver: if the own roster has the
// same digest, the cache need not keep these events.
struct Stable {
  static constexpr Kind kind = Kind::stable;
  TopicTag topic;
  std::uint64_t upto = 0, roster = 0;
  static constexpr auto fields = Fields<&Stable::topic, &Stable::upto, &Stable::roster>{};
};

// A round of anti-entropy over all topics that the two peers have in common. `items`: base/ranges.hpp over
// the map topic tag -> digests (multicast/reconciler.hpp). Receiver: nothing if all is equal, RECONCILE with
// what differs while it is not known topic by topic, and for each topic that differs FRONTIERS, ROSTER_RANGES
// or both.
enum class Compared : std::uint8_t { streams = 1, rosters = 2, both = 3 };
struct Reconcile {
  static constexpr Kind kind = Kind::reconcile;
  Compared what{};
  Bytes items;
  static constexpr auto fields = Fields<&Reconcile::what, &Reconcile::items>{};
};

// The sender's frontiers of one topic, as far as they are not yet known to be equal. `streams`: some of them,
// as HAVE. `ranges`: base/ranges.hpp over the map stream tag -> digest of the frontier; what a `told` item
// covers is in `streams`. Empty: `rest` is the sum of the digests of all other streams. Receiver: HAVE for
// what the sender lacks, PULL of what it lacks itself, FRONTIERS for ranges that differ; if `rest` does,
// ranges of all streams, or first what changed here lately if the sender told none.
struct Frontiers {
  static constexpr Kind kind = Kind::frontiers;
  TopicTag topic;
  std::uint64_t rest = 0;
  Bytes streams;
  Bytes ranges;
  static constexpr auto fields =
      Fields<&Frontiers::topic, &Frontiers::rest, &Frontiers::streams, &Frontiers::ranges>{};
};

// A member that begins to take events asks where to begin. Receiver: answer with all its frontiers as
// START_TELL; if `early` is set, with the numbers below what it still holds, and what it holds as a range
// above each: the asker subscribed by pattern before the topic was made.
struct StartAsk {
  static constexpr Kind kind = Kind::start_ask;
  TopicTag topic;
  bool early = false;
  static constexpr auto fields = Fields<&StartAsk::topic, &StartAsk::early>{};
};

// Receiver that asked: what lies at or below these frontiers was published before it began and is not owed to
// it; everything above is, and so is all of streams not named. Ranges above can be pulled here at once.
// `more` announces a further part. `mark`: of an order channel, the highest number that the sender has seen
// given there: what the asker is owed lies above. `generation`: of the log that gave it; a later one begins
// anew.
struct StartTell {
  static constexpr Kind kind = Kind::start_tell;
  TopicTag topic;
  bool more = false;
  Bytes streams;
  std::uint64_t mark = 0;
  std::uint64_t generation = 0;
  static constexpr auto fields = Fields<&StartTell::topic, &StartTell::more, &StartTell::streams,
                                        &StartTell::mark, &StartTell::generation>{};
};

// `streams`: the frontiers of streams that the sender has retired, packed as in HAVE. Sent only to peers with
// flag_lifecycle. Receiver that waits for the sender's START_TELL: these are start positions. Other
// receivers: retire those of the streams that are finished and expired here too.
struct Retired {
  static constexpr Kind kind = Kind::retired;
  TopicTag topic;
  Bytes streams;
  static constexpr auto fields = Fields<&Retired::topic, &Retired::streams>{};
};

enum class StreamLimit : std::uint8_t { member = 0, replica = 1, sequencer = 2, disk = 3 };

// The sender has dropped a batch of the receiver that ends with `last`, because it tracks `streams` streams
// already. Sent only to peers with flag_lifecycle. Receiver: if no receipt is possible, tell the application.
// `disk`: the sender is a replica whose store is full, and will retry. Sent only to peers with flag_register.
struct NoRoom {
  static constexpr Kind kind = Kind::no_room;
  TopicTag topic;
  Seq last;
  StreamLimit limit{};
  std::uint64_t streams = 0;
  static constexpr auto fields = Fields<&NoRoom::topic, &NoRoom::last, &NoRoom::limit, &NoRoom::streams>{};
};

}  // namespace boato::wire
