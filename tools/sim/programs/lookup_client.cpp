// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/lookup_client.hpp"

#include "node/engine/api/name_calls.hpp"

namespace boato::sim {

Async<> LookupClient::run() {
  while (stage_.is_working()) {
    const EventTopicSpec& spec = event_topics.at(rng_.below(event_topics.size()));
    if (spec.durability == Durability::disk && oracle_.is_declared(spec)) co_await look_up(spec);
    co_await rest(3);
  }
}

Async<> LookupClient::look_up(const EventTopicSpec& spec) {
  const std::string name{spec.name};
  const Duration within = draw_between(rng_, std::chrono::milliseconds{100}, patience);
  const std::optional<Contract> contract = spec.contract(stage_.plan().signing);
  auto call = spec.partitions > 0 && rng_.chance(0.5) ? open_name_call(peer_, name, contract, within)
                                                      : find_name_call(peer_, name, within);
  const auto topic = co_await std::move(call);
  stage_.count(topic ? "lookups" : "lookups_unknown");
  if (!topic && topic.error().code == Errc::no_such)
    stage_.violation("absent", who() + " is told: " + topic.error().detail);
  if (topic && topic->contract().durability == Durability::disk && topic->partitions() != spec.partitions)
    stage_.violation("hidden", who() + " gets " + name + " without its partitions");
}

}  // namespace boato::sim
