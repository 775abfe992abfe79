// SPDX-License-Identifier: Apache-2.0
#include "node/health/monitor.hpp"

#include "node/health/rules.hpp"
#include "node/host/api/devices.hpp"
#include "node/host/topology/mapping.hpp"
#include "node/util/start_threads.hpp"

#include <algorithm>

namespace boato::health {
namespace {

using namespace std::chrono_literals;

constexpr Duration answer_within = 2s;
constexpr Duration confirmed_after = 1s;  // also the shortest time over which a rate is measured
constexpr Duration forgotten_after = 5min, dials_repeated_after = 2min;
// A survey costs in proportion to the peers and to the topics that they report.
constexpr Duration interval_least = 1s, interval_per_peer = 20ms, interval_per_topic = 200us;

Duration affordable_interval(const Overlay& overlay) {
  std::size_t topics = overlay.topics.size();
  for (const auto& [id, peer] : overlay.peers) topics += peer.report ? peer.report->topics.size() : 0;
  return interval_least + interval_per_peer * overlay.peers.size() + interval_per_topic * topics;
}

std::string identity_of(const Problem& problem) {
  const Subject& subject = problem.subjects.front();
  if (subject.type == "device") return std::string{problem.kind}.append("\ndevice");
  return std::string{problem.kind}.append("\n").append(subject.type).append("\n").append(subject.key);
}

// The timeline has its own entries for nodes that are down. The end of a silence would read like a recovery.
// A problem lists only some of its devices.
std::vector<NotedProblem> noted(const std::vector<Problem>& problems) {
  std::vector<NotedProblem> list;
  for (const Problem& problem : problems)
    if (problem.kind != "node_down" && problem.kind != "site_down" && problem.kind != "node_silent")
      for (const Subject& subject : problem.subjects)
        if (subject.type != "device")
          list.push_back({problem_key(problem.kind, subject.key), subject.name, std::string{problem.title},
                          problem.cause});
  return list;
}

// A guest or a leaf whose neighbours run an older release has no list to check.
DeviceKeys collect_device_keys(const Peer& peer) {
  DeviceKeys keys;
  auto old = devices_with_key(peer, DeviceInfo::KeyState::old, answer_within);
  auto refused = old ? devices_with_key(peer, DeviceInfo::KeyState::refused, answer_within) : old.error();
  if (refused) return {std::move(*old), std::move(*refused)};
  if (refused.error().code == Errc::timeout) keys.failure = "the list has not arrived from a neighbour yet";
  return keys;
}

std::map<PeerId, std::string> names_of_expiring(const Peer& peer, const Answers& answers) {
  constexpr std::size_t named_max = 1000;
  std::vector<PeerId> ids;
  for (const AccessRule& rule : answers.access.rules)
    if (rule.kind == AccessRule::Kind::grant && rule.grant.expires > answers.at &&
        rule.grant.expires - answers.at <= expiry_warned_of && ids.size() < named_max)
      ids.push_back(rule.peer);
  return device_names(peer, ids);
}

}  // namespace

Monitor::~Monitor() {
  {
    const std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  stopped_.notify_all();
  if (background_.valid()) background_.wait();
}

std::shared_ptr<const Snapshot> Monitor::published() {
  const std::lock_guard lock{mutex_};
  return snapshot_;
}

std::shared_ptr<const Snapshot> Monitor::survey_now() {
  const Clock::time_point asked = Clock::now();
  const std::lock_guard lock{surveying_};
  const auto last = published();
  return last && last->taken >= asked ? last : refresh(false);
}

std::shared_ptr<const Snapshot> Monitor::recent() {
  const std::lock_guard lock{surveying_};
  const auto last = published();
  return last && last->has_rates && Clock::now() - last->taken < last->interval ? last : refresh(true);
}

std::shared_ptr<const Snapshot> Monitor::latest(int slowdown, Duration grace) {
  const std::lock_guard lock{mutex_};
  const auto overdue =
      snapshot_ ? Clock::now() - snapshot_->taken - slowdown * snapshot_->interval : Clock::duration::max();
  const bool is_running = background_.valid() && background_.wait_for(0s) != std::future_status::ready;
  // If no thread can start, the snapshot grows stale, and the next call tries again.
  if (overdue >= 0s && !is_running)
    static_cast<void>(start_threads([this] {
      background_ = std::async(std::launch::async, [this] { static_cast<void>(survey_now()); });
    }));
  return overdue < grace ? snapshot_ : nullptr;
}

std::shared_ptr<const Snapshot> Monitor::refresh(bool needs_rates) {
  bool has_doubts = false;
  Snapshot snapshot = assess(collect(), has_doubts);
  if (has_doubts || (needs_rates && !snapshot.has_rates)) {
    std::unique_lock lock{mutex_};
    const bool stops = stopped_.wait_for(lock, confirmed_after, [this] { return stopping_; });
    lock.unlock();
    if (!stops) snapshot = assess(collect(), has_doubts);
  }
  note_problems(peer_, noted(snapshot.problems));
  const std::lock_guard lock{mutex_};
  return snapshot_ = std::make_shared<const Snapshot>(std::move(snapshot));
}

Answers Monitor::collect() {
  Answers answers{.self = peer_.id()};
  answers.roll = call_roll(peer_, answer_within);
  auto questions = answers.roll.to_all({.summary = true, .links = true});
  if (wants_history_)
    for (auto& [id, question] : questions) question.history_after = history_.reported_upto(id);
  answers.at = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  answers.reports = collect_reports(peer_, questions, answer_within);
  std::vector<PeerId> silent;
  for (const NodeInfo& node : answers.roll.nodes)
    if (node.state == NodeInfo::State::up && !questions.contains(node.id)) silent.push_back(node.id);
  probe_silent_nodes(peer_, silent);
  answers.map = assemble_map(answers.roll, answers.reports);
  add_weak_points(peer_, answer_within, dials_repeated_after, answers.map);
  answers.topics = peer_.topics();
  answers.queues = peer_.queues();
  answers.access = access_state(peer_);
  answers.device_keys = collect_device_keys(peer_);
  answers.device_names = names_of_expiring(peer_, answers);
  return answers;
}

Snapshot Monitor::assess(Answers answers, bool& has_doubts) {
  const Clock::time_point now = Clock::now();
  if (now - newest_.at > forgotten_after) {
    newest_ = older_ = {};
    first_seen_.clear();
  }
  if (now - newest_.at >= confirmed_after) older_ = newest_;
  history_.add(answers);
  const auto overlay = std::make_shared<const Overlay>(assemble(std::move(answers), older_.overlay.get()));
  if (now - newest_.at >= confirmed_after) newest_ = {overlay, now};

  const auto seen_before = std::exchange(first_seen_, {});
  std::vector<Problem> lasting;
  has_doubts = false;
  for (Problem& problem : find_problems(*overlay)) {
    const std::string identity = identity_of(problem);
    const auto before = seen_before.find(identity);
    const auto& [wall, steady] = first_seen_[identity] =
        before == seen_before.end() ? std::pair{overlay->at, now} : before->second;
    if (!problem.since) problem.since = wall;
    if (problem.may_be_brief && now - steady < confirmed_after)
      has_doubts = true;
    else
      lasting.push_back(std::move(problem));
  }
  return {overlay, merge_alike(std::move(lasting)), history_.samples(),
          now,     affordable_interval(*overlay),   older_.overlay != nullptr};
}

}  // namespace boato::health
