// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/deployment.hpp"

#include "node/util/join_texts.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/site.hpp"
#include "tools/sim/process/sim_engine.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <vector>

namespace boato::sim {
namespace {

using MachineKind = SurveyedPeer::Kind;

constexpr std::string_view machine_attribute = "n";
constexpr std::size_t seeds_per_machine = 3, keys_per_peer = 32;
constexpr Duration start_interval = std::chrono::milliseconds{20};

// The trees follow the ring of IDs. A simulated peer cannot have the real key, so it gets one nearby.
class KeyPool {
 public:
  KeyPool(const Crypto& crypto, std::size_t size, Rng rng) {
    while (by_place_.size() < size) {
      const Rng key = rng.fork("key");
      by_place_.emplace(ring_place(SimPeer::id_from(crypto, key)), key);
    }
  }

  [[nodiscard]] Rng take_near(const PeerId& id) {
    const auto next = by_place_.lower_bound(ring_place(id));
    return by_place_.extract(next == by_place_.end() ? std::prev(next) : next).mapped();
  }

 private:
  std::map<std::uint64_t, Rng> by_place_;
};

void add_machines(World& world, const Layout& layout) {
  const std::size_t originals = layout.survey().peers.size();
  KeyPool keys{world.peers().crypto(), originals * keys_per_peer,
               Rng{world.cluster().options.seed}.fork("keys")};
  for (std::uint32_t index = 0; index < layout.size(); ++index) {
    const SurveyedPeer& real = layout.original(index);
    PeerId id;
    const bool has_id = index < originals && from_text(real.id, id);
    SimPeer& peer = world.lifecycle().machine(
        world.lifecycle().add_peer(has_id ? std::optional{keys.take_near(id)} : std::nullopt));
    if (real.site != 0) peer.set_attribute({wire::site_attribute, std::int64_t{real.site}});
    if (!real.relays) peer.drop_flags(wire::flag_relay);
    if (real.kind == MachineKind::leaf) peer.make_leaf();
    if (real.kind == MachineKind::device) peer.make_relay_node();
    if (real.kind != MachineKind::storage) continue;
    peer.set_attribute({machine_attribute, std::int64_t{index}});
    if (real.has_disk)
      world.disks().add(index);
    else
      peer.make_memory_node();
  }
}

// The nodes in breadth-first order from a storage node, so that each one finds a running neighbour.
std::vector<std::uint32_t> start_order(const Layout& layout) {
  std::vector<std::uint32_t> waiting(layout.size()), order;
  std::iota(waiting.begin(), waiting.end(), 0U);
  std::erase_if(waiting, [&](std::uint32_t m) { return layout.original(m).kind == MachineKind::leaf; });
  std::ranges::stable_sort(waiting, {}, [&](std::uint32_t m) {
    const SurveyedPeer& real = layout.original(m);
    return std::tuple{real.is_down, !real.listens, real.kind, !real.has_disk};
  });
  for (std::size_t next = 0; !waiting.empty(); ++next) {
    if (next == order.size()) {
      order.push_back(waiting.front());
      waiting.erase(waiting.begin());
    }
    const auto apart = [&, from = order[next]](std::uint32_t m) {
      return !layout.can_dial(m, from) && !layout.can_dial(from, m);
    };
    const auto neighbours = std::ranges::stable_partition(waiting, apart);
    order.insert(order.end(), neighbours.begin(), neighbours.end());
    waiting.erase(neighbours.begin(), neighbours.end());
  }
  return order;
}

std::vector<Address> seeds_among(const Layout& layout, std::uint32_t node,
                                 std::span<const std::uint32_t> candidates) {
  std::vector<Address> seeds;
  for (const std::uint32_t other : candidates)
    if (seeds.size() < seeds_per_machine && layout.can_dial(node, other)) seeds.push_back(address_of(other));
  return seeds;
}

}  // namespace

void deploy(World& world, const Layout& layout) {
  world.lifecycle().set_engine_factory([](const EffectTargets& targets, const SimPeer& peer, Rng rng) {
    return std::make_unique<SimEngine>(targets, peer, rng, SimEngine::Setup{});
  });
  add_machines(world, layout);
  const auto start = [&world](std::uint32_t machine, std::vector<Address> seeds) {
    world.lifecycle().seeds().fix(machine, std::move(seeds));
    world.lifecycle().start(machine);
    world.run_until(world.now() + start_interval);
  };
  const std::vector<std::uint32_t> order = start_order(layout);
  for (std::size_t i = 0; i < order.size(); ++i) {
    std::vector<Address> seeds = seeds_among(layout, order[i], std::span{order}.first(i));
    // A node that cannot be dialled may be the only bridge to the later ones.
    if (!layout.listens(order[i]))
      std::ranges::copy(seeds_among(layout, order[i], std::span{order}.subspan(i + 1)),
                        std::back_inserter(seeds));
    start(order[i], std::move(seeds));
  }
  for (std::uint32_t machine = 0; machine < layout.size(); ++machine)
    if (layout.home(machine) != machine) start(machine, {address_of(layout.home(machine))});
}

std::string placement_on(std::span<const std::uint32_t> machines) {
  return std::string{machine_attribute} + " IN (" +
         join_texts(machines, ", ", [](std::uint32_t machine) { return std::to_string(machine); }) + ")";
}

}  // namespace boato::sim
