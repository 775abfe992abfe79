// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/campaign/gate_table.hpp"

#include "tools/sim/metrics/figures.hpp"

#include <algorithm>
#include <array>

namespace boato::sim {
namespace {

// Anchors: HyParView (DSN 2007) for crashes; iroh-gossip's own gates at 100 peers and gossipsub in the field
// for copies and crashed relays; a shared tree of degree 5 for hops and load (ideal); memberlist for idle
// traffic, sessions and deaths (its push-pull, SWIM's piggybacking, its suspicion alone; ideal); negentropy
// and range splitting for anti-entropy; "never": a known implementation does not come back from it.
constexpr std::array rows{
    GateRow{"M1", "reached in 10 s, 50 % die", "1", "crash-50", "reached_10s"},
    GateRow{"M1", "reached in 10 s, 80 % die", "1", "crash-80", "reached_10s"},
    GateRow{"M1", "reached in 10 s, 90 % die", "1", "crash-90", "reached_10s"},
    GateRow{"M1", "reached in 10 s, 95 % die", "0.90", "crash-95", "reached_10s"},
    GateRow{"M2", "lost in 60 s, one replica left", "none", "crash-95-disk", "lost"},
    GateRow{"M2", "lost for good, 95 %, no replica", "none", "crash-95", "lost"},
    GateRow{"M3", "redundancy, one source", "0.2", "quiet-1000", "redundancy"},
    GateRow{"M3", "redundancy, rotating sources", "1", "many-sources", "redundancy"},
    GateRow{"M3", "redundancy, all at once", "3", "all-at-once", "redundancy"},
    GateRow{"M4", "redundancy, first event", "6", "first-event", "redundancy_first"},
    GateRow{"M5", "redundancy, rosters differ", "none", "roster-divergence", "redundancy"},
    GateRow{"M5", "lost, rosters differ", "none", "roster-divergence", "lost"},
    GateRow{"M5", "added p99, rosters differ, ms", "none", "roster-divergence", "added_p99"},
    GateRow{"M6", "last hop, any source", "15", "many-sources", "last_hop"},
    GateRow{"M6", "last delivery / flooding, p99", "none", "many-sources", "last_over_flood"},
    GateRow{"M7", "sends p99 / mean, 10 sources", "34 %*", "sources-10", "sends_p99"},
    GateRow{"M7", "sends p99 / mean, 200 sources", "34 %*", "sources-200", "sends_p99"},
    GateRow{"M7", "copies by the publisher", "none", "sources-200", "publisher_copies"},
    GateRow{"M7", "copies by the publisher, > 8 KiB", "none", "large-events", "publisher_copies"},
    GateRow{"M8", "relay crash: added p99, ms", "1,000", "relay-crash", "orphans_added"},
    GateRow{"M8", "lost by relays that crash", "none", "relay-crash", "lost"},
    GateRow{"M9", "idle, no topic, B/s", "13,000", "idle-overlay", "idle_bytes"},
    GateRow{"M9", "idle, one topic, B/s", "13,000", "idle-topic", "idle_bytes"},
    GateRow{"M10", "control B per delivery, 1/s", "none", "rate-1", "notice_bytes"},
    GateRow{"M10", "control B per delivery, 100/s", "none", "rate-100", "notice_bytes"},
    GateRow{"M11", "roster B/s, sessions of 1 h", "5,300", "sessions-1h", "roster_bytes"},
    GateRow{"M11", "roster B per change, 1 h", "none", "sessions-1h", "roster_change_bytes"},
    GateRow{"M11", "roster B/s, sessions of 24 h", "222", "sessions-24h", "roster_bytes"},
    GateRow{"M11", "roster B per change, 24 h", "none", "sessions-24h", "roster_change_bytes"},
    GateRow{"M12", "storm: one component after, s", "none", "join-storm", "component_after"},
    GateRow{"M12", "storm: rosters full after, s", "none", "join-storm", "rosters_after"},
    GateRow{"M12", "storm: neighbours of a seed", "none", "join-storm", "seed_neighbours"},
    GateRow{"M12", "storm: islands and broken rules", "none", "join-storm", "violations"},
    GateRow{"M12", "storm without a topic: islands", "none", "join-overlay", "violations"},
    GateRow{"M13", "mean degree, deviation from 8", "0.276", "quiet-1000", "degree_off"},
    GateRow{"M13", "mean path / random regular", "1", "quiet-1000", "path_over_regular"},
    GateRow{"M13", "one-sided links, other errors", "none", "quiet-1000", "violations"},
    GateRow{"M14", "healthy declared gone in 1 h", "1", "pauses-1h", "gone_healthy"},
    GateRow{"M14", "slow peer gone, times per pause", "none", "pauses-1h", "gone_slow"},
    GateRow{"M14", "healthy declared gone in 450 s", "1", "pauses", "gone_healthy"},
    GateRow{"M14", "slow peer gone, in 450 s", "none", "pauses", "gone_slow"},
    GateRow{"M15", "power lost: suspected p50, s", "16", "single-crashes", "suspected_p50"},
    GateRow{"M15", "power lost: gone p99, s", "96", "single-crashes", "gone_p99"},
    GateRow{"M15", "reset: suspected p50, s", "16", "single-resets", "suspected_p50"},
    GateRow{"M15", "reset: gone p99, s", "96", "single-resets", "gone_p99"},
    GateRow{"M16", "partition: one component, s", "never", "partition-10min", "reunited"},
    GateRow{"M16", "partition: all events, s", "never", "partition-10min", "caught_up"},
    GateRow{"M16", "partition: lost", "none", "partition-10min", "lost"},
    GateRow{"M16", "partition: roster B per member", "none", "partition-10min", "reunion_roster_bytes"},
    GateRow{"M16", "on disk: all events, s", "never", "partition-disk", "caught_up"},
    GateRow{"M16", "on disk: lost", "none", "partition-disk", "lost"},
    GateRow{"M17", "members restarted: ready, s", "never", "restart-members", "rejoin_worst"},
    GateRow{"M17", "members restarted: ready, share", "never", "restart-members", "rejoined_part"},
    GateRow{"M17", "seeds restarted: ready, s", "never", "restart-seeds", "rejoin_worst"},
    GateRow{"M17", "seeds restarted: ready, share", "never", "restart-seeds", "rejoined_part"},
    GateRow{"M17", "replicas restarted: events, ms", "never", "restart-replicas", "latency_worst"},
    GateRow{"M17", "replicas restarted: ready, share", "never", "restart-replicas", "rejoined_part"},
    GateRow{"M18", "100 equal topics, B per session", "330", "equal-topics", "equal_session"},
    GateRow{"M19", "1 of 100 streams missing, B", "1,877", "missing-1-of-100", "catchup_session"},
    GateRow{"M19", "1 of 10,000 streams, cold, B", "1,877", "missing-1-of-10000", "catchup_session"},
    GateRow{"M19", "1,000 in a row missing, B each", "23", "missing-1000", "catchup_each"},
    GateRow{"M20", "catch-up of 10k in a long log, B", "690,000", "missing-in-log", "catchup_bytes"},
    GateRow{"M21", "extra copies per match, 0.1 %", "3.3", "select-0.1", "redundancy"},
    GateRow{"M21", "the same, 1 %", "2.1", "select-1", "redundancy"},
    GateRow{"M21", "the same, 10 %", "1.0", "select-10", "redundancy"},
    GateRow{"M21", "the same, 1 %, varying members", "2.1", "select-scattered", "redundancy"},
    GateRow{"M22", "missed, filters change 10/s", "some", "select-flicker", "lost"},
    GateRow{"M22", "missed, filters change 10/min", "some", "select-churn", "lost"},
    GateRow{"M23", "a lost last event: p99, ms", "none", "select-tail", "trouble_p99"},
    GateRow{"M24", "events/s against 10,000 filters", "none", "", "see boato-bench-interest"},
    GateRow{"M25", "filter change, B per member", "none", "refilter", "roster_change_bytes"},
    GateRow{"M26", "slow member: others' p99 ratio", "none", "slow-member", "trouble_ratio"},
    GateRow{"M26", "slow member: lost", "all", "slow-member", "lost"},
    GateRow{"M26", "1 MB/s overload: lost", "all", "overload", "lost"},
    GateRow{"M27", "memory per member, B", "some 100", "", "see boato-bench-memory"},
    GateRow{"M28", "real peers in one process", "10,000", "big-10000", "peers"},
    GateRow{"M28", "simulation steps per s and core", "none", "big-10000", "happenings_rate"},
};

std::string column(std::string_view text, std::size_t width) {
  std::string out{text};
  out.resize(std::max(out.size() + 1, width), ' ');
  return out;
}

std::string goal_text(const Gate& gate) {
  return (gate.is == Gate::Is::at_least  ? ">= "
          : gate.is == Gate::Is::at_most ? "<= "
                                         : "= ") +
         number_text(gate.value);
}

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + "\"";
}

std::string json_head(const GateRow& row) {
  return "{\"id\":" + in_quotes(row.id) + ",\"what\":" + in_quotes(row.what) +
         ",\"best_known\":" + in_quotes(row.anchor);
}

}  // namespace

