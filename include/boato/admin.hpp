// SPDX-License-Identifier: Apache-2.0
// Administration of topics and replicas. Any peer of the overlay may call these functions.
#pragma once

#include <boato/peer.hpp>
#include <boato/result.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// The fields of a contract that can change. An empty field stays as it is.
struct ContractChange {
  std::optional<Duration> retain_for{};
  std::optional<std::uint64_t> retain_bytes{}, retain_count{};
  std::optional<std::uint32_t> replicas{};
  std::optional<std::string> place{};  // An empty text allows every storage node.
};

// Changes a topic's contract, and returns the new one. An implicit topic becomes a declared one. The replica
// set grows or shrinks in the background. Errors: no_such, not_allowed.
[[nodiscard]] Result<Contract> update_topic(Peer& peer, std::string_view topic, const ContractChange& change);

struct RecoveryPlan {
  std::string topic;
  PeerId survivor;                    // becomes the only replica
  std::vector<ReplicaInfo> replicas;  // the present ones, and other nodes with a copy if none is intact
  std::string risk;                   // what may be lost, in sentences for the operator
};

// Finds out how a topic without a quorum can continue. It changes nothing. `from` is the id of the survivor,
// or its first 8 or more characters; if it is empty, the replica with the most events survives. Errors:
// no_such, bad_name, not_allowed (the topic has a quorum, or has no replicas), no_quorum (no replica of a
// disk topic is reachable).
[[nodiscard]] Result<RecoveryPlan> plan_recovery(Peer& peer, std::string_view topic,
                                                 std::string_view from = {});
// Carries out a plan, and waits until the survivor has taken over. The topic then grows again by itself.
// Errors: no_such, not_allowed, timeout.
[[nodiscard]] Result<void> recover_topic(Peer& peer, const RecoveryPlan& plan,
                                         Duration within = std::chrono::seconds{10});

struct HandedOver {
  std::string topic;
  std::size_t replicas_before = 0, replicas = 0;  // fewer, if no other peer could take this peer's place
};

// Moves this peer's replicas to other peers. After a success the peer takes no new replicas, and can close
// for good. After an error it runs on as before. Errors: no_quorum (no successor, or no quorum), timeout,
// closed.
[[nodiscard]] Result<std::vector<HandedOver>> hand_over(Peer& peer, Duration within);

// The oldest unsettled messages of a queue. It takes none, and reads the queue's whole log. Errors: no_such,
// no_quorum, timeout.
[[nodiscard]] Result<std::vector<Event>> peek_queue(Peer& peer, std::string_view queue,
                                                    std::size_t count = 100);
// Moves waiting messages to another queue, where their tries start again. A failure neither loses nor
// duplicates one. Returns their number. Errors: those of Queue::get and Lease::ack_and_put.
[[nodiscard]] Result<std::uint64_t> move_messages(Queue& from, const Queue& to,
                                                  std::uint64_t count = UINT64_MAX);

// Whether Options::log also gets lines of level "debug": dials, members, drops and leader turns.
void set_debug_log(Peer& peer, bool enabled);

}  // namespace boato
