// SPDX-License-Identifier: Apache-2.0
// Messages between a leaf and a peer with flag_serves_leaves.
#pragma once

#include "overlay/wire/roster_messages.hpp"

#include <cstdint>
#include <string_view>

namespace boato::wire {

// A leaf sends it on every new link. Receiver: do not ping the leaf while it keeps this interval.
struct LeafHello {
  static constexpr Kind kind = Kind::leaf_hello;
  std::uint32_t keep_alive_ms = 0;
  static constexpr auto fields = Fields<&LeafHello::keep_alive_ms>{};
};

enum class WatchVerb : std::uint8_t { add, remove, answered };

// Parent: push the records that concern the name or pattern, say `answered`, and push their later changes.
struct LeafWatch {
  static constexpr Kind kind = Kind::leaf_watch;
  std::string_view pattern;
  WatchVerb verb{};
  static constexpr auto fields = Fields<&LeafWatch::pattern, &LeafWatch::verb>{};
};

enum LeafWish : std::uint8_t {
  leaf_names_topic = 1,  // More than a pattern uses the topic, so its lease must be renewed.
  leaf_sees_leaves = 2,  // Its roster includes the other leaves.
  leaf_wants_history = 4,
  leaf_resumes = 8,  // It has start positions, and needs to know what it has missed.
};

// Body: the leaf's roster entry. Parent: join the topic, announce the entry, answer with LEAF_ROSTER, and
// forward the leaf's events. Without a body, only the wishes change.
struct LeafJoin {
  static constexpr Kind kind = Kind::leaf_join;
  TopicTag topic;
  std::uint8_t wishes = 0;
  static constexpr auto fields = Fields<&LeafJoin::topic, &LeafJoin::wishes>{};
};

enum class LeafAnswer : std::uint8_t {
  page,       // part of the whole roster
  last_page,  // Members that no page has named are gone.
  change,
  closed,   // The parent has closed the topic. The leaf joins again.
  unknown,  // The parent has no record of the topic.
  refused,  // The parent cannot receive the topic. The leaf joins it as a guest.
};

// Body: roster entries.
struct LeafRoster {
  static constexpr Kind kind = Kind::leaf_roster;
  TopicTag topic;
  LeafAnswer answer{};
  bool has_leaves = false;
  List<PeerId, 1> failed{};
  static constexpr auto fields =
      Fields<&LeafRoster::topic, &LeafRoster::answer, &LeafRoster::has_leaves, &LeafRoster::failed>{};
};

// It precedes the roster in a topic without replicas, and lists the processes that only the topic's record
// still names. Leaf: report a gap if one of them may have published while the leaf was not served.
struct LeafFormerMembers {
  static constexpr Kind kind = Kind::leaf_former_members;
  struct Process {
    PeerId id;
    Incarnation incarnation;
    static constexpr auto fields = Fields<&Process::id, &Process::incarnation>{};
  };
  TopicTag topic;
  List<Process, 32> processes{};
  static constexpr auto fields = Fields<&LeafFormerMembers::topic, &LeafFormerMembers::processes>{};
};

// The parent may have missed events of a topic without replicas in the last `since_ms`, because it has lost
// touch with members that have ended since. Leaf: report a gap.
struct LeafAbsence {
  static constexpr Kind kind = Kind::leaf_absence;
  TopicTag topic;
  std::uint32_t since_ms = 0;
  static constexpr auto fields = Fields<&LeafAbsence::topic, &LeafAbsence::since_ms>{};
};

// `streams` has the format of HAVE. An entry's frontier says that those events exist. Its run says that those
// events are not for the leaf, if it still has the filter with this tag. An order channel adds its mark.
struct LeafFrontiers {
  static constexpr Kind kind = Kind::leaf_frontiers;
  TopicTag topic;
  std::uint16_t filter = 0;
  Bytes streams;
  std::uint64_t generation = 0, mark = 0;
  static constexpr auto fields =
      Fields<&LeafFrontiers::topic, &LeafFrontiers::filter, &LeafFrontiers::streams,
             &LeafFrontiers::generation, &LeafFrontiers::mark>{};
};

}  // namespace boato::wire
