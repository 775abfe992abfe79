// SPDX-License-Identifier: Apache-2.0
// Finds former members of a topic without replicas that this peer has never met.
//
// A publisher behind a partition can join, get receipts and end while this peer notices nothing. Its entry in
// the topic's record then arrives later, and is the only trace of its events.
#pragma once

#include "overlay/stream/stream_key.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace boato {

class PeerContext;
class TopicState;

class MemberTraces {
 public:
  explicit MemberTraces(const PeerContext& peer) : peer_{peer} {}

  enum class Source : std::uint8_t { roster, parents_record, admission };
  void note_member(const TopicState& topic, const StreamKey& process, Source source = Source::roster);
  // Call it when a member has gone from the roster.
  void note_farewell(const TopicState& topic, const PeerId& member);
  // The process is among the last ones that this peer has had in its roster.
  [[nodiscard]] bool was_in_roster(const TopicState& topic, const StreamKey& process) const;
  // The members that this peer has had in its roster, and that have gone from it.
  [[nodiscard]] std::vector<StreamKey> former_members(const TopicState& topic) const;
  // The process has admitted this leaf as its parent, and has thereby reported its streams.
  [[nodiscard]] bool was_parent(const TopicState& topic, const StreamKey& process) const;
  // The members that the topic's record names. A leaf's record names none, so it lists the noted ones.
  [[nodiscard]] std::vector<StreamKey> named_in(const TopicState& topic) const;
  // The processes that are named now are accounted for.
  void restart(Time now, const TopicState& topic);
  // Call it at intervals. The result is the start of a period in which an unknown process was a member.
  [[nodiscard]] std::optional<Time> review(const TopicState& topic);
  template <class Predicate>
  void forget_if(const Predicate& has_ended) {
    std::erase_if(topics_, [&](const auto& entry) { return has_ended(entry.first); });
  }

 private:
  struct Noted {
    StreamKey process;
    bool was_in_roster = false, was_parent = false;
    // A farewell clears it, and so does the verdict on the end of the process.
    bool only_publishes = false;
  };
  struct Traces {
    Time since = never;            // never: this peer has not joined yet.
    std::vector<Noted> noted;      // the newest last
    std::vector<StreamKey> known;  // the named processes that are accounted for
    std::vector<StreamKey> unmet;  // the other ones, at the last review
  };

  [[nodiscard]] const Noted* find_noted(const TopicState& topic, const StreamKey& process) const;
  [[nodiscard]] bool has_met(const TopicState& topic, const Traces& traces, const StreamKey& process) const;
  [[nodiscard]] bool knows_stream(const TopicState& topic, const StreamKey& process) const;
  // True once if a member that only publishes has crashed, and this peer knows none of its events.
  [[nodiscard]] bool take_unheard_publishers(const TopicState& topic, Traces& traces) const;

  const PeerContext& peer_;
  std::map<TopicTag, Traces> topics_;
};

}  // namespace boato
