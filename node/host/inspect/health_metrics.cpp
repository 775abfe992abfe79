// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/health_metrics.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace boato {
namespace {

using Labels = decltype(Metric::labels);

// These bound the number of labels.
constexpr std::size_t gauged_topics_max = 100, gauged_cursors_max = 10, gauged_links_max = 10;

void add_histogram(const std::string& name, const Labels& labels, const Histogram& histogram,
                   std::vector<Metric>& out) {
  double count = 0;
  for (std::size_t i = 0; i < histogram.counts.size(); ++i) {
    count += static_cast<double>(histogram.counts.at(i));
    std::string bound = "+Inf";
    if (std::array<char, 32> digits{}; i < Histogram::bounds_us.size()) {
      const double seconds = static_cast<double>(Histogram::bounds_us.at(i)) / 1e6;
      bound.assign(digits.data(),
                   std::to_chars(digits.begin(), digits.end(), seconds, std::chars_format::fixed).ptr);
    }
    out.push_back({name + "_bucket", labels, count});
    out.back().labels.emplace_back("le", bound);
  }
  out.push_back({name + "_sum", labels, histogram.sum_seconds});
  out.push_back({name + "_count", labels, count});
}

// Without an event to wait for, a peer that only subscribes does not link to the replicas.
bool lacks_quorum(const TopicView& topic) {
  return topic.keeps && topic.replicas_reachable <= topic.replicas.size() / 2;
}

void add_replica_gauges(PeerCore& core, TopicView& topic, std::vector<Metric>& out) {
  const auto add = [&](const char* name, auto value) {
    out.push_back({name, {{"topic", topic.name}}, static_cast<double>(value)});
  };
  add("boato_topic_replicas", topic.replicas.size());
  add("boato_topic_replicas_reachable", topic.replicas_reachable);
  add("boato_topic_quorum", lacks_quorum(topic) ? 0 : 1);
  ViewQuestion question;
  question.topic = topic.tag;
  add("boato_replica_lag_events", core.own_view(question).behind);
  if (topic.order && topic.order->log) {
    add("boato_order_epoch", topic.order->log->round);
    add("boato_order_turn", topic.order->log->turn);
  }
  std::ranges::sort(topic.cursors, std::greater{}, &CursorView::behind);
  topic.cursors.resize(std::min(topic.cursors.size(), gauged_cursors_max));
  for (const CursorView& cursor : topic.cursors)
    out.push_back({"boato_consumer_lag_events",
                   {{"topic", topic.name}, {"cursor", cursor.name}},
                   static_cast<double>(cursor.behind)});
}

void add_link_gauges(const PeerCore& core, std::vector<Metric>& out) {
  std::vector<const LinkInfo*> behind;
  for (const LinkInfo& link : core.links().all())
    if (link.backlog > 0) behind.push_back(&link);
  std::ranges::sort(behind, std::greater{}, &LinkInfo::backlog);
  behind.resize(std::min(behind.size(), gauged_links_max));
  for (const LinkInfo* link : behind)
    out.push_back(
        {"boato_link_backlog_bytes", {{"peer", to_text(link->peer)}}, static_cast<double>(link->backlog)});
  out.push_back({"boato_lagging_links",
                 {},
                 static_cast<double>(std::ranges::count_if(core.links().all(), &LinkInfo::lagging))});
}

}  // namespace

void add_health_metrics(PeerCore& core, const Timings& timings, const DiskStore* store,
                        std::vector<TopicView> topics, std::vector<Metric>& out) {
  add_histogram("boato_receipt_seconds", {}, timings.stored.histogram(), out);
  add_histogram("boato_order_receipt_seconds", {}, timings.ordered.histogram(), out);
  add_histogram("boato_delivery_seconds", {}, timings.delivery, out);
  if (store) {
    add_histogram("boato_store_sync_seconds", {}, store->commit_time(), out);
    out.push_back({"boato_store_bytes", {}, static_cast<double>(store->file_bytes())});
    out.push_back({"boato_store_writable", {}, store->status().reason.empty() ? 1.0 : 0.0});
  }

  double held = 0;
  for (const TopicView& topic : topics) held += static_cast<double>(topic.held_events);
  out.push_back({"boato_held_events", {}, held});
  out.push_back(
      {"boato_topics_without_quorum", {}, static_cast<double>(std::ranges::count_if(topics, lacks_quorum))});
  std::erase_if(topics, [](const TopicView& topic) { return !topic.keeps; });
  std::ranges::sort(topics, std::greater{}, [](const TopicView& topic) {
    return std::pair{lacks_quorum(topic), topic.received};
  });
  topics.resize(std::min(topics.size(), gauged_topics_max));
  for (TopicView& topic : topics) add_replica_gauges(core, topic, out);
  add_link_gauges(core, out);
}

}  // namespace boato
