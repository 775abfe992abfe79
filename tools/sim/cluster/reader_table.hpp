// SPDX-License-Identifier: Apache-2.0
// The history readers and the durable subscriptions of a world. This class also plays the application that
// processes the events of a durable subscription and acknowledges them.
#pragma once

#include "tools/sim/cluster/peer_table.hpp"
#include "tools/sim/cluster/topic_catalog.hpp"
#include "tools/sim/oracles/ghost.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace boato::sim {

// A reader stays in the table after its process has ended.
struct SimReader {
  ProcessId process;
  std::uint32_t topic = 0;
  ReaderId id;
  std::size_t durable = 0;         // It is the number of a durable subscription, or 0 for a plain replay.
  std::optional<Filter> filter{};  // Without a filter, the reader matches every event.
  Digest creation_record{};        // The peer knew this record when it opened the reader.
  Time opened{};
  Time first_delivery = never, last_delivery{};  // Gaps count as deliveries.
  Time busy_until{};
  bool live = false;
  std::size_t index = 0;  // The table sets it. Checkers key their own state by it.
};

struct DurableSubscription {
  std::uint32_t topic = 0;
  std::optional<Filter> filter{};
  ProcessId owner{};  // The workload wants the subscription to run there.
  ReaderId reader{};
  std::map<StreamKey, std::vector<bool>> processed{};  // Each vector is indexed by sequence number.
};

class ReaderTable {
 public:
  ReaderTable(Scheduler& scheduler, const PeerTable& peers, const TopicCatalog& topics, Rng& rng)
      : scheduler_{scheduler}, peers_{peers}, topics_{topics}, rng_{rng} {}

  const SimReader& add(SimReader reader);
  [[nodiscard]] const std::vector<SimReader>& all() const { return readers_; }
  // These two functions consider the peer's latest process.
  [[nodiscard]] const SimReader* find(std::uint32_t peer, ReaderId id) const;
  [[nodiscard]] bool reads(std::uint32_t peer, std::uint32_t topic) const;
  // The reader is not live yet, but has made progress recently. Slow links can cause that.
  [[nodiscard]] bool catching_up(const SimReader& reader) const;

  // Durable subscriptions are numbered from 1.
  std::size_t add_durable(std::uint32_t topic, const std::optional<Filter>& filter);
  void assign_durable(std::size_t number, ProcessId owner) { durables_[number - 1].owner = owner; }
  [[nodiscard]] std::size_t durables() const { return durables_.size(); }
  [[nodiscard]] const DurableSubscription& durable(std::size_t number) const { return durables_[number - 1]; }
  [[nodiscard]] static std::string cursor_name(std::size_t number) { return "d" + std::to_string(number); }

  // The reader has delivered these events, or reported them as a gap. `number` is the place of the first
  // event in the total order, or 0.
  void on_events(std::uint32_t peer, ReaderId id, const StreamKey& stream, SeqRange range,
                 std::uint64_t number);
  void on_notice(std::uint32_t peer, const TopicNotice& notice);

 private:
  // Returns true if it has called the core.
  bool acknowledge(std::uint32_t peer, ReaderId id, const StreamKey& stream, SeqRange range,
                   std::uint64_t number);

  Scheduler& scheduler_;
  const PeerTable& peers_;
  const TopicCatalog& topics_;
  Rng& rng_;
  std::vector<SimReader> readers_;
  std::vector<DurableSubscription> durables_;
};

}  // namespace boato::sim
