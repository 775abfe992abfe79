// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/load_plan.hpp"

#include "overlay/base/mix.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/batch.hpp"
#include "tools/sim/runner/summary.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace boato::sim {
namespace {

constexpr double assumed_events_per_s = 10, assumed_payload_bytes = 200, events_per_batch_max = 2048;
constexpr auto event_header = static_cast<double>(wire::event_header_bytes);

double total_events_per_s(const SurveyedTopic& topic) {
  double sum = 0;
  for (const SurveyedPublisher& publisher : topic.publishers) sum += publisher.events_per_s;
  return sum;
}

SurveyedPublisher assumed_publisher(std::uint32_t peer) {
  return {peer, assumed_events_per_s, assumed_events_per_s,
          assumed_events_per_s * (assumed_payload_bytes + event_header)};
}

// Without any load, a run would say nothing about delivery.
std::vector<SurveyedTopic> topics_with_load(const Survey& survey, Assumptions& assumptions) {
  std::vector<SurveyedTopic> topics = survey.topics;
  if (std::ranges::any_of(topics, [](const SurveyedTopic& topic) { return total_events_per_s(topic) > 0; }))
    return topics;
  SurveyedTopic probe{"assumed"};
  probe.publishers.push_back(assumed_publisher(0));
  for (std::uint32_t peer = 0; peer < survey.peers.size(); ++peer)
    if (!survey.peers[peer].is_down) probe.subscribers.push_back({peer});
  assumptions.push_back(std::string{topics.empty() ? "the file has no topics: " : "the file has no load: "} +
                        survey.peers[0].name + " sends " +
                        counted(static_cast<std::uint64_t>(assumed_events_per_s), "event") + " of " +
                        counted(static_cast<std::uint64_t>(assumed_payload_bytes), "byte") +
                        " per second to all peers");
  topics.push_back(std::move(probe));
  return topics;
}

bool filters(const SurveyedSubscriber& subscriber) {
  return !subscriber.filter.empty() && subscriber.filter != "true" && subscriber.events_per_s;
}

double mark_bytes() {
  std::array<std::byte, 32> room{};
  const std::array mark{Attribute{mark_attribute, MarkRange{}.first}};
  return static_cast<double>(*wire::encode_attributes(mark, room));
}

PlannedPublisher plan_publisher(const SurveyedPublisher& measured, bool has_marks) {
  if (measured.events_per_s == 0) return {.payload_bytes = static_cast<std::size_t>(assumed_payload_bytes)};
  const auto payload_max = static_cast<double>(wire::payload_bytes_max);
  // Events above the default limit become several.
  const double events = std::max(measured.events_per_s, measured.bytes_per_s / payload_max);
  const double batches = measured.batches_per_s == 0
                             ? events
                             : std::clamp(measured.batches_per_s, events / events_per_batch_max, events);
  const double payload = measured.bytes_per_s == 0
                             ? assumed_payload_bytes
                             : measured.bytes_per_s / events - event_header - (has_marks ? mark_bytes() : 0);
  return {0, batches, events / batches, static_cast<std::size_t>(std::lround(std::max(payload, 0.0)))};
}

// Equal filters take the same events.
MarkRange plan_marks(const SurveyedTopic& topic, const SurveyedSubscriber& subscriber) {
  double own = 0;
  for (const SurveyedPublisher& publisher : topic.publishers)
    own += publisher.peer == subscriber.peer ? publisher.events_per_s : 0;
  const double others = total_events_per_s(topic) - own;
  const double share =
      others > 0 ? std::clamp((subscriber.events_per_s.value_or(0) - own) / others, 0.0, 1.0) : 1;
  const MarkRange all;
  const std::int64_t size = std::lround(share * static_cast<double>(all.size()));
  const double position = static_cast<double>(mix_text(0, subscriber.filter) % 1000) / 1000;
  const std::int64_t first = all.first + std::lround(position * static_cast<double>(all.size() - size));
  return {first, first + size};
}

PlannedTopic plan_topic(const Layout& layout, const SurveyedTopic& surveyed) {
  PlannedTopic topic{surveyed.name, surveyed.contract, surveyed.replicas};
  topic.has_marks = std::ranges::any_of(surveyed.subscribers, filters);
  for (const SurveyedPublisher& measured : surveyed.publishers)
    for (const std::uint32_t machine : layout.instances(measured.peer)) {
      topic.publishers.push_back(plan_publisher(measured, topic.has_marks));
      topic.publishers.back().machine = machine;
    }
  for (const SurveyedSubscriber& subscriber : surveyed.subscribers) {
    const MarkRange marks = filters(subscriber) ? plan_marks(surveyed, subscriber) : MarkRange{};
    for (const std::uint32_t machine : layout.instances(subscriber.peer))
      topic.subscribers.push_back({machine, filters(subscriber), marks});
  }
  return topic;
}

}  // namespace

double Pace::batches_per_s(const PlannedPublisher& publisher) const {
  return std::min(std::max(share * publisher.batches_per_s, batches_per_s_least), batches_per_s_most);
}

LoadPlan::LoadPlan(const Layout& layout, Assumptions& assumptions) {
  std::uint64_t unmeasured = 0;
  for (const SurveyedTopic& topic : topics_with_load(layout.survey(), assumptions)) {
    if (topic.replicas.empty() && topic.publishers.empty() && topic.subscribers.empty()) continue;
    topics_.push_back(plan_topic(layout, topic));
    for (const SurveyedSubscriber& subscriber : topic.subscribers)
      unmeasured += !subscriber.filter.empty() && !subscriber.events_per_s ? 1 : 0;
  }
  if (unmeasured > 0)
    assumptions.push_back("a filter without a measured rate takes all events (" +
                          counted(unmeasured, "filter") + ")");
}

double LoadPlan::work_per_s(Pace pace) const {
  constexpr double events_per_unit = 20, bytes_per_unit = 8192;
  double work = 0;
  for (const PlannedTopic& topic : topics_) {
    const auto receivers = static_cast<double>(1 + topic.subscribers.size() + topic.replicas.size());
    // A total order takes a second message for each batch.
    const double messages = topic.contract.order >= Order::total ? 2 : 1;
    for (const PlannedPublisher& publisher : topic.publishers) {
      const double per_event =
          1 / events_per_unit + static_cast<double>(publisher.payload_bytes) / bytes_per_unit;
      work += pace.batches_per_s(publisher) * receivers * (messages + publisher.events_per_batch * per_event);
    }
  }
  return work;
}

Pace LoadPlan::limited(Pace pace, double work_per_s_max) const {
  constexpr double fastest = 4096, slowest = 0.2, step = 0.8;
  pace.batches_per_s_most = fastest;
  while (pace.batches_per_s_most > slowest && work_per_s(pace) > work_per_s_max)
    pace.batches_per_s_most *= step;
  return pace;
}

}  // namespace boato::sim
