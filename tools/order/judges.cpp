// SPDX-License-Identifier: Apache-2.0
#include "tools/order/judges.hpp"

#include <algorithm>
#include <map>

namespace boato {
namespace {

std::string at(const OrderLog& log, std::size_t line) { return log.name + ":" + std::to_string(line); }

// What one subscriber's events have come after, and through which line of its log.
class Past {
 public:
  Past(const History& history) : history_{history}, upto_(history.streams().size()) {}

  // The line whose event came although this one happened before it; 0: none did.
  [[nodiscard]] std::size_t after(const EventAt& event) const {
    const Upto& upto = upto_[event.first];
    return event.second <= upto.seq ? upto.line : 0;
  }
  // Whatever happened before the event counts from here on.
  void saw(const EventAt& event, std::size_t line) {
    open_.push_back({event.first, event.second - 1});  // those before it in its stream
    history_.add_causes(event.first, event.second, event.second, open_);
    while (!open_.empty()) {
      const EventAt before = open_.back();
      open_.pop_back();
      Upto& upto = upto_[before.first];
      if (before.second <= upto.seq) continue;
      history_.add_causes(before.first, upto.seq + 1, before.second, open_);
      upto = {before.second, line};
    }
  }

 private:
  struct Upto {
    std::uint64_t seq = 0;
    std::size_t line = 0;
  };
  const History& history_;
  std::vector<Upto> upto_;
  std::vector<EventAt> open_;
};

}  // namespace

Violation judge_fifo(const History& history) {
  for (const OrderLog& log : history.logs()) {
    std::vector<LogEntry> last(history.streams().size());
    for (const LogEntry& entry : log.entries) {
      if (entry.gap) continue;
      LogEntry& before = last[entry.stream];
      if (entry.first <= before.last)
        return at(log, entry.line) + ": " + history.name({entry.stream, entry.first}) +
               " comes after event " + std::to_string(before.last) + " in line " +
               std::to_string(before.line);
      before = entry;
    }
  }
  return std::nullopt;
}

Violation judge_causal(const History& history) {
  for (const OrderLog& log : history.logs()) {
    Past past{history};
    for (const LogEntry& entry : log.entries) {
      if (entry.gap) continue;
      const EventAt event{entry.stream, entry.first};
      if (const std::size_t line = past.after(event); line > 0)
        return at(log, entry.line) + ": " + history.name(event) + " comes after line " +
               std::to_string(line) + ", but causally precedes it";
      past.saw(event, entry.line);
    }
  }
  return std::nullopt;
}

Violation judge_total(const History& history) {
  const std::vector<OrderLog>& logs = history.logs();
  std::map<std::pair<std::string, std::uint64_t>, EventAt> numbered;
  for (const OrderLog& log : logs) {
    std::map<std::string, std::uint64_t> last;
    for (const LogEntry& entry : log.entries) {
      if (entry.number == 0) continue;
      const EventAt event{entry.stream, entry.first};
      const std::string& topic = history.streams()[entry.stream].topic;
      const auto known = numbered.emplace(std::pair{topic, entry.number}, event).first;
      if (known->second != event)
        return at(log, entry.line) + ": number " + std::to_string(entry.number) + " is " +
               history.name(event) + ", elsewhere " + history.name(known->second);
      if (entry.number <= std::exchange(last[topic], entry.number))
        return at(log, entry.line) + ": number " + std::to_string(entry.number) + " comes after a higher one";
    }
  }
  for (std::size_t a = 0; a < logs.size(); ++a) {
    std::map<EventAt, std::size_t> lines;
    for (const LogEntry& entry : logs[a].entries)
      if (!entry.gap) lines.emplace(EventAt{entry.stream, entry.first}, entry.line);
    for (std::size_t b = a + 1; b < logs.size(); ++b) {
      std::map<std::string, std::pair<std::size_t, EventAt>>
          latest;  // by topic: the farthest of a, so far in b
      for (const LogEntry& entry : logs[b].entries) {
        const EventAt event{entry.stream, entry.first};
        const auto line = lines.find(event);
        if (entry.gap || line == lines.end()) continue;
        auto& before = latest[history.streams()[entry.stream].topic];
        if (line->second < before.first)
          return at(logs[b], entry.line) + ": " + history.name(event) + " comes after " +
                 history.name(before.second) + ", but before it in " + logs[a].name;
        before = {line->second, event};
      }
    }
  }
  return std::nullopt;
}

// Who reads some topics of a domain is owed those alone: the ones that its log has events of.
Violation judge_agreement(const History& history) {
  std::vector<std::map<std::uint64_t, std::uint32_t>> known(history.streams().size());  // number -> topic
  for (const OrderLog& log : history.logs())
    for (const LogEntry& entry : log.entries)
      if (!entry.gap) known[entry.stream].emplace(entry.first, entry.topic);
  for (const OrderLog& log : history.logs()) {
    std::vector<bool> reads(history.topics());
    for (const LogEntry& entry : log.entries)
      if (!entry.gap) reads[entry.topic] = true;
    std::vector<std::vector<std::pair<std::uint64_t, std::uint64_t>>> told(history.streams().size());
    for (const LogEntry& entry : log.entries) told[entry.stream].emplace_back(entry.first, entry.last);
    for (std::uint32_t stream = 0; stream < told.size(); ++stream) {
      auto& runs = told[stream];
      std::ranges::sort(runs);
      for (std::size_t i = 1; i < runs.size(); ++i) {
        auto missing = known[stream].upper_bound(runs[i - 1].second);
        while (missing != known[stream].end() && missing->first < runs[i].first && !reads[missing->second])
          ++missing;
        if (missing != known[stream].end() && missing->first < runs[i].first)
          return log.name + " never received " + history.name({stream, missing->first}) +
                 ", which other subscribers received, and reported no gap (record a filtered subscription "
                 "with --show-filtered)";
        runs[i].second = std::max(runs[i].second, runs[i - 1].second);
      }
    }
  }
  return std::nullopt;
}

}  // namespace boato
