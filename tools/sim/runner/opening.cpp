// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/runner/opening.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

constexpr Duration introduce_after = std::chrono::seconds{5};  // the last one has found neighbours

// Without what only counts afterwards.
std::string opening_of(Scenario s) {
  s.about.clear();
  s.duration = s.quiet = s.idle_from = s.idle_until = {};
  s.calm = s.trouble = {};
  s.watch_deaths = s.judge_rest = s.baselines = false;
  s.actions.clear();
  s.gates.clear();
  for (TopicPlan& t : s.topics) {
    t.publishers = {};
    t.from = t.until = {};
    t.rate = 0;
    t.payload = t.values = t.batch = 0;
  }
  return to_text(s);
}

}  // namespace

Duration introduced_at(const Scenario& s) { return s.joining + introduce_after; }

Duration opening_ends(const Scenario& s) {
  Duration first = s.idle_until > s.idle_from ? s.idle_from : s.duration;
  for (const Action& action : s.actions) first = std::min(first, action.at);
  for (const TopicPlan& topic : s.topics)
    if (topic.publishers.of(s.peers) > 0) first = std::min(first, topic.from);
  first = std::chrono::floor<std::chrono::seconds>(first);
  return s.introduced && first > introduced_at(s) ? first : Duration{0};
}

bool open_alike(const Scenario& a, const Scenario& b) {
  return std::min(opening_ends(a), opening_ends(b)) > Duration{0} && opening_of(a) == opening_of(b);
}

}  // namespace boato::sim
