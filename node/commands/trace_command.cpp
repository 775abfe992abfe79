// SPDX-License-Identifier: Apache-2.0
// trace: what became of one event at each peer of its topic.
#include "node/cli/ask.hpp"
#include "node/commands/commands.hpp"
#include "node/util/text.hpp"

#include <algorithm>
#include <map>

namespace boato {
namespace {

constexpr Duration survey_within = std::chrono::seconds{2}, trace_answer_within = std::chrono::seconds{10};

// "delivered", "held back, for ...", "for others"
std::string what_became(const Json& peer) {
  const std::string fate = peer.value("fate", "");
  if (fate == "away") return "not received";
  if (fate == "waits") return "held back, waiting for " + awaited_words(peer.value("waits", Json::object()));
  if (fate == "delivered") return "delivered";
  if (fate == "others") return "received, but addressed to other peers";
  if (fate == "passed") return "not missing: addressed to other peers, or processed long ago";
  return "has no subscriber now";
}

// It holds the event, keeps it on disk, or says that it had it.
bool knows(const Json& peer) {
  const std::string fate = peer.value("fate", ""), way = peer.value("way", "");
  return (fate != "away" && fate != "none") || way == "own" || way == "tree" || way == "repair" ||
         peer.value("keeps", false);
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

}  // namespace

Exit run_trace(const Arguments& arguments, const Config& config, Report& report) {
  const TraceArguments& trace = arguments.trace;
  const Json request{
      {"do", "trace"}, {"topic", trace.topic}, {"event", trace.event}, {"within_us", survey_within.count()}};
  const Asked asked = ask_once(
      arguments, config, report, request, survey_within + trace_answer_within,
      [](const auto& items) { return items ? !items->empty() : items.error().code != Errc::no_such; });
  if (asked.failed) return *asked.failed;
  if (std::ranges::none_of(asked.items, knows))
    return report.error(Exit::no_such, Errc::no_such,
                        "no peer knows this event: it belongs to another topic, or it is no longer cached");
  if (report.json()) {
    for (const Json& peer : asked.items) report.out.line(to_line(peer));
  } else {
    std::map<std::string, std::string> names;
    for (const Json& peer : asked.items) names[peer.value("id", "")] = printable(peer.value("name", ""));
    std::vector<std::vector<std::string>> rows{{"PEER", "SOURCE", "STORED", "STATE"}};
    for (const Json& peer : asked.items)
      rows.push_back({names[peer.value("id", "")], how_it_came(peer, names),
                      peer.contains("keeps") ? (peer.value("keeps", false) ? "yes" : "no") : "",
                      what_became(peer)});
    std::sort(rows.begin() + 1, rows.end());
    report.out.write(table(rows));
  }
  report.out.flush();
  return Exit::done;
}

}  // namespace boato
