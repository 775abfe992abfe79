// SPDX-License-Identifier: Apache-2.0
// Takes events as a member of a consumer group, or as a consumer of a bound queue. The rules:
//   unworked   Some worker of each kind gets every acknowledged event of its topic.
//   reworked   After a confirmed acknowledgement, no lease of the message is valid.
#pragma once

#include "tools/sim/programs/client.hpp"
#include "tools/sim/programs/event_oracle.hpp"

namespace boato::sim {

enum class WorkKind : std::uint8_t { group, bound_queue };

class WorkOracle {
 public:
  WorkOracle(Stage& stage, const EventOracle& events) : stage_{stage}, events_{events} {}

  [[nodiscard]] static const EventTopicSpec& topic_of(WorkKind kind) {
    return event_topics.at(kind == WorkKind::group ? 1 : 0);
  }
  void on_taken(WorkKind kind, std::uint64_t event);
  void on_confirmed(std::uint64_t event);
  [[nodiscard]] bool is_confirmed(std::uint64_t event) const { return confirmed_.contains(event); }
  void check_end();

 private:
  Stage& stage_;
  const EventOracle& events_;
  std::set<std::uint64_t> taken_, confirmed_;  // The two kinds have different topics.
};

class WorkerClient final : public Client {
 public:
  WorkerClient(const Context& context, WorkOracle& oracle, WorkKind kind)
      : Client{context}, oracle_{oracle}, kind_{kind} {}
  Async<> run() override;

 private:
  ApiCall<Subscription> join_group();
  ApiCall<Subscription> consume_queue();
  void on_lease(Lease lease);

  WorkOracle& oracle_;
  const WorkKind kind_;
  Subscription subscription_;
};

}  // namespace boato::sim
