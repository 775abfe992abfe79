// SPDX-License-Identifier: Apache-2.0
// The applications of a load plan. They create the topics, subscribe and publish through the engines' API.
#pragma once

#include "node/engine/api/calls.hpp"
#include "tools/sim/whatif/delivery_tally.hpp"
#include "tools/sim/whatif/load_plan.hpp"
#include "tools/sim/world/world.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace boato::sim {

// The name of a planned topic in the world. Real names could be reserved, or stand for partitions.
[[nodiscard]] std::string simulated_name(std::size_t topic);

class Workload {
 public:
  // Its position in readers() is the number of the subscription in a tally.
  struct Reader {
    std::size_t topic = 0;
    PlannedSubscriber plan;
    Subscription subscription{};
    bool is_ready = false;
  };

  // The world must not run after the workload is destroyed.
  Workload(World& world, const LoadPlan& plan);

  // Runs the world until all topics are open, or for some minutes. The result names the topics that could not
  // be created, which take no part in the run.
  Assumptions open();
  void set_pace(Pace pace);
  // The tally must stay valid until the next call. Null ends the counting.
  void count_in(DeliveryTally* tally) { tally_ = tally; }
  [[nodiscard]] const std::vector<Reader>& readers() const { return readers_; }

 private:
  struct Channel {
    std::optional<Contract> contract;  // An implicit topic has none.
    std::uint32_t creator = 0;
    std::size_t first_reader = 0, end_reader = 0;
    bool exists = false;
    std::string failure{};
  };
  struct Writer {
    std::size_t topic = 0;
    PlannedPublisher plan;
    std::optional<Topic> handle{};
    double events_due = 0;
  };

  // Repeats the call until it succeeds, while the peers are joining.
  template <class T>
  void insist(std::uint32_t machine, std::size_t topic, const std::function<ApiCall<T>(PeerCommon&)>& call,
              const std::function<void(T)>& done);
  void await(const std::function<bool()>& condition);
  [[nodiscard]] bool knows_replicas(std::size_t topic) const;
  void open_topic(std::uint32_t machine, std::size_t topic, const std::function<void(Topic)>& done);
  void subscribe(std::size_t reader);
  void on_item(std::size_t reader, const Item& item);
  void schedule_batch(std::size_t writer, double intervals);
  void publish_event(const Writer& writer);

  World& world_;
  const LoadPlan& plan_;
  Rng rng_;
  std::vector<Channel> channels_;  // by topic
  std::vector<Reader> readers_;
  std::vector<Writer> writers_;
  std::vector<std::byte> payload_;
  Time give_up_at_{};
  Pace pace_;
  std::uint64_t pace_changes_ = 0;
  DeliveryTally* tally_ = nullptr;
};

}  // namespace boato::sim
