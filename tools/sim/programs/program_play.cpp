// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/program_play.hpp"

#include "tools/sim/process/sim_engine.hpp"
#include "tools/sim/programs/event_clients.hpp"
#include "tools/sim/programs/key_client.hpp"
#include "tools/sim/programs/lookup_client.hpp"
#include "tools/sim/programs/machine_client.hpp"
#include "tools/sim/programs/request_client.hpp"
#include "tools/sim/programs/worker_client.hpp"

namespace boato::sim {

namespace {

class Cast {
 public:
  Cast(World& world, const ProgramPlan& plan, std::uint64_t seed) : stage_{world, plan}, seed_{seed} {}

  [[nodiscard]] const Stage& stage() const { return stage_; }
  ProgramList program(PeerCommon& peer, ProcessId process);
  void check_end() {
    events_.check_end();
    events_.check_readings(false);
    if (stage_.plan().has_workers) work_.check_end();
    machine_.check_end();
  }
  void check_readers_that_commit_first() { events_.check_readings(true); }

 private:
  Stage stage_;
  const std::uint64_t seed_;
  EventOracle events_{stage_};
  KeyOracle keys_{stage_};
  WorkOracle work_{stage_, events_};
  MachineOracle machine_{stage_};
};

// Every process of a peer has the same clients. One peer has each role for certain, and about two more do.
ProgramList Cast::program(PeerCommon& peer, ProcessId process) {
  const ProgramPlan& plan = stage_.plan();
  const std::string name = "peer " + std::to_string(process.peer);
  Rng casting = Rng{seed_}.fork("casting"), habits = Rng{seed_}.fork(name);
  Rng chance = Rng{seed_}.fork(name + " process " + std::to_string(process.start));
  const auto context = [&] { return Client::Context{stage_, peer, process, Rng{chance.next()}}; };
  const auto has_role = [&](bool is_played = true) {
    const bool is_certain = casting.below(plan.scenario.peers) == process.peer;
    return (habits.below(plan.scenario.peers) < 2 || is_certain) && is_played;
  };

  if (process.peer < plan.scenario.stores.count) events_.on_store_started();
  ProgramList clients;
  for (const EventTopicSpec& topic : event_topics)
    if (has_role()) clients.push_back(std::make_unique<EventPublisher>(context(), events_, topic));
  for (const char* subscriber : {" a", " b", " c"})
    if (has_role())
      clients.push_back(
          std::make_unique<EventSubscriber>(context(), events_, name + subscriber, Rng{habits.next()}));
  if (has_role(plan.has_keys)) clients.push_back(std::make_unique<KeyClient>(context(), keys_));
  for (const bool responds : {true, false})
    if (has_role(plan.has_requests)) clients.push_back(std::make_unique<RequestClient>(context(), responds));
  for (const WorkKind kind : {WorkKind::group, WorkKind::bound_queue})
    if (has_role(plan.has_workers)) clients.push_back(std::make_unique<WorkerClient>(context(), work_, kind));
  if (has_role(plan.has_machine)) clients.push_back(std::make_unique<MachineClient>(context(), machine_));
  if (has_role()) clients.push_back(std::make_unique<LookupClient>(context(), events_));
  return clients;
}

}  // namespace

Report play_programs(const ProgramPlan& plan, const RunOptions& options) {
  Run run{plan.scenario, options};
  World& world = run.world();
  Cast cast{world, plan, options.seed};
  world.lifecycle().set_engine_factory([&cast](const EffectTargets& targets, const SimPeer& peer, Rng rng) {
    const auto program = [&cast, process = peer.process()](PeerCommon& common) {
      return cast.program(common, process);
    };
    return std::make_unique<SimEngine>(targets, peer, rng, SimEngine::Setup{program});
  });
  world.at(plan.settled(), [&] { cast.check_end(); });
  world.at(plan.healed() + plan.scenario.quiet, [&] { cast.check_readers_that_commit_first(); });
  Report report = run.finish();
  const auto& counts = cast.stage().counts();
  report.notes.assign(counts.begin(), counts.end());
  if (const auto deliveries = counts.find("deliveries"); deliveries != counts.end())
    report.figures.set("deliveries", static_cast<double>(deliveries->second));
  return report;
}

}  // namespace boato::sim
