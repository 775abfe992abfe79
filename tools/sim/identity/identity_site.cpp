// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/identity/identity_site.hpp"

#include "node/engine/api/topic_calls.hpp"
#include "overlay/core/replicas/handover_step.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/parse/restore_topic.hpp"
#include "tools/sim/process/sim_engine.hpp"

namespace boato::sim {

namespace {

constexpr Duration site_step = std::chrono::milliseconds{100}, site_patience = std::chrono::minutes{4};
constexpr Duration clockless_boot = std::chrono::seconds{5};
constexpr std::uint32_t container_index = 1U << 20;  // No machine has this number.

WorldOptions options_for(const IdentityPlan& plan, const RunOptions& run) {
  WorldOptions options;
  options.seed = run.seed;
  options.trace = run.trace;
  options.network = plan.network;
  options.like_hosts = true;
  options.check_every = 64;
  options.core.relay.relayed_links_max = links_max;
  return options;
}

ApiCall<void> ensure_removed(PeerCommon& peer, std::string name) {
  const auto removed = co_await remove_topic_call(peer, name);
  co_return removed || removed.error().code != Errc::no_such ? removed : Result<void>{};
}

void add_events(Bytes batch, std::set<EventNumber>& numbers) {
  wire::EventCursor events{wire::events_of(batch)};
  for (wire::EventView event; events.next(event);) numbers.insert(payload_in(event.payload).number);
}

}  // namespace

// The last server is nobody's seed, so that only memories lead to its address.
IdentitySite::IdentitySite(const IdentityPlan& plan, const RunOptions& options)
    : plan_{plan}, world_{options_for(plan, options)} {
  Lifecycle& machines = world_.lifecycle();
  if (plan.equal_addresses) world_.network().transport().set_local_address(address_of(container_index));
  for (std::uint32_t peer = 0; peer <= plan.neighbour(); ++peer) {
    SimPeer& machine = machines.machine(machines.add_peer());
    std::vector<Address> seeds;
    for (std::uint32_t seed = 0; seed < std::min(peer, plan.servers - 1) && peer != plan.neighbour(); ++seed)
      seeds.push_back(address_of(seed));
    machines.seeds().fix(peer, std::move(seeds));
    if (peer < plan.servers && plan.equal_addresses) machine.set_address(address_of(container_index));
    if (peer < plan.servers || peer == plan.neighbour()) world_.disks().add(peer);
    if (peer == plan.floater()) machine.make_memory_node();
    if (!plan.is_device(peer)) continue;
    world_.disks().add_outbox(peer);
    if (plan.is_leaf[peer - plan.servers])
      machine.make_leaf();
    else
      machine.make_relay_node();
  }
  machines.set_engine_factory([this](const EffectTargets& targets, const SimPeer& peer, Rng rng) {
    const auto launch = [this, index = peer.index()](PeerCommon& api) { return programs_of(api, index); };
    return std::make_unique<SimEngine>(targets, peer, rng, SimEngine::Setup{launch});
  });
}

ProgramList IdentitySite::programs_of(PeerCommon& peer, std::uint32_t index) {
  ProgramList programs;
  for (std::size_t topic = 0; topic < device_topics.size(); ++topic) {
    if (index < plan_.servers) programs.push_back(std::make_unique<ServerReader>(stage_, peer, index, topic));
    if (plan_.is_device(index))
      programs.push_back(std::make_unique<DevicePublisher>(stage_, peer, index, topic));
  }
  if (index < plan_.servers) programs.push_back(std::make_unique<TopicFounder>(stage_, peer));
  return programs;
}

void IdentitySite::wait(Duration span) {
  for (const Time until = world_.now() + span; is_good() && world_.now() < until;) {
    world_.run_until(std::min(until, world_.now() + site_step));
    if (const SimPeer& other = world_.peer(plan_.neighbour()); other.up() && other.core().links().size() > 0)
      world_.checkers().verdicts().add(world_.now(), "stranger", "a link joins the two overlays");
  }
}

void IdentitySite::await(const char* rule, const std::function<std::string()>& obstacle) {
  for (const Time until = world_.now() + site_patience; is_good(); wait(site_step)) {
    const std::string text = obstacle();
    if (text.empty()) return;
    if (world_.now() >= until) world_.checkers().verdicts().add(world_.now(), rule, text);
  }
}

void IdentitySite::call(std::uint32_t peer, const std::function<void(PeerCore&, Time)>& function) {
  function(world_.peer(peer).core(), world_.peer(peer).now());
  world_.finish_step(peer);
}

void IdentitySite::boot(std::uint32_t peer) {
  if (world_.peer(peer).up()) return;
  if (!plan_.has_clock[peer]) world_.lifecycle().machine(peer).clock().reset_wall(clockless_boot);
  world_.lifecycle().start(peer);
}

void IdentitySite::start_servers() {
  for (std::uint32_t peer = 0; peer < plan_.servers; ++peer) boot(peer);
  await("admission", [&]() -> std::string {
    for (std::uint32_t peer = 0; peer < plan_.servers; ++peer)
      if (const NodeEntry* node = world_.peer(0).core().nodes().find(world_.peer(peer).id());
          !node || node->seniority == 0)
        return "server " + std::to_string(peer) + " is not admitted";
    return {};
  });
}

template <class T>
std::optional<Result<T>> IdentitySite::insist(const char* rule,
                                              const std::function<ApiCall<T>(PeerCommon&)>& call) {
  std::shared_ptr<std::optional<Result<T>>> answer;
  std::string obstacle = "the call has no result";
  await(rule, [&] {
    if (answer && !*answer) return obstacle;
    if (answer && **answer) return std::string{};
    if (answer) obstacle = (*answer)->error().detail;
    answer = std::make_shared<std::optional<Result<T>>>();
    PeerCommon& peer = api_of(world_.peer(0));
    start_call<T>(peer, call(peer), [answer](Result<T> result) { answer->emplace(std::move(result)); });
    world_.finish_step(0);
    return obstacle;
  });
  return is_good() ? std::move(*answer) : std::nullopt;
}

std::optional<Result<Topic>> IdentitySite::create(std::string_view name, const Contract& contract) {
  return insist<Topic>("create", [&](PeerCommon& peer) {
    return open_any_topic_call(peer, std::string{name}, contract, identity_call_within);
  });
}

void IdentitySite::remove(std::string_view name) {
  insist<void>("remove", [&](PeerCommon& peer) { return ensure_removed(peer, std::string{name}); });
}

void IdentitySite::load(const Topic& topic, const std::set<EventNumber>& events) {
  auto next_event = events.begin();
  std::optional<boato::Publication> last;
  await("restore", [&] {
    for (; next_event != events.end(); ++next_event) {
      const auto sent =
          TopicAccess::publish(topic, bytes_of({*next_event, 1}), {.on_minority = OnMinority::wait});
      if (!sent) break;
      last = *sent;
    }
    world_.finish_step(0);
    return next_event == events.end() && (!last || TopicAccess::receipt(*last))
               ? ""
               : "the restored events get no receipts";
  });
}

// A device that keeps running may bring a former topic back while the new servers start.
void IdentitySite::create_topics(const Backup* backup) {
  if (backup) static_cast<void>(create(restore_topic, Contract{}));
  for (std::size_t topic = 0; topic < device_topics.size(); ++topic) {
    const std::string name{device_topics.at(topic)};
    if (backup) remove(name);
    if (backup)
      call(0, [&](PeerCore& core, Time now) { core.set_restored(now, {name, tag_of(topics_.at(topic))}); });
    const auto created = create(name, device_contract(topic));
    if (!created) return;
    topics_.at(topic) = world_.peer(0).core().directory().find(name)->id;
    if (backup) load(**created, backup->at(topic));
  }
  if (backup) remove(restore_topic);
}

IdentitySite::Backup IdentitySite::read_disks() const {
  Backup backup;
  const auto read_stream = [&](const Disk& disk, std::size_t topic, const StoredStream& stream) {
    for (Seq done = stream.floor; done < stream.upto;) {
      const auto batches = disk.read({{},
                                      {},
                                      topics_.at(topic),
                                      {},
                                      {{stream.key.publisher, stream.key.incarnation, done, stream.upto}}})
                               .second;
      BOATO_CHECK(!batches.empty());
      for (const auto& batch : batches) add_events(batch, backup.at(topic));
      done = wire::view_of(batches.back()).last();
    }
  };
  for (std::uint32_t peer = 0; peer < plan_.servers; ++peer) {
    const Disk& disk = *world_.cluster().disks.find(peer);
    for (const StoredTopic& stored : disk.state())
      for (std::size_t topic = 0; topic < topics_.size(); ++topic)
        for (const StoredStream& stream :
             stored.topic == topics_.at(topic) ? stored.streams : std::vector<StoredStream>{})
          read_stream(disk, topic, stream);
  }
  return backup;
}

void IdentitySite::retire(std::uint32_t peer) {
  await("handover", [&] {
    std::string obstacle;
    call(peer, [&](PeerCore& core, Time now) {
      for (const HandoverStep& step : core.hand_over(now))
        if (step.state != HandoverStep::State::done)
          obstacle = "server " + std::to_string(peer) + " keeps " + step.topic + " in state " +
                     std::to_string(static_cast<int>(step.state));
      if (obstacle.empty() && !core.announce_stop(now))
        obstacle = "server " + std::to_string(peer) + " cannot stop";
    });
    return obstacle;
  });
  world_.lifecycle().leave(peer);
  wait(std::chrono::seconds{3});
}

}  // namespace boato::sim
