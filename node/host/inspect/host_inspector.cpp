// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/host_inspector.hpp"

#include "node/host/inspect/bound_queue.hpp"
#include "node/host/inspect/routing_metrics.hpp"
#include "node/util/units.hpp"
#include "overlay/base/text.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/interest/summary_reference.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/membership/placement_rule.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <map>
#include <optional>

namespace boato {
namespace {

OrderInfo to_order_info(const OrderView& view) {
  OrderInfo info;
  info.number = view.number;
  info.next = view.next;
  info.waits_for = view.waits_for;
  if (!view.log) return info;
  info.voter = true;
  info.generation = view.log->generation;
  info.epoch = view.log->round;
  info.turn = view.log->turn;
  info.holder = view.log->holder;
  info.reachable = static_cast<std::uint32_t>(view.log->reachable);
  info.needed = static_cast<std::uint32_t>(view.log->needed);
  info.seated = static_cast<std::uint32_t>(view.log->seated);
  info.rotation = to_string(view.log->rotation);
  return info;
}

}  // namespace

Topology HostInspector::topology() {
  Topology view = to_topology(core_.own_view(), addresses_);
  for (Topology::Link& link : view.links) link.name = network_.name_of(link.peer);
  return view;
}

void HostInspector::start_survey(Time now, Duration within, std::size_t peers_max, const SurveyTopic& topic,
                                 Survey::Done done) {
  const TopicRecord* record = topic.name.empty() ? nullptr : core_.domains().carrier(topic.name);
  if (!topic.name.empty() && !record) return done->give({});
  ViewQuestion question;
  if (record)
    question = {
        record->tag, {topic.event.publisher, Incarnation{topic.event.incarnation}}, Seq{topic.event.seq}};
  surveys_.push_back(record && topic.replicas
                         ? std::make_unique<Survey>(now + bounded(within), record->replicas.voters(),
                                                    ++last_survey_token_, question, std::move(done))
                         : std::make_unique<Survey>(now + bounded(within), peers_max, ++last_survey_token_,
                                                    question, std::move(done)));
  surveys_.back()->start(now, core_, addresses_);
  // A view lists only some of a busy peer's links.
  if (!topic.replicas)
    for (const auto& [id, node] : core_.nodes().all())
      if (node.up()) surveys_.back()->add(id, node.addresses);
}

void HostInspector::start_survey(Time now, Duration within, std::span<const PeerId> members, TopicTag topic,
                                 Survey::Done done) {
  surveys_.push_back(std::make_unique<Survey>(now + bounded(within), members, ++last_survey_token_,
                                              ViewQuestion{topic, {}, {}}, std::move(done)));
  surveys_.back()->start(now, core_, addresses_);
}

void HostInspector::collect_responses(Time now, NameCache& names) {
  for (const PeerView& view : core_.take_views()) {
    names.add(view.peer, view.name);
    for (const auto& survey : surveys_)
      if (survey->on_view(now, core_, view)) break;
  }
}

void HostInspector::on_tick(Time now) {
  std::erase_if(surveys_, [&](const auto& survey) { return survey->on_tick(now, core_); });
}

void HostInspector::close() {
  for (const auto& survey : surveys_) survey->finish();
  surveys_.clear();
}

TopicInfo HostInspector::describe(const TopicRecord& named, const TopicRecord* carrier,
                                  const std::optional<TopicView>& view) const {
  TopicInfo info;
  info.name = named.name;
  info.contract = named.contract;
  if (!carrier) return info;
  info.contract = carrier->contract;
  if (carrier != &named) info.contract.domain = carrier->name;
  const auto voters = carrier->replicas.voters();
  info.replicas.assign(voters.begin(), voters.end());
  for (const PeerId& replica : voters) info.replica_names.push_back(core_.nodes().name_of(replica));
  info.contract.place = placement_of(*carrier);
  if (!view) return info;
  info.reachable = static_cast<std::uint32_t>(view->replicas_reachable);
  info.keeps = view->keeps;
  info.kept = view->kept_events;
  for (const CursorView& cursor : view->cursors)
    info.cursors.push_back(
        {cursor.name, cursor.owner, cursor.behind, bound_queue_of(core_.directory(), cursor.name)});
  info.open = true;
  info.ready = view->ready;
  info.members = view->members;
  info.receivers = view->receivers;
  info.mesh = view->mesh;
  info.streams = view->streams;
  info.received = view->received;
  info.held = view->held_events;
  info.held_for_causes = view->held_for_causes;
  for (const WaitingView& waiting : view->waiting) info.waiting.push_back(to_info(waiting));
  info.held_for_quorum = view->held_for_quorum;
  for (const PeerId& replica : view->full_replicas)
    info.full_replicas.push_back(core_.nodes().name_of(replica));
  info.delivered = view->delivered;
  info.duplicates = view->duplicates;
  info.lost = view->lost;
  info.filtered = view->filtered;
  info.selective = view->selective;
  info.interest = interest_in_words(view->interest);
  info.bytes_received = view->bytes_received;
  info.bytes_from_other_sites = view->bytes_from_other_sites;
  if (const auto* route = subscriptions_.find_route(carrier->tag)) {
    info.bytes_delivered = route->bytes_delivered;
    info.unrouted = obstacle_to_routing(*view, *route);
  }
  info.local = subscriptions_.interests(carrier->tag, named.name);
  if (view->order) info.order = to_order_info(*view->order);
  return info;
}

std::optional<TopicInfo> HostInspector::topic(std::string_view name) const {
  const TopicRecord* named = core_.directory().find(name);
  if (!named) return std::nullopt;
  const TopicRecord* carrier = core_.domains().carrier(name);
  return describe(*named, carrier, carrier ? core_.topic(carrier->tag) : std::nullopt);
}

std::vector<TopicInfo> HostInspector::topics() const {
  std::vector<TopicInfo> out;
  // A domain can have thousands of topics, so its view is computed once and cached here.
  std::map<TopicTag, std::optional<TopicView>> domains;
  core_.directory().each([&](const TopicRecord& named) {
    if (core_.directory().find(named.name) != &named) return;  // an earlier life has the name
    const TopicRecord* carrier = core_.domains().carrier(named.name);
    if (!carrier) return out.push_back(describe(named, carrier, std::nullopt));
    if (!core_.domains().has(carrier->name))
      return out.push_back(describe(named, carrier, core_.topic(carrier->tag)));
    if (!domains.contains(carrier->tag)) domains.emplace(carrier->tag, core_.topic(carrier->tag));
    out.push_back(describe(named, carrier, domains[carrier->tag]));
  });
  std::ranges::sort(out, {}, &TopicInfo::name);
  return out;
}

std::vector<Dropped> HostInspector::drops() const {
  std::vector<Dropped> out = drops_.rows();
  // Another thread detects malformed and oversized events during delivery. It records only their number.
  for (const auto& [reason, count] : {std::pair{DropReason::bad_event, common_.home->refused()},
                                      std::pair{DropReason::too_large, common_.home->oversized()}}) {
    if (count == 0) continue;
    Dropped& row = out.emplace_back();
    row.reason = to_string(reason);
    row.count = count;
  }
  std::ranges::stable_sort(out, std::greater{}, &Dropped::count);
  return out;
}

}  // namespace boato
