// SPDX-License-Identifier: Apache-2.0
#include "node/http/metrics_text.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>

namespace boato {
namespace {

std::string_view help_for(std::string_view family) {
  static const std::map<std::string_view, std::string_view> texts{
      {"boato_access_refused_total", "Drops of data that was forged, or that its peer may not send."},
      {"boato_bytes_total", "Bytes of frames, by direction and flow class."},
      {"boato_consumer_lag_events",
       "Stored events that a durable subscription has not committed; the ten worst of each topic."},
      {"boato_core_total", "Internal counters of the protocol."},
      {"boato_delivery_seconds", "Time from publishing to delivery here, by the clocks of the two peers."},
      {"boato_drops_total", "Events, frames and requests that went no further here."},
      {"boato_events_delivered_total", "Events delivered to local subscriptions."},
      {"boato_events_dropped_total", "Events that were duplicates or outside the receive window."},
      {"boato_events_filtered_total", "Events that no local predicate matched."},
      {"boato_events_forwarded_total", "Events passed on to other members."},
      {"boato_events_published_total", "Events published by this peer."},
      {"boato_events_received_total", "New events from other peers."},
      {"boato_gaps_total", "Events that were reported to subscribers as missing."},
      {"boato_gateway_accepted_total", "Client connections accepted."},
      {"boato_gateway_buffered_bytes", "Bytes in the buffers of client connections."},
      {"boato_gateway_client_errors_total", "Client connections closed because of an error."},
      {"boato_gateway_connections", "Open client connections."},
      {"boato_gateway_logins_refused_total", "Client logins refused."},
      {"boato_gateway_messages_in_total", "Messages received from clients."},
      {"boato_gateway_messages_out_total", "Messages sent to clients."},
      {"boato_handshakes_refused_total", "Incoming handshakes that failed."},
      {"boato_health_problem", "1 for each problem of the whole overlay, with the name that it concerns."},
      {"boato_health_problems", "Problems of the whole overlay."},
      {"boato_held_events", "Events that wait for their turn in an order."},
      {"boato_lagging_links", "Links whose send queue is over its limit."},
      {"boato_lagging_subscriptions", "Local subscriptions whose queue is full."},
      {"boato_leaves", "Leaves whose parent this node is."},
      {"boato_offline", "1 while this leaf or node with an outbox has no neighbour."},
      {"boato_outbox_age_seconds", "Age of the oldest event in the outbox."},
      {"boato_outbox_bytes", "Size of the events in the outbox."},
      {"boato_outbox_dropped_total", "Events that were dropped from the outbox."},
      {"boato_outbox_events", "Events in the outbox that no quorum holds yet."},
      {"boato_outbox_stuck_events", "Events in the outbox that cannot be delivered."},
      {"boato_limit_hits_total", "Times that a limit was reached."},
      {"boato_link_backlog_bytes", "Bytes that wait to be sent to a peer; the ten worst."},
      {"boato_links", "Links to other peers, by role."},
      {"boato_members", "Peers in the active and passive views."},
      {"boato_order_epoch", "Epoch of a totally ordered topic. It rises with each election."},
      {"boato_order_receipt_seconds", "Time from sending an own event to its place in a total order."},
      {"boato_order_turn", "Turn within that epoch. It rises when the leader hands over."},
      {"boato_overlay_nodes", "Nodes in the register, by their state in the last survey."},
      {"boato_publish_refused_total", "Publishes refused because of backpressure."},
      {"boato_queue_acks_total", "Messages of a work queue that were acknowledged."},
      {"boato_queue_bytes", "Bytes in this peer's buffers, by class."},
      {"boato_queue_consumers", "Peers that consume a work queue."},
      {"boato_queue_dead_letters_total", "Messages of a work queue whose tries or time ran out."},
      {"boato_queue_depth", "Unsettled messages in a work queue."},
      {"boato_queue_forwarding", "Messages of a work queue that are on their way to another queue."},
      {"boato_queue_full", "1 if a work queue has no room for messages."},
      {"boato_queue_leases", "Messages of a work queue that consumers hold."},
      {"boato_queue_missed_total", "Events that were gone before a queue's binding read them."},
      {"boato_queue_oldest_age_seconds", "Age of the oldest unsettled message in a work queue."},
      {"boato_queue_puts_total", "Messages put into a work queue."},
      {"boato_queue_redeliveries_total", "Repeated deliveries of a work queue."},
      {"boato_queue_waiting", "Messages of a work queue that wait for a consumer."},
      {"boato_receipt_seconds",
       "Time from sending an own event to its receipt, if it is replicated or awaited."},
      {"boato_relay_bytes_total", "Bytes relayed for other peers."},
      {"boato_relay_circuits", "Circuits relayed for other peers."},
      {"boato_replica_lag_events", "Events that this replica has heard of and lacks."},
      {"boato_slab_bytes", "Memory for events, in use or idle."},
      {"boato_store_bytes", "Size of the store's files."},
      {"boato_store_sync_seconds", "Time of a commit of the store, including its sync."},
      {"boato_store_writable", "1 if the store accepts events."},
      {"boato_strangers", "Connections that have not authenticated yet."},
      {"boato_subscriptions", "Local subscriptions."},
      {"boato_topic_delivered_bytes_total", "Bytes of a topic's events that a local subscription has taken."},
      {"boato_topic_filters_unrouted", "1 if this peer gets all events of a topic in spite of its filters."},
      {"boato_topic_other_site_bytes_total", "Bytes of a topic's events that came from other sites."},
      {"boato_topic_quorum", "1 if this replica reaches a majority of the topic's replicas."},
      {"boato_topic_received_bytes_total", "Bytes of a topic's events that came from other peers."},
      {"boato_topic_replicas", "Replicas of a topic that this peer stores."},
      {"boato_topic_replicas_reachable", "Those of them that this peer reaches, itself included."},
      {"boato_topics_without_quorum", "Topics that this peer stores, and for which it reaches no majority."},
      {"boato_wire_bytes_total", "Bytes on all connections, with encryption and handshakes."},
  };
  const auto at = texts.find(family);
  return at == texts.end() ? std::string_view{} : at->second;
}

std::string number_text(double value) {
  std::array<char, 40> text{};
  std::snprintf(text.data(), text.size(), "%.17g", value);
  return text.data();
}

// Prometheus text format 0.0.4: backslash, quote and line feed are escaped in label values.
std::string label_text(const std::string& value) {
  std::string out;
  for (const char c : value) {
    if (c == '\n') {
      out += "\\n";
      continue;
    }
    if (c == '\\' || c == '"') out += '\\';
    out += c;
  }
  return out;
}

// The name without the suffix of a histogram's series.
std::string family_of(const std::string& name) {
  for (const std::string_view suffix : {"_bucket", "_sum", "_count"})
    if (name.ends_with(suffix)) return name.substr(0, name.size() - suffix.size());
  return name;
}

}  // namespace

std::string metrics_text(const std::vector<Metric>& metrics) {
  std::map<std::string, std::string> families;  // all lines of a family must stand together
  for (const Metric& metric : metrics) {
    const std::string family = family_of(metric.name);
    std::string& text = families[family];
    if (text.empty()) {
      const char* plain_type = family.ends_with("_total") ? " counter\n" : " gauge\n";
      text.append("# HELP ").append(family).append(" ").append(help_for(family));
      text.append("\n# TYPE ").append(family).append(family == metric.name ? plain_type : " histogram\n");
    }
    text += metric.name;
    for (const auto& label : metric.labels)
      text += (&label == &metric.labels.front() ? '{' : ',') + label.first + "=\"" +
              label_text(label.second) + '"';
    if (!metric.labels.empty()) text += '}';
    text += ' ' + number_text(metric.value) + '\n';
  }
  std::string text;
  for (const auto& [family, lines] : families) text += lines;
  return text;
}

}  // namespace boato
