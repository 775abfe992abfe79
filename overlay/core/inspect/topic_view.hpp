// SPDX-License-Identifier: Apache-2.0
// What a peer tells its own host of a topic that is open there, for status and tools.
#pragma once

#include "overlay/core/per_topic/topic_rates.hpp"
#include "overlay/core/replicas/replica_state.hpp"
#include "overlay/effects/past.hpp"
#include "overlay/order/waiting.hpp"
#include "overlay/past/cursor_view.hpp"
#include "overlay/sequencer/voter_view.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/contract.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// Of a topic whose voters decide: in a total order, or uniform.
struct OrderView {
  std::uint64_t number = 0;           // the highest that this peer has heard given
  std::uint64_t next = 0;             // the one that is due for the application; 0: it takes no events
  std::string_view waits_for;         // "number", "payload" or nothing, if events are held back
  std::optional<OrderVoterView> log;  // this peer is a voter
  LogFloor floor;                     // as far as this peer is a replica or has read the history
  std::vector<PeerId> voters;         // of the committed configuration, which the record may not name yet
};

struct TopicView {
  TopicTag tag;
  TopicId id;
  std::string name;
  Contract contract;
  bool ready = false;
  bool subscribed = false;
  std::size_t members = 0, receivers = 0, mesh = 0, fingers = 0, streams = 0;
  std::vector<PeerId> full_replicas;
  std::size_t held_events = 0, held_for_causes = 0, held_for_quorum = 0, missing_ranges = 0, outstanding = 0;
  std::uint64_t received = 0, delivered = 0, duplicates = 0, lost = 0;
  std::vector<WaitingView> waiting;    // of the held events, the first of each stream
  std::vector<PeerId> replicas;        // that keep it
  std::size_t replicas_reachable = 0;  // linked, or this peer
  bool keeps = false;                  // this peer does
  std::uint64_t kept_events = 0;       // in its store, as far as they have no hole before them
  std::vector<CursorView> cursors;     // that it keeps
  std::optional<OrderView> order;      // of one whose voters decide
  std::size_t filtered = 0;            // members with a predicate
  bool selective = false;              // what we publish goes to those that want it alone
  std::string interest;                // of ours, as the other members know it
  std::string unrouted;                // why we get every event, whatever our filter is
  std::uint64_t bytes_received = 0, bytes_from_other_sites = 0;
  TopicRates rates;
  std::uint64_t published = 0;    // by this process
  std::uint64_t kept_behind = 0;  // events that this replica has heard of, from its first hole on
  ReplicaState replica;
  std::vector<PeerId> awaited;     // Repair waits for these unreachable peers.
  bool has_surplus = false;        // This former replica has events that a present one lacks.
  bool has_lost_its_copy = false;  // this replica is still fetching what it had
  bool awaits_replica = false;     // A linked replica with room lacks events that this peer has published.
};

}  // namespace boato
