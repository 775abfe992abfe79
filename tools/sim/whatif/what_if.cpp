// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/what_if.hpp"

#include "tools/sim/metrics/figures.hpp"
#include "tools/sim/whatif/damage.hpp"
#include "tools/sim/whatif/deployment.hpp"
#include "tools/sim/whatif/loss.hpp"
#include "tools/sim/whatif/workload.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <set>

namespace boato::sim {
namespace {

using Seconds = std::chrono::duration<double>;

constexpr Duration joining_time = std::chrono::seconds{15}, settling_time = std::chrono::seconds{15};
constexpr Duration warm_up_time = std::chrono::seconds{10};
constexpr Seconds measured_least{2}, measured_most{30};
constexpr Duration arrival_time = std::chrono::seconds{10};  // Later events count as missing.
constexpr Duration observed_time = std::chrono::seconds{60};
constexpr Duration unnoticed_delay = std::chrono::milliseconds{100};
// A slower publisher would hardly show when delivery resumes.
constexpr double probe_batches_per_s = 1;

// These limits keep a run short. Their unit is that of LoadPlan::work_per_s.
constexpr double measured_work = 300'000, work_per_s_max = 250'000, peer_work_per_s_max = 4000;
constexpr double light_work_per_s_max = 2000;
constexpr std::size_t memberships_max = 100'000;

WorldOptions world_options(const Layout& layout, std::uint64_t seed) {
  WorldOptions options;
  options.seed = seed;
  options.map = &layout;
  options.network.jitter = Duration{0};
  options.check_every = 0;
  options.core.relay.relayed_links_max = links_max;
  return options;
}

class Experiment {
 public:
  Experiment(const Layout& layout, const LoadPlan& plan, const WhatIf& question, Forecast& forecast)
      : layout_{layout},
        plan_{plan},
        question_{question},
        forecast_{forecast},
        world_{world_options(layout, question.seed)} {}

  // False: the peers have sent so many frames that the world has stopped.
  bool run(const std::set<std::uint32_t>& lost);

 private:
  using SubscriptionTest = bool (DeliveryTally::*)(std::size_t) const;

  void pass(Duration span, const std::string& phase);
  void measure(Workload& workload);
  void observe_loss(Workload& workload, const std::set<std::uint32_t>& lost);
  void assess_damage();
  [[nodiscard]] std::vector<Forecast::Shortfall> shortfalls(const Workload& workload,
                                                            const DeliveryTally& tally,
                                                            SubscriptionTest is_affected) const;

