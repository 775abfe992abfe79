// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/healing_watch.hpp"

#include "overlay/membership/directory.hpp"

#include <algorithm>
#include <cmath>

namespace boato {
namespace {

constexpr Duration healing_sampled_every = std::chrono::seconds{1},
                   healing_logged_every = std::chrono::seconds{30};

}  // namespace

void HealingWatch::tick(Time now) {
  if (now - sampled_at_ < healing_sampled_every) return;
  const double seconds = std::chrono::duration<double>{now - std::exchange(sampled_at_, now)}.count();
  signs_ = core_.signs(signs_);
  std::erase_if(watched_, [&](const auto& entry) {
    if (signs_.healing.contains(entry.first)) return false;
    if (entry.second.was_logged)
      log_.write("replica.caught_up",
                 {.topic = entry.second.replica.topic, .reason = "no reachable replica has more"});
    return true;
  });
  for (const auto& [tag, state] : signs_.healing) {
    const TopicRecord* record = core_.directory().find(tag);
    if (!record) continue;
    const auto [at, is_new] = watched_.try_emplace(tag);
    Watched& watched = at->second;
    const auto left = static_cast<double>(state.missing + state.damaged);
    const double gain =
        (static_cast<double>(watched.replica.missing + watched.replica.damaged) - left) / seconds;
    const bool had_estimate = watched.replica.remaining.has_value();
    if (!is_new) watched.gain_per_s = had_estimate ? (3 * watched.gain_per_s + gain) / 4 : gain;
    watched.replica = {record->name, std::string{state.name()}, state.missing, state.damaged,
                       state.destroyed};
    if (left > 0 && watched.gain_per_s >= 0.1)
      watched.replica.remaining =
          std::chrono::seconds{std::llround(std::ceil(std::min(left / watched.gain_per_s, 1e9)))};
    // The first estimate is worth a line, and damage without a repair only one.
    const bool is_due = left > 0 && (now >= watched.log_at || (!had_estimate && watched.replica.remaining));
    if (is_new || (watched.was_logged && !is_due)) continue;
    watched.was_logged = true;
    watched.log_at = now + healing_logged_every;
    log_.write(left > 0 ? "replica.catching_up" : "replica.damaged",
               {.level = state.destroyed > 0 ? "error" : "info",
                .topic = record->name,
                .reason = to_text(watched.replica)});
  }
}

std::vector<HealingReplica> HealingWatch::replicas() const {
  std::vector<HealingReplica> all;
  all.reserve(watched_.size());
  for (const auto& [tag, watched] : watched_) all.push_back(watched.replica);
  return all;
}

std::optional<Duration> HealingWatch::remaining(TopicTag topic) const {
  const auto at = watched_.find(topic);
  return at == watched_.end() ? std::nullopt : at->second.replica.remaining;
}

}  // namespace boato
