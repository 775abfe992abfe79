// SPDX-License-Identifier: Apache-2.0
// The application of one simulated process. It creates each name that it does not know, publishes to the log
// that it knows, and sometimes removes that log.
#pragma once

#include "tools/sim/names/name_oracle.hpp"
#include "tools/sim/names/name_plan.hpp"
#include "tools/sim/queues/queue_outlet.hpp"
#include "tools/sim/world/world.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato::sim {

class NameProcess final : public Application {
 public:
  NameProcess(World& world, std::uint32_t peer, const NamePlan& plan, NameOracle& oracle, Rng rng);

  void on_delivery(Time /*now*/, const Delivery& /*delivery*/) override {}
  void on_notice(const TopicNotice& notice) override;
  void on_ordered(Time now, const OrderedNotice& ordered) override;
  void run(Time now) override;
  [[nodiscard]] Time next_deadline() const override { return tick_at_; }
  void finish(Time /*now*/) override { tick_at_ = never; }
  void on_end() override {}

 private:
  struct NameUse {
    std::string name;
    Time publish_at{}, remove_until{};
  };

  void create(Time now, const NameUse& use);
  void remove(Time now, NameUse& use);
  void publish(Time now, const std::string& name);

  World& world_;
  const std::uint32_t peer_;
  PeerCore& core_;
  const NamePlan& plan_;
  NameOracle& oracle_;
  Rng rng_;
  QueueOutlet outlet_;
  std::vector<NameUse> uses_;
  std::map<TopicTag, std::map<Seq, Time>> unacknowledged_;  // with the world's time of publication
  Time tick_at_{};
};

}  // namespace boato::sim
