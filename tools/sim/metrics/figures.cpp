// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/metrics/figures.hpp"

#include "overlay/base/check.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <deque>

namespace boato::sim {

namespace {
// Adds what is compared once for each baseline: flood_redundancy, plumtree_redundancy, ...
std::vector<FigureName> with_baselines(std::vector<FigureName> names) {
  static std::deque<std::string> made;  // owns the names
  const std::vector<FigureName> ours = names;
  for (const std::string_view baseline : baseline_names)
    for (const std::string_view name : compared_figures) {
      const auto same = std::ranges::find(ours, name, &FigureName::name);
      BOATO_CHECK(same != ours.end());
      made.push_back(std::string{baseline} + "_" + std::string{name});
      names.push_back({made.back(), same->unit, same->means});
    }
  return names;
}
}  // namespace

const std::vector<FigureName>& figure_names() {
  static const std::vector<FigureName> names = with_baselines({
      {"peers", "", "peers that run at the end"},
      {"events", "", "events published"},
      {"streams", "", "streams published to: one per publisher incarnation and topic"},
      {"deliveries", "", "events delivered to subscribers, each counted once"},
      {"acked", "", "events acknowledged as stored by a quorum of replicas"},
      {"ordered", "", "events whose publisher received their sequence number in a total order"},
      {"owed", "", "required deliveries: pairs of an event and a correct member that must receive it"},
      {"lost", "", "required deliveries that did not happen"},
      {"late", "", "required deliveries that did not happen within 10 s"},
      {"reached_10s", "", "share of subscribers reached within 10 s, for the worst event"},
      {"missed", "", "lost, plus events that ready members missed because the publisher crashed"},
      {"duplicates", "", "events delivered twice to one subscriber"},
      {"gaps", "", "events that subscribers reported as missing"},
      {"early", "",
       "events delivered though they were published before the subscription; not in the latencies"},
      {"unready", "", "members whose subscription never became ready"},
      {"publish_refused", "", "publish attempts refused because of backpressure or a missing topic"},
      {"violations", "", "violations found by all checkers"},
      {"redundancy", "", "payload copies per receiver - 1, all events; counts direct links only"},
      {"redundancy_first", "", "redundancy of a publisher's first event, worst case"},
      {"redundancy_worst", "", "redundancy of the worst event"},
      {"last_hop", "", "maximum hops of a delivery"},
      {"mean_hop", "", "mean hops per delivery"},
      {"latency_p50", "ms", "publish to delivery"},
      {"latency_p99", "ms", "publish to delivery"},
      {"latency_worst", "ms", "publish to delivery"},
      {"frames", "", "frames sent by all peers"},
      {"frames_per_delivery", "", "all frames after the first publish, per delivery"},
      {"bytes_per_delivery", "B", "all bytes except payloads after the first publish, per delivery"},
      {"control_bytes", "B", "topic and event bytes except payloads after the first publish, per delivery"},
      {"event_bytes", "B", "control_bytes plus payloads: network cost of an event per interested member"},
      {"busiest", "", "payload copies sent by the busiest peer, divided by the mean"},
      {"received_copies", "",
       "copies of events that peers received, directly or through relays, per delivery"},
      {"wire_copies", "",
       "all bytes sent from the first publish to the end of 'duration', per payload byte delivered"},
      {"busiest_copies", "", "bytes that the busiest peer sent in that time, per payload byte published"},
      {"busiest_share", "", "the busiest peer's share of all bytes sent in that time"},
      {"idle_bytes", "B/s", "bytes sent per peer while nothing is published (needs idle)"},
      {"cause_bytes", "B", "causal metadata per event of a causal topic"},
      {"pulls", "", "requests for missing events"},
      {"vouches", "", "gap verification requests sent to publishers"},
      {"carried", "", "events forwarded by peers that were not recipients"},
      {"selective", "", "share of payload copies sent to explicitly listed recipients"},
      {"takeovers", "", "subtrees sent to again because a child did not acknowledge"},
      {"gone", "", "members declared gone, each peer's declaration counted"},
      {"links", "", "links per peer at the end, mean"},
      {"links_worst", "", "links of the peer with the most"},
      {"links_relayed", "", "share of the links at the end that are relayed"},
      {"circuits_worst", "", "circuits that the busiest relay carries at the end"},
      {"degree", "", "neighbours per peer in the overlay at the end, mean"},
      {"degree_least", "", "neighbours of the peer with the fewest"},
      {"joined", "s", "from the last start until every peer has its neighbours and its topics"},
      {"waiting_peak", "B", "peak bytes queued in one direction of one link"},
      {"slab_bytes", "B", "memory of event bytes in use at the end"},
      {"sends_p99", "", "p99 of payload copies sent per peer, divided by the mean"},
      {"publisher_copies", "", "payload copies of one event sent by its publisher, at most"},
      {"body_copies", "",
       "bytes of events sent, per published byte and other peer; a circuit counts as one hop"},
      {"notice_bytes", "B", "bytes of HAVE, TAKEN, PULL, HAVE_NOT and RECONCILE per delivery"},
      {"last_over_flood", "",
       "p99 time to an event's last delivery, divided by that of flooding (needs baselines)"},
      {"calm_p99", "ms", "publish to delivery, for events in the 'calm' window"},
      {"trouble_p99", "ms", "publish to delivery, for events in the 'trouble' window; excludes slow peers"},
      {"added_p99", "ms", "trouble_p99 - calm_p99"},
      {"trouble_ratio", "", "trouble_p99 / calm_p99"},
      {"orphans", "", "deliveries in subtrees whose relay crashed with the event (crash-relay)"},
      {"orphans_added", "ms", "p99 latency of orphans - calm_p99"},
      {"suspected_p50", "s", "from a crash to the first suspicion (needs watch_deaths)"},
      {"gone_p99", "s",
       "from a crash until a member removes the crashed peer from its roster, over all members"},
      {"gone_healthy", "", "times that a healthy member was declared gone"},
      {"gone_slow", "", "maximum times that a member was declared gone during one pause"},
      {"restarts", "", "starts of peers that had run before"},
      {"rejoined_part", "", "share of restarted peers that became ready in a topic again"},
      {"rejoin_worst", "s", "from a restart to ready"},
      {"reunited", "s", "from the end of a partition to one component"},
      {"reunion_rosters", "s", "from the end of a partition until rosters are full to 99.9 %"},
      {"caught_up", "s", "from the end of a partition to the last delivery of an event published before it"},
      {"reunion_roster_bytes", "B",
       "roster traffic per peer after a partition, until rosters are complete (at least a minute)"},
      {"catchup_bytes", "B", "repair traffic of the isolated peer in that minute, without payloads"},
      {"catchup_session", "B", "catchup_bytes per anti-entropy session that found a difference"},
      {"catchup_each", "B", "catchup_session per missing event"},
      {"degree_off", "", "relative deviation of the final mean degree from 8"},
      {"path_over_regular", "", "mean path in the overlay, divided by that in a random 8-regular graph"},
      {"components", "", "connected components of the overlay at the end"},
      {"component_after", "s", "from the beginning until all have started and lie in one component"},
      {"rosters_after", "s", "from the beginning until all have started and rosters are full at 99.9 %"},
      {"seed_neighbours", "", "peak number of neighbours of a seed until then"},
      {"roster_bytes", "B/s", "roster traffic sent per peer (needs idle)"},
      {"roster_change_bytes", "B", "roster traffic per peer and membership change"},
      {"equal_session", "B", "RECONCILE traffic for one anti-entropy round over all topics (needs idle)"},
      {"simulated", "s", "virtual time"},
      {"wall", "s", "real time"},
      {"frames_rate", "1/s", "frames simulated per real second"},
      {"deliveries_rate", "1/s", "deliveries simulated per real second"},
      {"happenings_rate", "1/s", "timers, frames, publishes and actions simulated per second of one core"},
      {"memory_peak", "B", "peak memory of this process"},
  });
  return names;
}

bool of_baseline(std::string_view name) {
  return std::ranges::any_of(baseline_names, [&](std::string_view baseline) {
    return name.starts_with(baseline) && name.substr(baseline.size()).starts_with('_');
  });
}

bool is_figure(std::string_view name) {
  return std::ranges::count(figure_names(), name, &FigureName::name) > 0;
}

void Figures::set(std::string_view name, double value) {
  const auto known = std::ranges::find(figure_names(), name, &FigureName::name);
  BOATO_CHECK(known != figure_names().end());
  for (auto& [n, v] : values_)
    if (n == name) {
      v = value;
      return;
    }
  values_.emplace_back(known->name, value);
}

double Figures::get(std::string_view name) const {
  for (const auto& [n, v] : values_)
    if (n == name) return v;
  return 0;
}

std::string number_text(double value) {
  std::array<char, 48> room;
  if (value == std::floor(value) && std::fabs(value) < 1e15)
    std::snprintf(room.data(), room.size(), "%.0f", value);
  else
    std::snprintf(room.data(), room.size(), std::fabs(value) < 1 ? "%.4f" : "%.2f", value);
  return room.data();
}

}  // namespace boato::sim
