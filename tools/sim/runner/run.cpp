// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/runner/run.hpp"

#include "overlay/link/sodium.hpp"
#include "overlay/link/toy_crypto.hpp"
#include "overlay/membership/membership.hpp"
#include "tools/sim/cluster/authority.hpp"
#include "tools/sim/monitors/overlay_survey.hpp"
#include "tools/sim/runner/disk_operator.hpp"
#include "tools/sim/runner/final_state.hpp"
#include "tools/sim/runner/opening.hpp"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <utility>

namespace boato::sim {

namespace {
constexpr Duration tick = std::chrono::seconds{1};
constexpr Duration calm_after = std::chrono::seconds{90};
constexpr Duration rest = std::chrono::seconds{20};  // in which it is counted what is said
constexpr Duration split_max = std::chrono::seconds{10};
Time at_time(Duration d) { return Time{} + d; }

// What this process has used of a core.
double core_seconds() {
  timespec t{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
  return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) / 1e9;
}
std::pair<std::uint64_t, std::uint64_t> configurations_and_copies(const Cluster& cluster) {
  std::uint64_t sum = 0, copies = 0;
  for (const SimTopic& topic : cluster.topics) {
    if (const TopicRecord* record = cluster.replicas.record(topic)) sum += record->configuration();
    // A nominee copies the topic before the configuration changes.
    for (const SimPeer& peer : cluster.peers) copies += cluster.replicas.stores(peer, topic) ? 1 : 0;
  }
  // The topics of programs are in no catalog.
  for (const SimPeer& peer : cluster.peers)
    if (peer.up() && cluster.topics.size() == 0)
      peer.core().directory().each([&](const TopicRecord& record) { sum += record.configuration(); });
  return {sum, copies};
}

// A link is pinged often for a while after its last request for events.
bool has_mostly_awake_links(const Cluster& cluster) {
  std::ptrdiff_t surplus = 0;
  for (const SimPeer& peer : cluster.peers)
    if (peer.up())
      for (const LinkInfo& link : peer.core().links().all())
        surplus += peer.now() - link.last_work < MembershipConfig{}.quiet_after ? 1 : -1;
  return surplus > 0;
}

}  // namespace

bool Report::good() const {
  return figures.get("violations") == 0 && std::ranges::all_of(gates, &GateResult::held);
}

Run::Run(Scenario scenario, RunOptions options)
    : scenario_{std::move(scenario)}, options_{std::move(options)}, rng_{Rng{options_.seed}.fork("run")} {
  scenario_.seeds = std::max(scenario_.seeds, scenario_.reach.seeds_needed());
  WorldOptions w;
  w.reach = scenario_.reach;
  w.seed = options_.seed;
  w.network = scenario_.network;
  w.seeds = scenario_.seeds;
  w.full_links = scenario_.full_links;
  w.hasty = scenario_.hasty;
  const Time introduce_at = at_time(introduced_at(scenario_));
  if (scenario_.introduced) w.introduce_at = introduce_at;
  w.real_crypto = scenario_.real_crypto;
  w.check_every = scenario_.check_every;
  w.grace = scenario_.grace;
  w.sites = scenario_.sites;
  if (scenario_.long_faults) w.long_faults_end = at_time(scenario_.duration);
  if (scenario_.guarded)
    w.core.access.authority = Authority{scenario_.real_crypto ? sodium_crypto() : toy_crypto()}.id();
  w.trace = options_.trace;
  if (scenario_.few_streams) {
    w.core.streams.ended_kept = 0;
    w.core.streams.ended_at_once = 2;
    // An expired stream without a tombstone may cause a false gap.
    const auto expires = [](const TopicPlan& topic) {
      return topic.durability == Durability::disk && (topic.retain > Duration{0} || topic.retain_events > 0);
    };
    if (std::ranges::none_of(scenario_.topics, expires)) w.core.streams.tombstones_kept = 2;
    w.core.sequencer.disk_streams_kept = 2;
  }
  w.core.relay.relayed_links_max = links_max;
  w.core.fleet.expect = scenario_.expect;
  w.core.past.index_lag_least = 8;
  // Full links apply `queue_max` only to the reliable queue.
  if (!scenario_.full_links) w.core.past.fit_pages_to(scenario_.network.queue_max);
  SuccessionConfig& succession = w.core.replication.succession;
  succession.replace_after = scenario_.replace_after;
  succession.grow_after = std::min(succession.grow_after, scenario_.replace_after);
  succession.look_every = std::min(succession.look_every, scenario_.replace_after / 4);
  world_ = std::make_unique<World>(std::move(w));
  if (scenario_.introduced) world_->at(introduce_at, [this] { world_->rosters().introduce_members(); });
  link_meter_.emplace(world_->cluster());
  opening_ = opening_ends(scenario_) > Duration{0};
  set_up();
}

Run::~Run() = default;

std::vector<std::uint32_t> Run::choose(const Share& who, const std::function<bool(std::uint32_t)>& from) {
  std::vector<std::uint32_t> all;
  for (std::uint32_t i = 0; i < world_->peers().size(); ++i)
    if (from(i)) all.push_back(i);
  const std::uint32_t n = who.of(static_cast<std::uint32_t>(all.size()));
  rng_.shuffle(std::span{all});
  all.resize(n);
  std::ranges::sort(all);
  return all;
}

std::uint32_t Run::join_peer(Time when) {
  const std::uint32_t peer = world_->lifecycle().add_peer();
  world_->at(when, [this, peer] { world_->lifecycle().start(peer); });
  return peer;
}

void Run::set_up() {
  const Scenario& s = scenario_;
  for (std::uint32_t i = 0; i < s.peers; ++i) {
    const Duration spread{
        static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(s.joining.count()) + 1))};
    const Time when = at_time(i < s.seeds ? Duration{0} : spread);
    join_peer(when);
    all_started_ = std::max(all_started_, when);
  }
  for (std::uint32_t i = 0; i < s.stores.of(s.peers); ++i) world_->disks().add(i);
  for (std::uint32_t i = std::max(s.seeds, s.stores.of(s.peers)); i < s.peers; ++i) {
    if (i + s.outboxes >= s.peers) world_->disks().add_outbox(i);
    if (i + s.leaves >= s.peers) world_->lifecycle().make_leaf(i);
  }
  for (std::uint32_t p = 0; p < s.topics.size(); ++p) {
    const TopicPlan& plan = s.topics[p];
    Contract contract;
    contract.reliability = plan.reliability;
    contract.order = plan.order;
    contract.sequencer = plan.sequencer;
    contract.signing = plan.signing;
    contract.durability = plan.durability;
    contract.replicas = plan.replicas;
    contract.retain_for = plan.retain;
    contract.retain_count = plan.retain_events;
    const bool plain = contract == Contract{};
    const auto members = choose(plan.members, [](std::uint32_t) { return true; });
    if (plan.wildcard)
      for (const std::uint32_t peer : members) world_->clients().subscribe_pattern(peer, plan.name + "/#");
    std::optional<std::uint32_t> domain;
    if (plan.domain) {
      domain = world_->topics().add(plan.name, plain ? std::nullopt : std::optional{contract});
      contract.domain = plan.name;
    }
    for (std::uint32_t c = 0; c < plan.copies; ++c) {
      const std::string name =
          plan.copies > 1 || plan.wildcard || domain ? plan.name + "/" + std::to_string(c) : plan.name;
      const std::uint32_t topic =
          world_->topics().add(name, plain && !domain ? std::nullopt : std::optional{contract}, plan.glances);
      const auto subscribers = plan.wildcard || plan.copies == 1
                                   ? members
                                   : choose(plan.members, [](std::uint32_t) { return true; });
      for (const std::uint32_t peer : subscribers)
        if (domain) world_->clients().open(peer, *domain, Use::publish);  // whoever comes first founds it
      if (!plan.wildcard)
        for (const std::uint32_t peer : subscribers) world_->clients().open(peer, topic, Use::subscribe);
      if (plan.selectivity > 0)
        for (const std::uint32_t peer : choose(
                 plan.filtered, [&](std::uint32_t i) { return std::ranges::binary_search(subscribers, i); }))
          world_->clients().set_filter(peer, topic, draw_filter(rng_, plan.selectivity));
      if (plan.aimed > 0)
        for (std::uint32_t peer = 0; peer < world_->peers().size(); ++peer)
          world_->clients().change_attribute(peer);
      topics_.push_back({p, topic, subscribers});
      if (!opening_) add_publishers(topics_.back());
    }
  }
  if (!opening_) begin_timeline();
  world_->at(all_started_, [this] { watch_joining(); });
  watch_whole();
  if (s.reach.restricted() || s.leaves > 0) world_->at(at_time(tick), [this] { watch_relays(Duration{0}); });
}

