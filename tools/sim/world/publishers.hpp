// SPDX-License-Identifier: Apache-2.0
// The publishers of a world. This class generates their events, passes them to the cores, and records them
// in the delivery oracle. The PublishDriver decides when they publish.
#pragma once

#include "overlay/wire/batch.hpp"
#include "overlay/wire/target.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/monitors/monitors.hpp"
#include "tools/sim/oracles/ghost.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace boato::sim {

// Filters select events by the attribute `x`, which is below this number.
inline constexpr std::int64_t event_values = 1'000'000;
// Targets select members by the attribute `a`, which is below this number.
inline constexpr std::int32_t member_values = 100;

struct PublisherPlan {
  std::uint32_t peer = 0, topic = 0;
  Duration every = std::chrono::seconds{1};
  std::uint32_t payload = 200;
  std::uint16_t batch = 1;
  Time until = never;
  bool filterable = false;   // The events carry the attribute `x`.
  std::uint32_t values = 0;  // `x` has this many evenly spaced values; 0 means any value.
  double targeted = 0;       // This share of the batches is addressed to some members only.
  bool unicast = false;      // Every target is one fixed member.
  double conditional = 0;    // This share of the batches begins with an event that expects a sequence number.
  double grouped = 0;        // This share of the batches are groups.
};

class Publishers {
 public:
  enum class Outcome : std::uint8_t {
    skipped,   // The core was not called.
    rejected,  // The core was called, and has rejected the batch.
    published,
  };

  Publishers(Cluster& cluster, Ghost& ghost, Monitors& monitors)
      : cluster_{cluster}, ghost_{ghost}, monitors_{monitors} {}

  std::uint32_t add(const PublisherPlan& plan);
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(publishers_.size()); }
  [[nodiscard]] const PublisherPlan& plan(std::uint32_t publisher) const {
    return publishers_[publisher].plan;
  }
  [[nodiscard]] bool publishes(std::uint32_t peer) const;
  // The number of batches that met backpressure or a topic that was not open.
  [[nodiscard]] std::uint64_t rejected_batches() const { return rejected_batches_; }

  // The caller finishes the peer's step, unless the batch was skipped.
  [[nodiscard]] Outcome publish(std::uint32_t index, std::uint16_t events);
  // If the first member of an anycast does not take the event, it is published again for the others.
  void on_notice(std::uint32_t peer, const TopicNotice& notice);

 private:
  struct Publisher {
    PublisherPlan plan;
    ProcessId process{};
    std::uint64_t next_seq = 1;  // It belongs to the stream of `process`.
  };
  // What the oracle must know about a batch, besides its events.
  struct Addressing {
    Aim aim;
    std::uint64_t expected_number = 0;  // The first event has no condition if this is 0.
    bool is_group = false;
  };

  void sync_with_domain(Publisher& publisher);
  [[nodiscard]] std::size_t batch_capacity(const PublisherPlan& plan, std::uint16_t events) const;
  // It also fills hashes_ and values_.
  Addressing fill_batch(std::uint32_t index, std::uint16_t events, wire::BatchBuilder& batch);
  [[nodiscard]] std::uint64_t draw_condition(const Publisher& publisher) const;
  // Sets `target` to bytes in `buffer`, unless the topic has no suitable member.
  Aim draw_target(const PublisherPlan& plan, Rng& rng, const wire::EventView& event,
                  std::span<std::byte> buffer, Bytes& target) const;
  [[nodiscard]] Aim aim_at(const PublisherPlan& plan, std::span<const PeerId> members) const;
  // Returns true if the core has accepted the event.
  bool republish(const SimPeer& peer, TopicTag tag, Seq seq);

  Cluster& cluster_;
  Ghost& ghost_;
  Monitors& monitors_;
  std::vector<Publisher> publishers_;
  std::uint64_t rejected_batches_ = 0;
  // These buffers describe the current batch, and are reused.
  std::vector<std::uint64_t> hashes_;
  std::vector<std::int64_t> values_;
  std::vector<std::byte> payload_;
};

}  // namespace boato::sim
