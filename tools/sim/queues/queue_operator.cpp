// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_operator.hpp"

#include "node/engine/api/queue_opening.hpp"
#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/directory.hpp"
#include "tools/sim/queues/keeper_watch.hpp"

namespace boato::sim {
namespace {

constexpr Duration look_every = std::chrono::seconds{1};
constexpr Duration probe_every = std::chrono::seconds{15};
constexpr Duration repair_after = std::chrono::seconds{30};  // without progress

QueueOptions options_of(const QueueSpec& spec) {
  const queue::Settings& settings = spec.settings;
  const bool discards = settings.dead_letter == queue::discarding_target;
  return {.durability = spec.durability,
          .replicas = spec.replicas,
          .lease = settings.lease,
          .tries_max = static_cast<std::uint32_t>(settings.tries_max),
          .dead_letter = discards ? "" : settings.dead_letter,
          .depth_max = settings.depth_max,
          .pattern = spec.fed ? QueueFeed::topic_of(spec) : "",
          .where = spec.fed ? std::string{QueueFeed::predicate} : "",
          .keyed = settings.keyed,
          .discard = discards};
}

}  // namespace

QueueOperator::QueueOperator(World& world, const QueuePlan& plan, QueueOracle& oracle, Rng rng)
    : world_{world}, plan_{plan}, oracle_{oracle}, rng_{rng}, watches_(plan.queues.size()) {
  world.lifecycle().set_engine_factory(
      [this](const EffectTargets& targets, const SimPeer& peer, Rng core_rng) {
        SimEngine::Setup setup{[this, index = peer.index()](PeerCommon& api) { return launch(api, index); },
                               plan_.config, std::make_unique<KeeperWatch>(targets, peer, oracle_)};
        return std::make_unique<SimEngine>(targets, peer, core_rng, std::move(setup));
      });
  world.at(Time{QueuePlan::create_at}, [this] { look(); });
  for (const ReplicaRestart& restart : plan.restarts)
    world.at(Time{restart.at}, [this, restart] { restart_replica(restart); });
  world.at(Time{plan.scenario.duration + plan.scenario.quiet}, [this] {
    for (std::size_t queue = 0; queue < watches_.size(); ++queue) judge_end(queue);
    oracle_.judge_end();
  });
}

ProgramList QueueOperator::launch(PeerCommon& api, std::uint32_t peer) {
  auto process = std::make_unique<QueueProcess>(stage_, api, rng_.fork("process"), [this, peer] {
    // The ending peer's record may be the newest one.
    processes_.erase(peer);
    note_lost_majorities();
  });
  processes_[peer] = process.get();
  note_lost_majorities();
  ProgramList programs;
  programs.push_back(std::move(process));
  return programs;
}

const TopicRecord* QueueOperator::record_at(std::uint32_t peer, std::size_t queue) const {
  if (!world_.peer(peer).up()) return nullptr;
  return world_.peer(peer).core().directory().find(queue::topic_of(plan_.queues[queue].name));
}

const TopicRecord* QueueOperator::any_record(std::size_t queue) const {
  for (const auto& [peer, process] : processes_)
    if (const TopicRecord* record = record_at(peer, queue)) return record;
  return nullptr;
}

queue::Keeper* QueueOperator::keeper_at(std::uint32_t peer, std::size_t queue) const {
  const TopicRecord* record = record_at(peer, queue);
  return record ? api_of(world_.peer(peer)).engine->queues().keeper(record->tag) : nullptr;
}

std::optional<std::uint32_t> QueueOperator::running(const PeerId& id) const {
  const std::uint32_t peer = world_.peers().index_of(id);
  if (!processes_.contains(peer) || world_.peer(peer).id() != id || world_.peer(peer).departed())
    return std::nullopt;
  return peer;
}

bool QueueOperator::has_copy(const PeerId& replica, std::size_t queue, TopicTag tag) const {
  const QueueSpec& spec = plan_.queues[queue];
  const std::uint32_t peer = world_.peers().index_of(replica);
  if (world_.peer(peer).id() != replica || world_.peer(peer).departed()) return false;
  if (spec.durability == Durability::disk && !world_.disks().was_wiped(peer)) return true;
  return running(replica) && world_.peer(peer).core().has_seat(tag) &&
         std::ranges::none_of(world_.peer(peer).core().recoveries(), [&](const Recovery& recovery) {
           return recovery.topic == queue::topic_of(spec.name) && recovery.reachable > recovery.replicas / 2;
         });
}

// A log that has not begun needs all its replicas.
void QueueOperator::excuse_without_majority(std::size_t queue, const Replicas& replicas) {
  const auto copies = std::ranges::count_if(
      replicas.set.voters(), [&](const PeerId& replica) { return has_copy(replica, queue, replicas.tag); });
  const bool begun = oracle_.progress_at(queue) != Time{};
  if (static_cast<std::size_t>(copies) < (begun ? replicas.set.quorum() : replicas.set.size()))
    oracle_.excuse(queue);
}

void QueueOperator::note_lost_majorities() {
  for (std::size_t queue = 0; queue < watches_.size(); ++queue) {
    std::optional<Replicas>& last = watches_[queue].replicas;
    if (last && !any_record(queue)) excuse_without_majority(queue, *last);
    for (std::uint32_t peer = 0; peer < world_.peers().size() && !oracle_.excused(queue); ++peer)
      if (const TopicRecord* record = record_at(peer, queue)) {
        watches_[queue].created = true;
        excuse_without_majority(queue, last.emplace(Replicas{record->tag, record->replicas}));
      }
  }
}

// A creator that did not know the dead-letter queue would create it with other options.
void QueueOperator::create(std::size_t queue) {
  Watch& watch = watches_[queue];
  watch.created = any_record(queue) != nullptr;
  if (watch.created || !watch.creation.expired()) return;
  const QueueOptions options = options_of(plan_.queues[queue]);
  std::vector<std::uint32_t> creators;
  for (const auto& [peer, process] : processes_)
    if (world_.peer(peer).serving() && world_.peer(peer).core().settled() &&
        (options.discard || record_at(peer, oracle_.index_of(options.dead_letter))))
      creators.push_back(peer);
  rng_.shuffle(std::span{creators});
  creators.resize(std::min<std::size_t>(creators.size(), plan_.queues[queue].contested ? 2 : 1));
  if (creators.size() > 1) oracle_.excuse(queue);
  const auto creation = std::make_shared<bool>();
  watch.creation = creation;
  for (const std::uint32_t peer : creators) {
    PeerCommon& api = api_of(world_.peer(peer));
    start_call<Queue>(api, queue_by_name_call(api, plan_.queues[queue].name, options, queue_call_within),
                      [this, creation, peer](const Result<Queue>& made) {
                        world_.trace().log(peer, made ? "creates " + made->name() : made.error().detail);
                      });
    world_.finish_step(peer);
  }
}

void QueueOperator::restart_replica(const ReplicaRestart& restart) {
  const TopicRecord* record = any_record(restart.queue);
  if (!record) return;
  const auto peer = running(record->replicas.voters()[rng_.below(record->replicas.size())]);
  if (!peer) return;
  world_.lifecycle().crash(*peer, rng_.chance(0.3));
  world_.at(world_.now() + restart.down_for, [this, peer] {
    if (world_.peer(*peer).crashed()) world_.lifecycle().start(*peer);
  });
}

// Replicas in memory that all run again must found a new log by themselves.
void QueueOperator::repair(std::size_t queue) {
  Watch& watch = watches_[queue];
  const Time since = std::max({oracle_.progress_at(queue), watch.repaired_at, Time{plan_.scenario.duration}});
  if (!oracle_.excused(queue) || world_.now() - since < repair_after) return;
  const TopicRecord* record = any_record(queue);
  if (!record) {
    watch = {.repaired_at = world_.now(), .probes = {}};
    return;
  }
  const bool disk = record->contract.durability == Durability::disk;
  std::optional<std::uint32_t> survivor;
  bool all_present = true;
  for (const PeerId& replica : record->replicas.voters()) {
    const std::optional<std::uint32_t> peer = running(replica);
    const bool present = peer && !(disk && world_.disks().was_wiped(*peer));
    if (present) survivor = peer;
    all_present = all_present && present;
  }
  if (all_present) return;
  watch.repaired_at = world_.now();
  if (!survivor) forget_lost_nodes();
  oracle_.count(survivor ? "recoveries" : "removals");
  const auto other =
      std::ranges::find_if(processes_, [&](const auto& entry) { return record_at(entry.first, queue); });
  const std::uint32_t peer = survivor.value_or(other->first);
  processes_.at(peer)->command([&core = world_.peer(peer).core(), name = record->name, survivor](Time now) {
    const auto done = survivor ? core.recover_topic(now, name, core.self().id) : core.remove_topic(now, name);
    return done || done.error() != Errc::would_block;
  });
}

std::string QueueOperator::why_not_drained(std::size_t queue) const {
  const TopicRecord* record = any_record(queue);
  if (!record) return "no peer knows the queue";
  std::string why = "no replica runs";
  for (const PeerId& replica : record->replicas.voters()) {
    const std::optional<std::uint32_t> peer = running(replica);
    if (!peer) continue;
    const std::string name = "peer " + std::to_string(*peer);
    queue::Keeper* keeper = keeper_at(*peer, queue);
    if (!keeper || !keeper->serving()) return name + " does not serve";
    const queue::Figures figures = keeper->state().figures(0);
    if (figures.depth() + figures.forwarding > 0 || !keeper->intake().empty())
      return name + " has " + std::to_string(figures.waiting) + " waiting, " +
             std::to_string(figures.leased) + " leased, " + std::to_string(figures.delayed) + " delayed, " +
             std::to_string(figures.forwarding) + " to forward and " +
             std::to_string(keeper->intake().added() - keeper->intake().done()) + " to feed";
    why.clear();
  }
  return why;
}

std::optional<std::uint32_t> QueueOperator::probe(std::size_t queue) {
  std::optional<std::uint32_t> lacking;
  for (const auto& [peer, process] : processes_) {
    Probes& probes = watches_[queue].probes[peer];
    if (std::ranges::any_of(probes.ids, [&](MessageId id) { return oracle_.went_through(queue, id); }))
      continue;
    lacking = peer;
    if (world_.now() < probes.next_at) continue;
    probes.next_at = world_.now() + probe_every;
    process->probe(queue, probes.ids.emplace_back(oracle_.new_id()));
  }
  return lacking;
}

// Nothing can be created or removed while most storage nodes are gone for good and not forgotten.
void QueueOperator::forget_lost_nodes() {
  for (const auto& [peer, process] : processes_)
    for (const auto& [id, node] : world_.peer(peer).core().nodes().all())
      if (node.is_storage_node() && !running(id))
        process->command([&core = world_.peer(peer).core(), lost = id](Time now) {
          static_cast<void>(core.forget_node(now, lost));
          return true;
        });
}

void QueueOperator::look() {
  bool done = world_.now() > Time{plan_.scenario.duration};
  for (std::size_t queue = 0; queue < watches_.size(); ++queue) {
    if (!watches_[queue].created) create(queue);
    if (world_.now() <= Time{plan_.scenario.duration}) continue;
    if (!probe(queue) && why_not_drained(queue).empty()) continue;
    done = false;
    if (!watches_[queue].created) forget_lost_nodes();
    repair(queue);
  }
  stage_.is_resting = done;
  world_.at(world_.now() + look_every, [this] { look(); });
}

void QueueOperator::judge_end(std::size_t queue) {
  if (const std::string why = why_not_drained(queue); !why.empty())
    return oracle_.complain(queue, "drain", why);
  if (const auto peer = probe(queue))
    return oracle_.complain(queue, "drain", "no message of peer " + std::to_string(*peer) + " goes through");
  const TopicRecord& record = *any_record(queue);
  std::set<std::pair<std::uint64_t, queue::LogPlace>> ends;
  bool trimmed = true;
  for (const PeerId& replica : record.replicas.voters()) {
    const std::optional<std::uint32_t> peer = running(replica);
    if (!peer) continue;
    const queue::State& state = keeper_at(*peer, queue)->state();
    ends.emplace(state.origin(), state.place());
    if (state.figures(0).log_bytes > 2 * plan_.config.checkpoint_bytes)
      oracle_.complain(queue, "drain", "the log of the empty queue stays long");
    trimmed = trimmed && world_.peer(*peer).core().topic(record.tag).value_or(TopicView{}).kept_events <
                             state.place().number;
  }
  if (ends.size() > 1) oracle_.complain(queue, "snapshot", "the keepers end in different states");
  if (trimmed) oracle_.count("trimmed_queues");
}

}  // namespace boato::sim