void Run::add_publishers(const TopicOf& t) {
  const TopicPlan& plan = scenario_.topics[t.plan];
  const auto publishers = choose(plan.publishers, [&](std::uint32_t i) {
    return t.subscribers.empty() || std::ranges::binary_search(t.subscribers, i);
  });
  const Duration every{static_cast<std::int64_t>(1e6 / plan.rate)};
  for (const std::uint32_t peer : publishers) {
    const Duration first{
        static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(every.count()) + 1))};
    world_->publishing().add(
        {peer, t.topic, every, plan.payload, plan.batch, at_time(plan.until), plan.selectivity > 0,
         plan.values, plan.aimed, plan.aimed_at_one, plan.expects, plan.grouped},
        at_time(plan.from + std::min(first, plan.until - plan.from)));
  }
}

void Run::begin_timeline() {
  const Scenario& s = scenario_;
  world_->monitors().configure({s.baselines || options_.baselines, s.watch_deaths, s.calm, s.trouble});
  for (const TopicPlan& plan : s.topics)
    world_->at(at_time(plan.from), [this] {
      if (at_first_publish_.total_frames() != 0) return;
      at_first_publish_ = world_->monitors().collector().traffic();
      link_meter_.emplace(world_->cluster());
    });
  if (s.idle_until > s.idle_from) {
    world_->at(at_time(s.idle_from), [this] {
      idle_ = world_->monitors().collector().traffic();
      idle_changes_ = changes_;
      idle_rounds_ = world_->monitors().collector().noted(Counter::reconciled);
    });
    world_->at(at_time(s.idle_until), [this] {
      idle_ = world_->monitors().collector().traffic() - idle_;
      idle_changes_ = changes_ - idle_changes_;
      idle_rounds_ = world_->monitors().collector().noted(Counter::reconciled) - idle_rounds_;
    });
  }
  for (const Action& action : s.actions) plan(action);
}