std::span<const GateRow> gate_rows() { return rows; }

std::optional<Gate> gate_of(const GateRow& row, const Scenario& scenario) {
  for (const Gate& gate : scenario.gates)
    if (gate.figure == row.figure) return gate;
  return {};
}

double GateMeasured::median() const { return values.empty() ? 0 : values[values.size() / 2]; }

double GateMeasured::worst() const {
  if (values.empty()) return 0;
  switch (gate.is) {
    case Gate::Is::at_least: return values.front();
    case Gate::Is::at_most: return values.back();
    case Gate::Is::equal: break;
  }
  return gate.value - values.front() > values.back() - gate.value ? values.front() : values.back();
}

double GateMeasured::p99() const {
  GateMeasured rest = *this;
  for (std::size_t n = values.size() / 100; n > 0; --n)
    rest.values.erase(std::ranges::find(rest.values, rest.worst()));
  return rest.worst();
}

bool GateMeasured::held() const { return !values.empty() && broken == 0 && gate.holds(worst()); }

std::string heading_of_gates() {
  return column("", 5) + column("", 33) + column("best known", 12) + column("goal", 12) + column("p50", 12) +
         column("p99", 12) + column("worst", 12) + column("", 7) + column("peers", 7) + "scenario\n";
}

std::string line_of(const GateRow& row, const GateMeasured& m) {
  return column(row.id, 5) + column(row.what, 33) + column(row.anchor, 12) + column(goal_text(m.gate), 12) +
         column(number_text(m.median()), 12) + column(number_text(m.p99()), 12) +
         column(number_text(m.worst()), 12) + column(m.held() ? "held" : "MISSED", 7) +
         column(std::to_string(m.peers), 7) + std::string{row.scenario} +
         (m.broken == 0 ? "" : ", " + std::to_string(m.broken) + " runs failed an assertion");
}

std::string line_of_open(const GateRow& row) {
  return column(row.id, 5) + column(row.what, 33) + column(row.anchor, 12) + column("", 48) + column("", 14) +
         std::string{row.figure};
}

std::string json_of(const GateRow& row, const GateMeasured& m) {
  std::string values;
  for (const double v : m.values) values += (values.empty() ? "" : ",") + number_text(v);
  return json_head(row) + ",\"scenario\":" + in_quotes(row.scenario) +
         ",\"figure\":" + in_quotes(row.figure) + ",\"goal\":" + in_quotes(goal_text(m.gate)) +
         ",\"peers\":" + std::to_string(m.peers) + ",\"median\":" + number_text(m.median()) +
         ",\"p99\":" + number_text(m.p99()) + ",\"worst\":" + number_text(m.worst()) + ",\"values\":[" +
         values + "],\"broken\":" + std::to_string(m.broken) + ",\"verdict\":\"" +
         (m.held() ? "held" : "missed") + "\"}";
}

std::string json_of_open(const GateRow& row) {
  return json_head(row) + ",\"verdict\":\"open\",\"why\":" + in_quotes(row.figure) + "}";
}

}  // namespace boato::sim
