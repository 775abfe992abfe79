// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/oracles/number_judge.hpp"

#include <algorithm>

namespace boato::sim {

void NumberJudge::place(Time now, Topic& topic, const Place& place, const Event& event) {
  const auto say = [&](const std::string& what) { verdicts_.add(now, "unique", what); };
  const auto [known, fresh] = topic.events.emplace(place, event);
  if (!fresh && known->second != event)
    say("number " + std::to_string(place.number) + " is event " + std::to_string(event.seq) + " of stream " +
        std::to_string(event.stream) + ", and was event " + std::to_string(known->second.seq) +
        " of stream " + std::to_string(known->second.stream));
  const auto [number, first] = topic.numbers.emplace(std::pair{place.generation, event}, place.number);
  if (!first && number->second != place.number)
    say("event " + std::to_string(event.seq) + " of stream " + std::to_string(event.stream) + " has number " +
        std::to_string(place.number) + ", and had " + std::to_string(number->second));
}

void NumberJudge::delivered(Time now, std::uint32_t session, std::uint32_t topic, const Place& at,
                            const Event& event) {
  Topic& t = topics_[topic];
  if (t.refounded) return;
  if (at.number == 0) return verdicts_.add(now, "total", "an event without a sequence number was delivered");
  place(now, t, at, event);
  Session& s = sessions_[session];
  s.topic = topic;
  if (at <= s.last)
    verdicts_.add(now, "total",
                  "number " + std::to_string(at.number) + " came after " + std::to_string(s.last.number));
  if (s.last.number > 0 && at.generation == s.last.generation && at.number > s.last.number + 1)
    s.left_out.push_back({{at.generation, s.last.number + 1}, at.number - s.last.number - 1});
  s.last = std::max(s.last, at);
}

void NumberJudge::gap(Time now, std::uint32_t session, std::uint64_t first, std::uint64_t last) {
  sessions_[session].gaps.emplace_back(first, last);
  pass(now, sessions_[session], first, last);
}

void NumberJudge::enter_generation(std::uint32_t session, std::uint64_t generation) {
  Session& s = sessions_[session];
  if (generation <= s.last.generation) return;
  s.last = {generation, 0};
  s.gaps.clear();
}

bool NumberJudge::was_reported(std::uint32_t session, std::uint32_t topic, const Event& event) const {
  const auto s = sessions_.find(session);
  const auto t = topics_.find(topic);
  if (s == sessions_.end() || t == topics_.end() || t->second.events.empty()) return false;
  const auto number = t->second.numbers.find({t->second.events.rbegin()->first.generation, event});
  return number != t->second.numbers.end() && std::ranges::any_of(s->second.gaps, [&](const auto& gap) {
           return gap.first <= number->second && number->second <= gap.second;
         });
}

void NumberJudge::pass(Time now, Session& s, std::uint64_t first, std::uint64_t last) {
  if (s.last.number > 0 && topics_[s.topic].refounded) return;  // delivered() has stopped following it
  if (s.last.number > 0 && first <= s.last.number)
    verdicts_.add(
        now, "total",
        "number " + std::to_string(first) + " was reported missing after " + std::to_string(s.last.number));
  if (s.last.number > 0 && first > s.last.number + 1)
    s.left_out.push_back({{s.last.generation, s.last.number + 1}, first - s.last.number - 1});
  if (s.last.number > 0) s.last.number = std::max(s.last.number, last);
}

void NumberJudge::filtered(Time now, std::uint32_t session, std::uint64_t first, std::uint64_t last) {
  Session& s = sessions_[session];
  if (s.last.number > 0) s.left_out.push_back({{s.last.generation, first}, last - first + 1});
  pass(now, s, first, last);
}

void NumberJudge::receipt(Time now, std::uint32_t topic, const Place& at, const Event& event) {
  Topic& t = topics_[topic];
  if (t.refounded) return;
  place(now, t, at, event);
  t.receipts.emplace_back(at, event);
  ++receipts_;
}

void NumberJudge::judge(Time now, const Known& known) {
  for (const auto& [session, s] : sessions_) {
    const Topic& t = topics_[s.topic];
    if (t.refounded) continue;
    for (const auto& [from, count] : s.left_out)
      for (std::uint64_t n = 0; n < count; ++n) {
        const auto event = t.events.find({from.generation, from.number + n});
        if (event == t.events.end() || !known.owed(session, event->second) ||
            known.got(session, event->second))
          continue;
        verdicts_.add(now, "dense",
                      "number " + std::to_string(from.number + n) + ", " + known.name(event->second) +
                          ", was skipped without a gap report");
        break;
      }
  }
  for (const auto& [topic, t] : topics_) {
    if (t.refounded || t.events.empty()) continue;
    const std::uint64_t newest = t.events.rbegin()->first.generation;
    for (const auto& [at, event] : t.receipts)
      if (at.generation == newest && known.lost(event)) {
        verdicts_.add(now, "ordered",
                      known.name(event) + " was acknowledged with number " + std::to_string(at.number) +
                          ", and is lost");
        break;
      }
  }
}

}  // namespace boato::sim
