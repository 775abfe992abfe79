// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/peer_metrics.hpp"

#include "overlay/base/text.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/stream/event_cache.hpp"

#include <algorithm>
#include <map>

namespace boato {
namespace {

constexpr std::array<std::string_view, flows> flow_class_labels{"control", "reliable", "unreliable",
                                                                "repair"};

}  // namespace

void PeerMetrics::add_to(std::vector<Metric>& out) const {
  const auto add = [&](std::string name, double value,
                       std::vector<std::pair<std::string, std::string>> labels = {}) {
    out.push_back({std::move(name), std::move(labels), value});
  };
  const auto count = [&](Counter counter) {
    return static_cast<double>(core_counters_[static_cast<std::size_t>(counter)]);
  };

  add("boato_events_published_total", count(Counter::events_published));
  add("boato_events_forwarded_total", count(Counter::events_forwarded));
  add("boato_events_dropped_total", count(Counter::events_duplicate), {{"reason", "duplicate"}});
  add("boato_events_dropped_total", count(Counter::events_refused), {{"reason", "refused"}});
  add("boato_events_filtered_total", static_cast<double>(common_.home->filtered()));
  add("boato_gaps_total", count(Counter::events_lost), {{"reason", "lost"}});
  add("boato_gaps_total", static_cast<double>(common_.home->refused() + common_.home->oversized()),
      {{"reason", "refused"}});
  add("boato_publish_refused_total", static_cast<double>(common_.refused_full.load()),
      {{"code", "would_block"}});

  const NetworkCounts net = network_.counts();
  for (std::size_t i = 0; i < flows; ++i) {
    const std::string name{flow_class_labels[i]};
    add("boato_bytes_total", static_cast<double>(net.bytes_in[i]), {{"direction", "in"}, {"class", name}});
    add("boato_bytes_total", static_cast<double>(net.bytes_out[i]), {{"direction", "out"}, {"class", name}});
    add("boato_queue_bytes", static_cast<double>(network_.queued_bytes(static_cast<Flow>(i))),
        {{"class", name}});
  }
  add("boato_wire_bytes_total", static_cast<double>(net.wire_in), {{"direction", "in"}});
  add("boato_wire_bytes_total", static_cast<double>(net.wire_out), {{"direction", "out"}});
  add("boato_queue_bytes", static_cast<double>(common_.outboxes->bytes()), {{"class", "outbox"}});
  add("boato_queue_bytes", static_cast<double>(common_.home->lent_bytes()), {{"class", "lent"}});
  add("boato_queue_bytes", static_cast<double>(core_.cache().bytes()), {{"class", "cache"}});
  add("boato_slab_bytes", static_cast<double>(common_.home->slabs().live_bytes()), {{"state", "live"}});
  add("boato_slab_bytes", static_cast<double>(common_.home->slabs().idle_bytes()), {{"state", "idle"}});

  add("boato_links", static_cast<double>(network_.links()), {{"role", "any"}});
  add("boato_links", static_cast<double>(core_.membership().active().size()), {{"role", "active"}});
  const auto relayed =
      std::ranges::count_if(core_.links().all(), [](const LinkInfo& link) { return link.relays > 0; });
  add("boato_links", static_cast<double>(relayed), {{"role", "relayed"}});
  const RelayLoad load = core_.relay_load();
  add("boato_relay_circuits", static_cast<double>(load.circuits));
  add("boato_relay_bytes_total", count(Counter::bytes_relayed));
  add("boato_queue_bytes", static_cast<double>(load.buffered_bytes), {{"class", "relay"}});
  add("boato_members",
      static_cast<double>(core_.membership().active().size() + core_.membership().passive().size()));
  const auto& feeds = subscriptions_.feeds();
  add("boato_subscriptions", static_cast<double>(feeds.size()));
  add("boato_lagging_subscriptions",
      static_cast<double>(std::ranges::count_if(feeds, [](const auto& feed) { return feed->lags(); })));
  add("boato_limit_hits_total", static_cast<double>(net.strangers_refused), {{"limit", "strangers"}});
  add("boato_limit_hits_total", static_cast<double>(net.links_refused), {{"limit", "links"}});
  add("boato_limit_hits_total", static_cast<double>(net.refused_lagging), {{"limit", "link_queue"}});
  add("boato_limit_hits_total", static_cast<double>(net.dropped_oldest), {{"limit", "unreliable_queue"}});
  add("boato_limit_hits_total", static_cast<double>(net.reads_paused), {{"limit", "verifications"}});
  add("boato_handshakes_refused_total", static_cast<double>(net.handshakes_refused));
  add("boato_strangers", static_cast<double>(network_.gate().strangers()));
  // Every counter of the core is also exported under its internal name.
  for (std::size_t i = 0; i < counters; ++i)
    add("boato_core_total", static_cast<double>(core_counters_[i]),
        {{"counter", std::string{to_string(static_cast<Counter>(i))}}});
}

void add_drop_metrics(std::span<const Dropped> drops, std::vector<Metric>& out) {
  std::map<decltype(Metric::labels), double> series;
  // A series of boato_drops_total appears with its first drops, so increase() cannot see them.
  std::map<std::string_view, double> refused{{to_string(DropReason::forged), 0},
                                             {to_string(DropReason::not_allowed), 0}};
  for (const Dropped& drop : drops) {
    const auto count = static_cast<double>(drop.count);
    const std::string peer = drop.peer ? to_text(*drop.peer) : "";
    series[{{"reason", drop.reason},
            {"topic", drop.other ? "other" : drop.topic},
            {"peer", drop.other ? "other" : peer}}] += count;
    if (const auto reason = refused.find(drop.reason); reason != refused.end()) reason->second += count;
  }
  for (const auto& [labels, count] : series) out.push_back({"boato_drops_total", labels, count});
  for (const auto& [reason, count] : refused)
    out.push_back({"boato_access_refused_total", {{"reason", std::string{reason}}}, count});
}

}  // namespace boato
