// SPDX-License-Identifier: Apache-2.0
// The whole overlay at one moment, as the register, the directory and the peers' reports describe it.
#pragma once

#include <boato/access.hpp>
#include <boato/device_list.hpp>
#include <boato/nodes.hpp>
#include <boato/topology.hpp>

#include "node/host/topology/roll_call.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace boato::health {

using Rate = std::optional<double>;  // per second; empty until two surveys have measured it

struct PeerRow {
  NodeInfo info;            // of a peer outside the register: its id, name and addresses
  bool registered = false;  // it is a node
  bool answered = false;
  std::optional<report::Node> report{};  // none from a peer of an older release
  Rate published{}, sent_bytes{};

  [[nodiscard]] bool is_down() const { return !answered && info.state == NodeInfo::State::down; }
  [[nodiscard]] bool is_silent() const { return !answered && info.state == NodeInfo::State::up; }
};

struct ReplicaRow {
  enum class State : std::uint8_t {
    ok,
    recovering,  // its node runs, but lacks the topic's data
    absent,      // its node is down or silent
    unknown,     // its node runs an older release
  };
  PeerId id;
  State state{};
  report::Replica facts{};
};

struct TopicRow {
  Contract contract;
  std::vector<ReplicaRow> replicas{};
  std::uint64_t members = 0, receivers = 0, number = 0;
  std::optional<PeerId> leader{};
  std::optional<PeerId> witness{};        // a peer that has the topic open
  std::vector<report::Cursor> cursors{};  // the one that is furthest behind comes first
  Rate events{};

  [[nodiscard]] std::size_t quorum() const { return replicas.size() / 2 + 1; }
  // The replicas that have the data and answer.
  [[nodiscard]] std::size_t usable() const;
  // Usable replicas may still be unable to reach each other.
  [[nodiscard]] bool has_quorum() const;
};

struct QueueRow {
  QueueOptions options;
  std::optional<report::Queue> figures{};  // of the replica that is furthest ahead
  Rate put{}, acked{};
  std::vector<std::string> dead_letters_of{};
};

// A consumer group that stores positions in logs, as Kafka's groups do.
struct LogGroupRow {
  struct Partition {
    std::string log;
    std::uint64_t done = 0, lag = 0;
  };
  std::string protocol, name;
  PeerId coordinator;
  std::uint64_t members = 0, done = 0, lag = 0;  // the last two are sums over the partitions
  std::set<std::string> topics{};
  std::vector<Partition> partitions{};
  Rate put{}, acked{};
};

// The first devices that lack the current network key.
struct DeviceKeys {
  DevicePage old{}, refused{};
  std::string failure{};  // why the list could not be read
};

struct Overlay {
  WallTime at{};
  PeerId self;
  std::map<PeerId, PeerRow> peers{};
  std::map<std::string, TopicRow> topics{};  // including the topics that carry queues
  std::map<std::string, QueueRow> queues{};  // including the queues of consumer groups
  AccessState access{};
  std::map<std::string, LogGroupRow> log_groups{};  // by "PROTOCOL:NAME"
  OverlayMap map{};
  std::map<PeerId, std::string> leaf_names{};
  DeviceKeys device_keys{};

  // The start of the id if the peer has no name.
  [[nodiscard]] std::string name_of(const PeerId& id) const;
  // Null if the topic's record has not arrived.
  [[nodiscard]] const TopicRow* topic_of_queue(const std::string& queue) const;
};

// What one survey has collected.
struct Answers {
  WallTime at{};
  PeerId self;
  RollCall roll{};
  Reports reports{};
  OverlayMap map{};
  std::vector<TopicInfo> topics{};
  std::vector<QueueInfo> queues{};
  AccessState access{};
  DeviceKeys device_keys{};
  std::map<PeerId, std::string> device_names{};  // of those whose grants end soon
};

// Rates are measured since `earlier`, which may be null.
[[nodiscard]] Overlay assemble(Answers answers, const Overlay* earlier);

// The name of the queue that this topic carries, or nothing.
[[nodiscard]] std::string queue_in(std::string_view topic);
// The name of the consumer group that this queue serves, or nothing.
[[nodiscard]] std::string group_in(std::string_view queue, const QueueOptions& options);

}  // namespace boato::health