void Run::turn_into(Scenario other) {
  BOATO_CHECK(opening_ && open_alike(scenario_, other) && done_ <= opening_ends(other));
  scenario_ = std::move(other);
}

// Whether everybody who is to start lies in one component, and how full rosters are; and how many neighbours
// seeds have until then.
void Run::watch_whole() {
  for (std::uint32_t i = 0; i < std::min(scenario_.seeds, world_->peers().size()); ++i)
    if (world_->peer(i).up())
      seed_neighbours_ = std::max(seed_neighbours_, world_->peer(i).core().membership().active().size());
  if (world_->now() >= all_started_) {
    if (one_component_ == never && components(overlay_graph(world_->peers())) == 1)
      one_component_ = world_->now();
    if (rosters_full_ == never && roster_coverage(world_->cluster()) >= full_roster_coverage)
      rosters_full_ = world_->now();
    if (one_component_ != never && rosters_full_ != never) return;
  }
  if (world_->now() < at_time(scenario_.duration))
    world_->at(world_->now() + std::chrono::seconds{1}, [this] { watch_whole(); });
}

// Crashes can leave running peers without any possible path. Like a partition, that fault ends: the operator
// restarts the seeds. Seeds stay down as long as other peers can take their place.
void Run::watch_relays(Duration split_for) {
  split_for = split() ? split_for + tick : Duration{0};
  if (split_for >= split_max) restart_seeds();
  if (world_->now() < at_time(scenario_.duration))
    world_->at(world_->now() + tick, [this, split_for] { watch_relays(split_for); });
}

// Peers that joined late do not count as relays, because a peer that is cut off cannot learn of them.
bool Run::split() const {
  const auto running = [this](std::uint32_t peer) {
    return world_->peer(peer).up() && !world_->peer(peer).departed();
  };
  return (scenario_.reach.restricted() || scenario_.leaves > 0) &&
         !world_->network().reach().connects(running, scenario_.peers - scenario_.leaves);
}

void Run::restart_seeds() {
  for (std::uint32_t seed = 0; seed < std::min(scenario_.seeds, world_->peers().size()); ++seed)
    world_->lifecycle().start(seed);
}

