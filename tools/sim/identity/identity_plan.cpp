// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/identity/identity_plan.hpp"

#include "tools/sim/process/draw.hpp"

namespace boato::sim {

Contract disk_contract(Order order) {
  Contract contract;
  contract.order = order;
  contract.durability = Durability::disk;
  contract.replicas = 3;
  return contract;
}

IdentityPlan draw_identity_plan(std::uint64_t seed) {
  using std::chrono::milliseconds;
  Rng rng = Rng{seed}.fork("identity");
  IdentityPlan plan;
  plan.network.delay_max = draw_one(rng, {milliseconds{2}, milliseconds{20}, milliseconds{100}});
  plan.network.delay_min = plan.network.delay_max / 10;
  plan.network.loss = draw_one(rng, {0.0, 0.0, 0.02});
  plan.servers = draw_one<std::uint32_t>(rng, {3, 3, 3, 4, 5});
  for (std::uint64_t left = 1 + rng.below(3); left > 0; --left) plan.is_leaf.push_back(rng.chance(0.65));
  for (std::uint32_t peer = 0; peer <= plan.neighbour(); ++peer)
    plan.has_clock.push_back(rng.chance(plan.is_device(peer) ? 0.4 : 0.85));
  plan.equal_addresses = rng.chance(0.3);
  for (std::uint64_t left = 1 + rng.below(4); left > 0; --left)
    plan.episodes.push_back(static_cast<Episode>(rng.below(episode_names.size())));
  plan.shrinks = rng.chance(0.25);
  return plan;
}

std::string to_text(const IdentityPlan& plan) {
  std::string text = "# " + std::to_string(plan.servers) + " servers" +
                     (plan.equal_addresses ? " with equal addresses" : "");
  for (const bool is_leaf : plan.is_leaf) text += is_leaf ? ", a leaf" : ", a node without a store";
  text += "\n# without a clock:";
  for (std::size_t peer = 0; peer < plan.has_clock.size(); ++peer)
    if (!plan.has_clock[peer]) text += ' ' + std::to_string(peer);
  text += "\n# episodes:";
  for (const Episode episode : plan.episodes)
    text.append(" ").append(episode_names.at(static_cast<std::size_t>(episode)));
  return text + (plan.shrinks ? " shrink\n" : "\n");
}

}  // namespace boato::sim
