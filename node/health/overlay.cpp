// SPDX-License-Identifier: Apache-2.0
#include "node/health/overlay.hpp"

#include "node/util/reader_names.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <unordered_map>

namespace boato::health {
namespace {

using ReplicaState = ReplicaRow::State;

constexpr std::string_view queue_topic_prefix = "boato/queue/";

// Compares the counters of one peer with those of its earlier report.
class Growth {
 public:
  Growth(const PeerId& id, const report::Node& now, const Overlay* earlier) {
    const auto peer = earlier ? earlier->peers.find(id) : decltype(earlier->peers.end()){};
    if (!earlier || peer == earlier->peers.end() || !peer->second.report) return;
    const report::Node& then = *peer->second.report;
    if (then.incarnation != now.incarnation || then.monotonic_us >= now.monotonic_us) return;
    before_ = &then;
    seconds_ = static_cast<double>(now.monotonic_us - then.monotonic_us) / 1e6;
    for (const report::Topic& topic : then.topics) topics_.emplace(topic.name, &topic);
    for (const report::Queue& queue : then.queues) queues_.emplace(queue.name, &queue);
  }

  [[nodiscard]] Rate of(const report::Node& node, std::uint64_t report::Node::*counter) const {
    return before_ ? rate(before_->*counter, node.*counter) : Rate{};
  }
  // A topic that the peer has opened since then began at zero.
  [[nodiscard]] Rate of(const report::Topic& topic, std::uint64_t report::Topic::*counter) const {
    const auto then = topics_.find(topic.name);
    return before_ ? rate(then == topics_.end() ? 0 : then->second->*counter, topic.*counter) : Rate{};
  }
  [[nodiscard]] Rate of(const report::Queue& queue, std::uint64_t report::Queue::*counter) const {
    const auto then = queues_.find(queue.name);
    return then == queues_.end() ? Rate{} : rate(then->second->*counter, queue.*counter);
  }

 private:
  [[nodiscard]] Rate rate(std::uint64_t then, std::uint64_t now) const {
    return static_cast<double>(now - std::min(then, now)) / seconds_;
  }

