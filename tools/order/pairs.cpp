// SPDX-License-Identifier: Apache-2.0
#include "tools/order/pairs.hpp"

#include <map>
#include <set>

namespace boato {
namespace {

// For each stream, the last event that happened before this one. 0: none did.
std::vector<std::uint64_t> past_of(const History& history, const EventAt& event) {
  std::vector<std::uint64_t> upto(history.streams().size());
  std::vector<EventAt> open{{event.first, event.second - 1}};
  history.add_causes(event.first, event.second, event.second, open);
  while (!open.empty()) {
    const auto [stream, seq] = open.back();
    open.pop_back();
    if (seq <= upto[stream]) continue;
    history.add_causes(stream, upto[stream] + 1, seq, open);
    upto[stream] = seq;
  }
  return upto;
}

struct Received {
  std::string name;
  std::vector<std::uint64_t> past;
  std::map<std::size_t, std::size_t> places;  // by log
};

void name_events(const History& history, std::map<EventAt, Received>& events) {
  std::set<std::string> labels;
  for (const auto& [event, received] : events) labels.insert(history.label(event));
  const bool distinct = labels.size() == events.size() && !labels.contains("");
  for (auto& [event, received] : events) {
    const History::Stream& stream = history.streams()[event.first];
    received.name = distinct ? history.label(event)
                             : stream.publisher + ':' + std::to_string(stream.incarnation) + ':' +
                                   std::to_string(event.second);
  }
}

std::optional<EventPair> classify(const EventAt& a, const Received& first, const EventAt& b,
                                  const Received& second) {
  bool forward = false, backward = false;
  for (const auto& [log, place] : first.places)
    if (const auto other = second.places.find(log); other != second.places.end())
      (place < other->second ? forward : backward) = true;
  if (!forward && !backward) return std::nullopt;
  EventPair pair{first.name, second.name, {}, {}, forward != backward};
  if (a.first == b.first) pair.fifo = !backward;
  if (a.second <= second.past[a.first])
    pair.causal = !backward;
  else if (b.second <= first.past[b.first])
    pair.causal = !forward;
  return pair;
}

}  // namespace

Result<std::vector<EventPair>> classify_pairs(const History& history) {
  std::map<EventAt, Received> events;
  for (std::size_t log = 0; log < history.logs().size(); ++log) {
    std::size_t place = 0;
    for (const LogEntry& entry : history.logs()[log].entries) {
      if (!entry.gap) events[{entry.stream, entry.first}].places.emplace(log, place++);
      if (events.size() > pair_events_max)
        return Error{Errc::too_large, "--pairs takes at most " + std::to_string(pair_events_max) +
                                          " different events: shorten the logs, or omit --pairs"};
    }
  }
  name_events(history, events);
  for (auto& [event, received] : events) received.past = past_of(history, event);
  std::vector<EventPair> pairs;
  for (auto a = events.begin(); a != events.end(); ++a)
    for (auto b = std::next(a); b != events.end(); ++b) {
      if (history.streams()[a->first.first].topic != history.streams()[b->first.first].topic) continue;
      if (auto pair = classify(a->first, a->second, b->first, b->second)) pairs.push_back(std::move(*pair));
    }
  return pairs;
}

std::string in_words(const EventPair& pair) {
  if (!pair.total) return "no order";  // FIFO or causal order would make all logs agree
  std::string words = pair.fifo.value_or(false) ? "FIFO, total" : "total";
  if (!pair.fifo.value_or(true)) words += ", not FIFO";
  if (pair.causal) words += *pair.causal ? ", causal" : ", not causal";
  return words;
}

}  // namespace boato
