// SPDX-License-Identifier: Apache-2.0
// trace: what became of one event at each peer of its topic, and at each subscription.
#include "node/cli/ask.hpp"
#include "node/commands/commands.hpp"
#include "node/util/text.hpp"
#include "node/util/verdict_words.hpp"

#include <algorithm>
#include <map>

namespace boato {
namespace {

constexpr Duration survey_within = std::chrono::seconds{2}, trace_answer_within = std::chrono::seconds{60};

// It holds the event, keeps it on disk, or says that it had it.
bool knows(const Json& peer) {
  const std::string fate = peer.value("fate", ""), way = peer.value("way", "");
  return (fate != "away" && fate != "none") || way == "own" || way == "tree" || way == "repair" ||
         peer.value("keeps", false) || peer.value("verdict", "") == "consumed";
}

// "from a, after 2 links"
std::string how_it_came(const Json& peer, const std::map<std::string, std::string>& names) {
  const std::string way = peer.value("way", ""), from = peer.value("from", "");
  if (way == "own") return "published it";
  if (way != "tree" && way != "repair") return "";
  const auto known = names.find(from);
  const std::string whom = from.empty() ? "a disconnected peer" : known != names.end() ? known->second : from;
  const int links = peer.value("hops", 0);
  if (way == "repair") return "fetched it from " + whom;
  return "from " + whom + (links > 1 ? ", after " + std::to_string(links) + " hops" : "");
}

// A peer has one row for each verdict. A node of release 0.4.0 gives none, so its `fate` is shown.
std::string trace_text(const std::vector<Json>& peers) {
  std::map<std::string, std::string> names;
  for (const Json& peer : peers) names[peer.value("id", "")] = printable(peer.value("name", ""));
  TableRows rows{{"PEER", "SOURCE", "STORED", "SUBSCRIPTION", "STATE"}};
  VerdictTally tally;
  for (const Json& peer : peers) {
    const auto add_row = [&](const std::string& subscription, const std::string& state) {
      const char* stored = peer.value("keeps", false) ? "yes" : "no";
      rows.push_back({names[peer.value("id", "")], how_it_came(peer, names),
                      peer.contains("keeps") ? stored : "", printable(subscription), printable(state)});
    };
    const Json verdicts = peer.value("subscriptions", Json::array());
    for (const Json& each : verdicts) {
      const std::uint64_t count = each.value("count", std::uint64_t{1});
      tally.add(each.value("verdict", ""), count);
      add_row(counted_subscription(each.value("subscription", ""), count),
              verdict_words(each.value("verdict", ""), each.value("detail", "")));
    }
    if (!verdicts.empty()) continue;
    if (!peer.value("answered", true)) {
      tally.add_silent(peer.value("name", ""));
    } else if (peer.contains("subscriptions") || peer.value("fate", "") == "none") {
      add_row("", "has no subscriber now");
    } else {
      tally.add("unknown", 1);
      add_row("", verdict_words("unknown",
                                "this node runs an older release, and reports " + peer.value("fate", "")));
    }
  }
  std::sort(rows.begin() + 1, rows.end());
  return table(rows) + printable(tally.text()) + '\n';
}

}  // namespace

Exit run_trace(const Arguments& arguments, const Config& config, Report& report) {
  const TraceArguments& trace = arguments.trace;
  const Json request{
      {"do", "trace"}, {"topic", trace.topic}, {"event", trace.event}, {"within_us", survey_within.count()}};
  const Asked asked = ask_once(
      arguments, config, report, request, survey_within + trace_answer_within,
      [](const auto& items) { return items ? !items->empty() : items.error().code != Errc::no_such; });
  if (asked.failed) return *asked.failed;
  // Its publisher may be cut off.
  if (std::ranges::none_of(asked.items, [&](const Json& peer) {
        return knows(peer) ||
               (!peer.value("answered", true) && trace.event.starts_with(peer.value("id", "")));
      }))
    return report.error(Exit::no_such, Errc::no_such,
                        "no peer knows this event: it belongs to another topic, or it is no longer cached");
  if (report.json()) {
    for (const Json& peer : asked.items) report.out.line(to_line(peer));
  } else {
    report.out.write(trace_text(asked.items));
  }
  report.out.flush();
  return Exit::done;
}

}  // namespace boato
