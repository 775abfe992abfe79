// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/forecast.hpp"

#include "node/util/join_texts.hpp"
#include "node/util/json.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <cmath>
#include <span>

namespace boato::sim {
namespace {

constexpr std::size_t rows_of_a_kind_max = 3, assumption_rows_max = 8;

// Only the first row has the label.
template <class Item, class ToText>
std::string rows_of(std::string_view label, const std::vector<Item>& items, ToText text_of,
                    std::size_t most = rows_of_a_kind_max) {
  const std::size_t shown = items.size() > most ? most - 1 : items.size();
  std::string rows;
  for (const Item& item : std::span{items}.first(shown))
    rows += summary_row(rows.empty() ? label : "", text_of(item));
  if (shown < items.size())
    rows += summary_row("", "and " + std::to_string(items.size() - shown) + " more, which --json lists");
  return rows;
}

std::string overlay_text(const Forecast& f) {
  std::string text = counted(f.nodes, "node");
  if (f.leaves > 0) text += " and " + counted(f.leaves, "leaf", "leaves");
  if (f.sites > 0) text += " at " + counted(f.sites, "site");
  text += ", " + counted(f.topics, "topic");
  if (f.scale > 1) text += " (each peer " + std::to_string(f.scale) + " times)";
  return text + "; " + boato::to_text(f.measured) + " of load";
}

std::string shortfall_text(const Forecast::Shortfall& shortfall) {
  return shortfall.topic + " at " + first_names(shortfall.subscribers) + " (" +
         (shortfall.delivered == 0 ? "nothing arrives"
                                   : percentage(shortfall.delivered, shortfall.expected) + " arrive") +
         ")";
}

std::string quorum_text(const Forecast::LostQuorum& quorum) {
  return quorum.topic + " has " + std::to_string(quorum.reachable) + " of its " +
         counted(quorum.replicas, "replica") +
         (quorum.is_elsewhere ? "; the nodes that are cut off keep its quorum" : "");
}

std::string recovery_row_text(const Forecast::Loss& loss) {
  if (loss.expected == 0) return "no event is published for the remaining subscribers";
  if (loss.delivered == 0) return "delivery does not resume within " + boato::to_text(loss.observed);
  const std::string subject = loss.stalled.empty() ? "delivery" : "the remaining delivery";
  const std::string figures = "; in all, " + percentage(loss.delivered, loss.expected) +
                              " arrive, the slowest after " + rounded_time(loss.latency_max);
  if (!loss.recovery) return subject + " is still delayed after " + boato::to_text(loss.observed) + figures;
  if (*loss.recovery == Duration{0}) return subject + " is not interrupted" + figures;
  return subject + " is normal again after " + rounded_time(*loss.recovery) + figures;
}

double in_ms(Duration time) { return static_cast<double>(time.count()) / 1000; }

Json shortfalls_json(const std::vector<Forecast::Shortfall>& shortfalls) {
  Json list = Json::array();
  for (const Forecast::Shortfall& shortfall : shortfalls)
    list.push_back({{"topic", shortfall.topic},
                    {"subscribers", shortfall.subscribers},
                    {"expected", shortfall.expected},
                    {"delivered", shortfall.delivered}});
  return list;
}

Json loss_json(const Forecast::Loss& loss) {
  return {{"names", loss.names},
          {"peers", loss.peers},
          {"observed_ms", in_ms(loss.observed)},
          {"expected", loss.expected},
          {"delivered", loss.delivered},
          {"latency_max_ms", in_ms(loss.latency_max)},
          {"recovery_ms", loss.recovery && loss.delivered > 0 ? Json(in_ms(*loss.recovery)) : Json{}},
          {"stalled", shortfalls_json(loss.stalled)}};
}

}  // namespace

std::string to_text(const Forecast& f) {
  std::string text = summary_row("overlay", overlay_text(f)) + summary_rows(f.summary);
  text += rows_of("missing", f.behind, shortfall_text);
  if (f.loss)
    text += summary_row("loss", join_texts(f.loss->names, ", ") + ": " +
                                    counted(f.loss->peers.size(), "peer") + " without power");
  if (f.loss || !f.cut_off.empty())
    text += summary_row("cut off", f.cut_off.empty() ? "nobody" : first_names(f.cut_off));
  if (f.loss && f.lost_quorums.empty()) text += summary_row("no quorum", "no topic");
  text += rows_of("no quorum", f.lost_quorums, quorum_text);
  if (f.loss)
    text += rows_of("still missing", f.loss->stalled, shortfall_text) +
            summary_row("recovery", recovery_row_text(*f.loss));
  return text + rows_of("assumed", f.assumptions, std::identity{}, assumption_rows_max);
}

std::string to_json(const Forecast& f) {
  const Summary& s = f.summary;
  Json links = Json::array(), nodes = Json::array(), quorums = Json::array();
  for (const Summary::Link& link : s.busiest_links)
    links.push_back({{"from", link.from}, {"to", link.to}, {"bytes_per_s", std::llround(link.bytes_per_s)}});
  for (const Summary::Node& node : s.busiest_nodes)
    nodes.push_back({{"name", node.name},
                     {"sent_bytes_per_s", std::llround(node.sent_bytes_per_s)},
                     {"received_bytes_per_s", std::llround(node.received_bytes_per_s)}});
  for (const Forecast::LostQuorum& quorum : f.lost_quorums)
    quorums.push_back({{"topic", quorum.topic},
                       {"replicas", quorum.replicas},
                       {"reachable", quorum.reachable},
                       {"among_cut_off", quorum.is_elsewhere}});
  return to_line(
      {{"t", "forecast"},
       {"seed", f.seed},
       {"scale", f.scale},
       {"nodes", f.nodes},
       {"leaves", f.leaves},
       {"sites", f.sites},
       {"topics", f.topics},
       {"measured_ms", in_ms(f.measured)},
       {"load_share", f.load_share},
       {"events", s.events},
       {"expected", s.expected},
       {"delivered", s.delivered},
       {"missing", shortfalls_json(f.behind)},
       {"latency_ms",
        {{"p50", in_ms(s.latency_p50)}, {"p99", in_ms(s.latency_p99)}, {"max", in_ms(s.latency_max)}}},
       {"hops", {{"mean", s.hops_mean}, {"max", s.hops_max}}},
       {"bytes_per_s", std::llround(s.bytes_per_s)},
       {"busiest_links", links},
       {"busiest_nodes", nodes},
       {"loss", f.loss ? loss_json(*f.loss) : Json{}},
       {"cut_off", f.cut_off},
       {"no_quorum", quorums},
       {"assumptions", f.assumptions}});
}

}  // namespace boato::sim