  const report::Node* before_ = nullptr;
  double seconds_ = 0;
  std::unordered_map<std::string_view, const report::Topic*> topics_;
  std::unordered_map<std::string_view, const report::Queue*> queues_;
};

void add_peers(Answers& answers, Overlay& overlay) {
  for (NodeInfo& node : answers.roll.nodes)
    if (const PeerId id = node.id; node.state != NodeInfo::State::left)
      overlay.peers.emplace(id, PeerRow{std::move(node), true});
  for (Topology& view : answers.roll.views) {
    PeerRow& peer = overlay.peers[view.id];
    peer.answered = true;
    if (peer.registered) continue;
    peer.info.id = view.id;
    peer.info.name = std::move(view.name);
    peer.info.addresses = std::move(view.addresses);
  }
  for (auto& [id, peer] : overlay.peers) {
    if (auto reported = answers.reports.by_peer.extract(id)) peer.report = std::move(reported.mapped());
    if (!peer.registered && peer.report && !peer.report->guest)
      peer.info.key_prints = parse_list(peer.report->key_prints);
    peer.answered = peer.report || answers.reports.unable.contains(id);
  }
  std::erase_if(overlay.peers,
                [](const auto& entry) { return !entry.second.registered && !entry.second.answered; });
}

void add_declarations(Answers& answers, Overlay& overlay) {
  for (TopicInfo& info : answers.topics) {
    TopicRow& topic = overlay.topics[info.name] = {std::move(info.contract)};
    for (const PeerId& id : info.replicas) {
      const auto peer = overlay.peers.find(id);
      const bool answered = peer != overlay.peers.end() && peer->second.answered;
      topic.replicas.push_back({id, !answered             ? ReplicaState::absent
                                    : peer->second.report ? ReplicaState::recovering
                                                          : ReplicaState::unknown});
    }
  }
  for (QueueInfo& info : answers.queues) overlay.queues[info.name] = {std::move(info.options)};
  for (const auto& [name, queue] : overlay.queues)
    if (const auto target = overlay.queues.find(dead_letter_queue(name, queue.options));
        target != overlay.queues.end())
      target->second.dead_letters_of.push_back(name);
}

// A cursor counts as far ahead as any replica has stored it.
void add_replica(const PeerId& id, const report::Replica& facts, TopicRow& topic) {
  const auto replica = std::ranges::find(topic.replicas, id, &ReplicaRow::id);
  if (replica == topic.replicas.end()) return;
  *replica = {id, facts.recovering ? ReplicaState::recovering : ReplicaState::ok, facts};
  if (facts.leader && (!topic.leader || facts.leader == id)) topic.leader = facts.leader;
  for (const report::Cursor& cursor :
       facts.recovering || facts.behind > 0 ? decltype(facts.cursors){} : facts.cursors) {
    const auto known = std::ranges::find(topic.cursors, cursor.name, &report::Cursor::name);
    if (known == topic.cursors.end())
      topic.cursors.push_back(cursor);
    else if (cursor.behind < known->behind)
      *known = cursor;
  }
  std::ranges::sort(topic.cursors, std::greater{}, &report::Cursor::behind);
}

// No peer need see all events of a topic: publishers may be gone, and subscribers may filter. The rate is the
// sum of all publishers, or else what the busiest member sees.
void add_reports(Overlay& overlay, const Overlay* earlier) {
  std::unordered_map<TopicRow*, double> published;
  for (auto& [id, peer] : overlay.peers) {
    if (!peer.report) continue;
    const Growth growth{id, *peer.report, earlier};
    peer.published = growth.of(*peer.report, &report::Node::published);
    peer.sent_bytes = growth.of(*peer.report, &report::Node::sent_bytes);
    for (const report::Topic& seen : peer.report->topics) {
      const auto row = overlay.topics.find(seen.name);
      if (row == overlay.topics.end()) continue;
      TopicRow& topic = row->second;
      if (seen.members > topic.members) topic.witness = id;
      topic.members = std::max(topic.members, seen.members);
      topic.receivers = std::max(topic.receivers, seen.receivers);
      topic.number = std::max(topic.number, seen.number);
      if (seen.replica) add_replica(id, *seen.replica, topic);
      if (const Rate own = growth.of(seen, &report::Topic::published))
        topic.events = std::max({topic.events.value_or(0), published[&topic] += *own,
                                 *own + growth.of(seen, &report::Topic::received).value_or(0)});
    }
    for (const report::Queue& seen : peer.report->queues) {
      const auto row = overlay.queues.find(seen.name);
      if (row == overlay.queues.end()) continue;
      QueueRow& queue = row->second;
      if (queue.figures && queue.figures->put + queue.figures->acked >= seen.put + seen.acked) continue;
      queue.figures = seen;
      queue.put = growth.of(seen, &report::Queue::put);
      queue.acked = growth.of(seen, &report::Queue::acked);
    }
  }
}

LogGroupRow log_group_row(const Overlay& overlay, const PeerId& coordinator, const report::LogGroup& group) {
  LogGroupRow row{group.protocol, group.name, coordinator, group.members};
  for (const report::LogPosition& position : group.positions) {
    auto log = position.partition == 0 ? overlay.topics.find(position.topic) : overlay.topics.end();
    if (log == overlay.topics.end() || log->second.contract.order < Order::total)
      log = overlay.topics.find(position.topic + '/' + std::to_string(position.partition));
    if (log == overlay.topics.end()) continue;
    const std::uint64_t lag = log->second.number - std::min(log->second.number, position.done);
    row.partitions.push_back({log->first, position.done, lag});
    row.topics.insert(position.topic);
    row.done += position.done;
    row.lag += lag;
    if (log->second.events) row.put = row.put.value_or(0) + *log->second.events;
  }
  return row;
}

// Two peers report a group while its coordinator changes. The one with the members counts.
void add_log_groups(Overlay& overlay, const Overlay* earlier) {
  for (const auto& [id, peer] : overlay.peers) {
    if (!peer.report) continue;
    for (const report::LogGroup& group : peer.report->log_groups)
      if (LogGroupRow& row = overlay.log_groups[group.protocol + ':' + group.name];
          group.members >= row.members)
        row = log_group_row(overlay, id, group);
  }
  if (!earlier || earlier->at >= overlay.at) return;
  const double seconds = std::chrono::duration<double>{overlay.at - earlier->at}.count();
  for (auto& [key, row] : overlay.log_groups)
    if (const auto then = earlier->log_groups.find(key); then != earlier->log_groups.end())
      row.acked = static_cast<double>(row.done - std::min(row.done, then->second.done)) / seconds;
}

}  // namespace

std::size_t TopicRow::usable() const {
  return static_cast<std::size_t>(std::ranges::count_if(replicas, [](const ReplicaRow& replica) {
    return replica.state == ReplicaState::ok || replica.state == ReplicaState::unknown;
  }));
}

bool TopicRow::has_quorum() const {
  return usable() >= quorum() && std::ranges::any_of(replicas, [&](const ReplicaRow& replica) {
           return replica.state == ReplicaState::unknown || replica.facts.voters >= quorum();
         });
}

std::string Overlay::name_of(const PeerId& id) const {
  if (const auto leaf = leaf_names.find(id); leaf != leaf_names.end() && !leaf->second.empty())
    return leaf->second;
  const auto peer = peers.find(id);
  return peer == peers.end() || peer->second.info.name.empty() ? to_text(id).substr(0, 12)
                                                               : peer->second.info.name;
}

const TopicRow* Overlay::topic_of_queue(const std::string& queue) const {
  const auto topic = topics.find(std::string{queue_topic_prefix} + queue);
  return topic == topics.end() ? nullptr : &topic->second;
}

Overlay assemble(Answers answers, const Overlay* earlier) {
  Overlay overlay{answers.at, answers.self};
  overlay.access = std::move(answers.access);
  overlay.map = std::move(answers.map);
  overlay.device_keys = std::move(answers.device_keys);
  overlay.leaf_names = std::move(answers.device_names);
  for (const MapPeer& parent : overlay.map.peers)
    for (const NamedPeer& leaf : parent.leaves) overlay.leaf_names[leaf.id] = leaf.name;
  add_peers(answers, overlay);
  add_declarations(answers, overlay);
  add_reports(overlay, earlier);
  add_log_groups(overlay, earlier);
  // The names of a domain have no state of their own.
  for (auto& [name, topic] : overlay.topics) {
    const auto domain = overlay.topics.find(topic.contract.domain);
    if (domain == overlay.topics.end() || domain->first == name) continue;
    Contract contract = std::move(topic.contract);
    topic = domain->second;
    topic.contract = std::move(contract);
    topic.events.reset();
  }
  return overlay;
}

std::string queue_in(std::string_view topic) {
  return std::string{topic.starts_with(queue_topic_prefix) ? topic.substr(queue_topic_prefix.size()) : ""};
}

std::string group_in(std::string_view queue, const QueueOptions& options) {
  return options.pattern.empty() ? std::string{} : group_of_bound_queue(queue);
}

}  // namespace boato::health
