// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/node_reporter.hpp"

#include "node/host/inspect/bound_queue.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/core/links/identity_watch.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/interest/summary_reference.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/roster/roster.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t reported_incidents_max = 1024, reported_cursors_max = 32, reported_members_max = 2000;

report::Replica report_replica(TopicView& view, const Directory& directory) {
  report::Replica replica{view.kept_events, view.kept_behind, view.replicas_reachable,
                          view.has_lost_its_copy};
  if (view.order && view.order->log) {
    const OrderVoterView& log = *view.order->log;
    if (log.configuration > 0) replica.voters = log.seated;
    replica.forked = log.forked;
    replica.leader = log.holder;
  }
  replica.has_surplus = view.has_surplus;
  replica.damaged = view.replica.damaged;
  replica.destroyed = view.replica.destroyed;
  std::ranges::sort(view.cursors, std::greater{}, &CursorView::behind);
  view.cursors.resize(std::min(view.cursors.size(), reported_cursors_max));
  for (const CursorView& cursor : view.cursors)
    replica.cursors.push_back(
        {cursor.name, cursor.owner, cursor.behind, bound_queue_of(directory, cursor.name)});
  return replica;
}

report::Topic report_topic(TopicView& view, const Directory& directory) {
  report::Topic topic{std::move(view.name), view.published, view.received,
                      view.members,         view.receivers, view.order ? view.order->number : 0};
  topic.awaited = std::move(view.awaited);
  if (view.keeps) topic.replica = report_replica(view, directory);
  return topic;
}

report::Queue report_queue(const QueueInfo& info) {
  return {info.name,    info.waiting,   info.leased,
          info.delayed, info.consumers, static_cast<std::uint64_t>(info.oldest_age.count()),
          info.put,     info.acked,     info.redelivered,
          info.dead};
}

void report_device(const DeviceState& device, report::Node& node) {
  node.is_leaf = device.is_leaf;
  for (const NamedPeer& leaf : device.leaves) node.leaves.push_back({leaf.id, leaf.name});
  for (const OutboxTopic& each : device.outbox)
    node.outbox.push_back(
        {each.topic, each.events, each.bytes, static_cast<std::uint64_t>(each.age.count()), each.obstacle});
}

report::Store report_store(const DiskStore& store) {
  const StoreStatus status = store.status();
  const Space space = store.space();
  return {std::string{to_string(status.state)},
          status.reason,
          store.data_bytes(),
          space.free,
          space.total,
          store.lacks_room()};
}

}  // namespace

std::uint64_t NodeReporter::published() const {
  return core_counters_[static_cast<std::size_t>(Counter::events_published)];
}

report::Node NodeReporter::answer(Time now, const PeerId& asker, const report::Question& question) {
  const Self& self = core_.self();
  report::Node node{self.incarnation.raw(),
                    self.wall_us(now),
                    static_cast<std::uint64_t>(now.time_since_epoch().count()),
                    (self.flags & wire::flag_guest) != 0 && !self.is_leaf(),
                    published(),
                    network_.counts().wire_out};
  const auto administers = [&](const std::string& name) {
    const bool allowed = core_.access().allows(now, asker, Right::administer, name);
    if (!allowed) node.refusal = "the asking peer has no grant to administer " + name;
    return allowed;
  };
  if (!question.resolve.empty() && administers(question.resolve))
    std::erase_if(incidents_, [&](const report::Incident& each) { return each.topic == question.resolve; });
  if (question.summary) add_summary(now, node);
  if (question.summary || question.leaves) report_device(device_.state(now), node);
  if (question.clients && administers("#")) node.gateways = gateways_;
  if (!question.members_of.empty()) add_members(question.members_of, node);
  std::ranges::copy_if(history_, std::back_inserter(node.history),
                       [&](const report::Sample& sample) { return sample.slot > question.history_after; });
  return node;
}

void NodeReporter::add_summary(Time now, report::Node& node) {
  if (store_) node.store = report_store(*store_);
  node.founds_alone = founds_alone_;
  TightLimits limits = tight_limits_();
  for (const report::Limit& limit : gateway_limits_) limits.check(limit.what, limit.used, limit.most);
  for (const TightLimit& limit : limits.found)
    node.limits.push_back({limit.what, limit.topic, limit.used, limit.most});
  for (TopicView& view : core_.topics())
    if (auto& replica = node.topics.emplace_back(report_topic(view, core_.directory())).replica)
      replica->remaining_s = static_cast<std::uint64_t>(healing_.remaining(view.tag).value_or(Duration{}) /
                                                        std::chrono::seconds{1});
  for (const QueueInfo& info : queues_.list(now))
    if (info.measured) node.queues.push_back(report_queue(info));
  node.gateways = gateways_;
  for (report::Gateway& gateway : node.gateways) gateway.clients.clear();
  node.log_groups = log_groups_;
  std::erase_if(incidents_,
                [&](const report::Incident& each) { return !core_.directory().find(each.topic); });
  node.incidents = incidents_;
  for (const IdentityWatch::Conflict& conflict : core_.identities().conflicts(now))
    node.cloned.push_back(conflict.peer);
}

void NodeReporter::add_members(const std::string& topic, report::Node& node) const {
  const TopicRecord* record = core_.domains().carrier(topic);
  const Roster* roster = record ? core_.roster(record->tag) : nullptr;
  if (!roster) return;
  if (hides_members(record->name, record->contract)) {
    node.refusal = "the members of this group are hidden";
    return;
  }
  for (const RingMember& member : roster->all().first(std::min(roster->size(), reported_members_max))) {
    const MemberRecord& entry = *member.record;
    node.members.push_back(
        {entry.id, entry.subscribes(),
         entry.interest == Interest::predicate ? interest_in_words(entry.interest_text()) : ""});
  }
}

void NodeReporter::on_notice(Time now, const TopicNotice& notice) {
  const bool is_fork = notice.kind == TopicNotice::Kind::forked;
  const PeerId publisher = notice.kind == TopicNotice::Kind::contested ? notice.peer : PeerId{};
  if (!is_fork && publisher == PeerId{} && notice.kind != TopicNotice::Kind::overruled) return;
  const TopicRecord* record = core_.directory().find(notice.topic);
  // The peers that use a system topic declare it side by side, and no user's events depend on the winner.
  if (!record || is_declared_by_use(record->name) || incidents_.size() >= reported_incidents_max) return;
  const auto is_same = [&](const report::Incident& each) {
    return each.topic == record->name && each.is_fork == is_fork && each.publisher == publisher;
  };
  if (std::ranges::none_of(incidents_, is_same))
    incidents_.push_back({record->name, is_fork, core_.self().wall_us(now), publisher});
}

void NodeReporter::tick(Time now) {
  const std::uint64_t slot = core_.self().wall_us(now) / report::slot_us;
  if (slot == open_.slot) return;
  const report::Sample began = std::exchange(open_, {slot, published(), network_.counts().wire_out});
  // After a pause or a step of the clock, the counters belong to no single slot.
  if (began.slot + 1 != slot) return;
  report::Sample sample{began.slot, open_.published - began.published, open_.sent_bytes - began.sent_bytes,
                        store_ ? store_->data_bytes() : 0};
  for (const auto& [id, node] : core_.nodes().all()) {
    sample.nodes_up += node.up() ? 1 : 0;
    sample.nodes_down += node.down() ? 1 : 0;
  }
  history_.push_back(sample);
  if (history_.size() > report::slots_kept) history_.pop_front();
}

}  // namespace boato