void Run::watch_joining() {
  bool all = true;
  for (std::uint32_t i = 0; i < world_->peers().size() && all; ++i) {
    if (!world_->peer(i).up()) continue;
    all = world_->peer(i).core().joined() || world_->peers().size() == 1;
    for (std::uint32_t t = 0; t < world_->topics().size() && all; ++t)
      if (world_->subscriptions().uses(i, t))
        all = world_->peer(i).core().topic_ready(world_->topics()[t].tag);
  }
  if (all) {
    all_joined_ = world_->now();
    return;
  }
  if (world_->now() < at_time(scenario_.duration))
    world_->at(world_->now() + std::chrono::milliseconds{250}, [this] { watch_joining(); });
}

void Run::until(Duration at) {
  const auto began = std::chrono::steady_clock::now();
  const double core_began = core_seconds();
  while (done_ < at) {
    if (opening_ && done_ == opening_ends(scenario_)) {
      opening_ = false;
      for (const TopicOf& topic : topics_) add_publishers(topic);
      begin_timeline();
    }
    done_ = std::min({done_ + tick, at, opening_ ? opening_ends(scenario_) : at});
    world_->run_until(at_time(done_));
    recover_wiped_topics(*world_);
    if (options_.progress) options_.progress(world_->now(), scenario_.duration + scenario_.quiet);
    if (world_->checkers().traffic().storm() ||
        (options_.stop_at_violation && !world_->checkers().verdicts().good()))
      break;
  }
  real_seconds_ += std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  core_seconds_ += core_seconds() - core_began;
}

// A peer that has lost power may hold missing events, so members wait for it until the retention has passed.
void Run::await_verdicts() {
  const auto waits = [&](const SimPeer& peer) {
    return peer.serving() && std::ranges::any_of(peer.core().topics(), [&](const TopicView& topic) {
             return std::ranges::any_of(topic.awaited,
                                        [&](const PeerId& id) { return !world_->peers().find_running(id); });
           });
  };
  if (scenario_.quiet < calm_after || scenario_.topics.empty()) return;
  for (int minutes = 0; minutes < 30 && std::ranges::any_of(world_->peers(), waits); minutes += 2)
    until(done_ + std::chrono::minutes{2});
}

Report Run::finish() {
  until(scenario_.duration);
  const bool stop = world_->checkers().traffic().storm() ||
                    (options_.stop_at_violation && !world_->checkers().verdicts().good());
  publishing_ = world_->monitors().collector().traffic() - at_first_publish_;
  if (link_meter_) link_rates_ = link_meter_->rates();
  if (!stop) {
    if (split()) restart_seeds();
    world_->heal();
    until(scenario_.duration + scenario_.quiet - std::min(scenario_.quiet / 2, rest));
    await_verdicts();
    Traffic before;
    Time since{};
    // The timed replacement of a dead replica is no traffic at rest, so the next period is measured then.
    for (int period = 0; period < 3; ++period) {
      const auto replicas = configurations_and_copies(world_->cluster());
      before = world_->monitors().collector().traffic();
      since = world_->now();
      const bool was_repairing = !scenario_.long_faults && scenario_.judge_rest &&
                                 scenario_.quiet >= calm_after && has_mostly_awake_links(world_->cluster());
      until(done_ + std::min(scenario_.quiet / 2, rest));
      if (was_repairing && period == 0) continue;
      if (!scenario_.long_faults || configurations_and_copies(world_->cluster()) == replicas) break;
    }
    if (scenario_.judge_rest) {
      Traffic sent = world_->monitors().collector().traffic() - before;
      // Long faults can leave voters without a quorum, and those keep calling elections. The rule "stalled"
      // covers the others.
      if (scenario_.long_faults)
        for (const wire::Kind kind : {wire::Kind::canvass, wire::Kind::canvassed})
          sent.frames[static_cast<std::size_t>(kind)] = 0;
      if (scenario_.quiet >= calm_after)  // else what the healing began is not over
        world_->checkers().traffic().check_idle(sent, world_->now() - since);
      world_->check_at_rest();
    }
    trace_final_state(world_->cluster());
    world_->checkers().check_end();
  }
  Report report;
  report.scenario = scenario_.name;
  report.seed = options_.seed;
  report.trace_hash = world_->trace().hash();
  measure(report);
  const auto& excuses = world_->checkers().verdicts().excuses();
  report.notes.insert(report.notes.end(), excuses.begin(), excuses.end());
  for (const Gate& gate : scenario_.gates) {
    const double value = report.figures.get(gate.figure);
    report.gates.push_back({gate, value, gate.holds(value)});
  }
  report.violations = world_->checkers().verdicts().kept();
  return report;
}

}  // namespace boato::sim