  const Layout& layout_;
  const LoadPlan& plan_;
  const WhatIf& question_;
  Forecast& forecast_;
  World world_;
};

void Experiment::pass(Duration span, const std::string& phase) {
  constexpr Duration progress_interval = std::chrono::milliseconds{100};
  for (const Time end = world_.now() + span; world_.now() < end;) {
    world_.run_until(std::min(end, world_.now() + progress_interval));
    if (question_.progress) question_.progress(phase + ": " + rounded_time(end - world_.now()) + " left");
  }
}

void Experiment::measure(Workload& workload) {
  const double work = std::max(plan_.work_per_s({}), 1.0);
  const Seconds period = std::clamp(Seconds{measured_work / work}, measured_least, measured_most);
  const double affordable = std::min(work_per_s_max, peer_work_per_s_max * layout_.size());
  forecast_.measured = std::chrono::floor<std::chrono::seconds>(period);
  forecast_.load_share = std::min(1.0, affordable / work);
  if (forecast_.load_share < 1)
    forecast_.assumptions.push_back("the full load is too much to simulate: all figures are for 1/" +
                                    number_text(std::round(10 / forecast_.load_share) / 10) +
                                    " of the rates");

  const Pace light = plan_.limited({forecast_.load_share}, light_work_per_s_max);
  workload.set_pace(light);
  pass(warm_up_time, "warming up");
  DeliveryTally tally{world_.now(), forecast_.measured};
  workload.count_in(&tally);
  const LinkMeter meter{world_.cluster()};
  workload.set_pace({forecast_.load_share});
  pass(forecast_.measured, "measuring");
  std::vector<LinkRate> rates = meter.rates();
  workload.set_pace(light);
  pass(arrival_time, "awaiting the last events");
  workload.count_in(nullptr);

  forecast_.summary = tally.summary();
  forecast_.summary.set_load(std::move(rates),
                             [this](std::uint32_t machine) { return layout_.name(machine); });
  forecast_.behind = shortfalls(workload, tally, &DeliveryTally::lacks_events);
}

void Experiment::observe_loss(Workload& workload, const std::set<std::uint32_t>& lost) {
  Forecast::Loss loss{.names = question_.lose, .observed = observed_time};
  // A leaf that only receives needs this long to notice that its parent is gone.
  if (forecast_.leaves > 0) loss.observed += world_.cluster().options.core.membership.leaf_keep_alive;
  for (const std::uint32_t machine : lost) {
    world_.lifecycle().crash(machine, true);
    loss.peers.push_back(layout_.name(machine));
  }
  workload.set_pace(plan_.limited({forecast_.load_share, probe_batches_per_s}, light_work_per_s_max));
  // The events of this very instant were published before the loss.
  DeliveryTally tally{world_.now() + Duration{1}, loss.observed,
                      2 * forecast_.summary.latency_max + unnoticed_delay};
  workload.count_in(&tally);
  pass(loss.observed + arrival_time, "observing the loss");
  workload.count_in(nullptr);

  const Summary after = tally.summary();
  loss.expected = after.expected;
  loss.delivered = after.delivered;
  loss.latency_max = after.latency_max;
  loss.recovery = tally.time_to_recover();
  loss.stalled = shortfalls(workload, tally, &DeliveryTally::is_stalled);
  forecast_.loss = std::move(loss);
}

void Experiment::assess_damage() {
  const Damage damage{world_.peers()};
  forecast_.cut_off = layout_.names(damage.cut_off());
  for (std::size_t topic = 0; topic < plan_.topics().size(); ++topic)
    if (const auto quorum = damage.quorum(simulated_name(topic)); quorum && !quorum->holds())
      forecast_.lost_quorums.push_back(
          {plan_.topics()[topic].name, quorum->replicas, quorum->reachable, quorum->is_elsewhere});
}

std::vector<Forecast::Shortfall> Experiment::shortfalls(const Workload& workload, const DeliveryTally& tally,
                                                        SubscriptionTest is_affected) const {
  std::vector<Forecast::Shortfall> by_topic;
  for (const PlannedTopic& topic : plan_.topics()) by_topic.push_back({topic.name, {}});
  for (std::size_t index = 0; index < workload.readers().size(); ++index) {
    const Workload::Reader& reader = workload.readers()[index];
    if (!(tally.*is_affected)(index)) continue;
    Forecast::Shortfall& topic = by_topic[reader.topic];
    topic.subscribers.push_back(layout_.name(reader.plan.machine));
    topic.expected += tally.expected(index);
    topic.delivered += tally.delivered(index);
  }
  std::erase_if(by_topic, [](const Forecast::Shortfall& topic) { return topic.subscribers.empty(); });
  return by_topic;
}

bool Experiment::run(const std::set<std::uint32_t>& lost) {
  deploy(world_, layout_);
  pass(joining_time, "joining");
  Workload workload{world_, plan_};
  std::ranges::move(workload.open(), std::back_inserter(forecast_.assumptions));
  // Replicas that are down had to take part in the creation of their topics.
  for (std::uint32_t machine = 0; machine < layout_.size(); ++machine)
    if (layout_.original(machine).is_down) world_.lifecycle().crash(machine, false);
  pass(settling_time, "settling");
  measure(workload);
  if (!question_.lose.empty()) observe_loss(workload, lost);
  assess_damage();
  return !world_.checkers().traffic().storm();
}

void count_peers(const Layout& layout, Forecast& forecast) {
  std::set<std::uint32_t> sites;
  for (std::uint32_t machine = 0; machine < layout.size(); ++machine) {
    const SurveyedPeer& peer = layout.original(machine);
    if (peer.is_down) continue;
    ++(peer.kind == SurveyedPeer::Kind::leaf ? forecast.leaves : forecast.nodes);
    if (peer.site != 0) sites.insert(peer.site);
  }
  forecast.sites = static_cast<std::uint32_t>(sites.size());
}

Error too_large(std::uint64_t count, std::string_view noun, std::uint64_t limit) {
  return {Errc::bad_config, "the overlay would have " + counted(count, noun) +
                                ", but a simulation can have " + counted(limit, noun) + ": lower --scale"};
}

}  // namespace

Result<Forecast> simulate(const Survey& survey, const WhatIf& question) {
  if (const std::uint64_t peers = survey.peers.size() * question.scale; peers > simulated_peers_max)
    return too_large(peers, "peer", simulated_peers_max);
  std::uint64_t memberships = 0;
  for (const SurveyedTopic& topic : survey.topics)
    memberships +=
        topic.replicas.size() + (topic.publishers.size() + topic.subscribers.size()) * question.scale;
  if (memberships > memberships_max) return too_large(memberships, "topic member", memberships_max);

  Forecast forecast;
  forecast.seed = question.seed;
  forecast.scale = question.scale;
  forecast.assumptions = survey.assumptions;
  const Layout layout{survey, question.scale, forecast.assumptions};
  const LoadPlan plan{layout, forecast.assumptions};
  count_peers(layout, forecast);
  forecast.topics = static_cast<std::uint32_t>(plan.topics().size());

  std::set<std::uint32_t> lost;
  for (const std::string& name : question.lose) {
    const auto machines = machines_named(layout, name);
    if (!machines) return machines.error();
    lost.insert(machines->begin(), machines->end());
  }
  std::erase_if(lost, [&](std::uint32_t machine) { return layout.original(machine).is_down; });
  if (lost.size() == forecast.nodes + forecast.leaves)
    return Error{Errc::bad_config, "--lose leaves no node running"};
  if (!Experiment{layout, plan, question, forecast}.run(lost))
    return Error{Errc::internal, "the simulation has stopped, because its peers sent too many frames"};
  return forecast;
}

}  // namespace boato::sim
