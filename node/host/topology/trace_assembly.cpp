// SPDX-License-Identifier: Apache-2.0
#include "node/host/topology/trace_assembly.hpp"

#include "node/host/topology/mapping.hpp"
#include "node/util/rounded_text.hpp"

#include <algorithm>
#include <set>

namespace boato {
namespace {

class TraceAssembly {
 public:
  TraceAssembly(const TraceAnswers& answers, EventTree& tree) : answers_{answers}, tree_{tree} {
    for (const NodeInfo& node : answers.roll.nodes) {
      nodes_[node.id] = &node;
      names_[node.id] = node.name;
    }
    const OverlayMap map = assemble_map(answers.roll, answers.reports);
    for (const MapPeer& peer : map.peers) {
      for (const NamedPeer& leaf : peer.leaves) names_.try_emplace(leaf.id, leaf.name);
      for (const MapLink& link : peer.links)
        for (const PeerId& delayed : link.delayed)
          bottlenecks_[delayed] =
              link.inbound ? std::pair{link.peer, peer.id} : std::pair{peer.id, link.peer};
    }
  }

  void run() {
    for (const Topology& view : answers_.roll.views) names_[view.id] = view.name;
    for (const Topology& view : answers_.roll.views) add_peer(view);
    for (const auto& [id, node] : answers_.reports.by_peer)
      for (const report::LeafReport& leaf : node.of_leaves) add_leaf(id, leaf);
    add_unanswered();
    add_cursors();
    for (const auto& [id, node] : nodes_)
      if (node->state != NodeInfo::State::left) unheard_.insert(id);
    for (const PeerId& id : unheard_)
      if (!answered_.contains(id) && !known_.contains(id)) tree_.silent.push_back(named(id));
    std::ranges::stable_sort(tree_.subscribers, {}, [](const SubscriberVerdict& each) {
      return std::tie(each.peer.name, each.peer.id);
    });
    std::ranges::sort(tree_.silent, {}, &NamedPeer::name);
  }

 private:
  [[nodiscard]] NamedPeer named(const PeerId& id) const {
    const auto name = names_.find(id);
    return {id, name == names_.end() || name->second.empty() ? to_text(id).substr(0, 12) : name->second};
  }

  void add_verdict(const PeerId& id, bool is_leaf, std::string subscription, std::uint64_t count,
                   Judgement judgement) {
    const bool may_be_late = judgement.kind == SubscriberVerdict::Kind::held_back ||
                             (judgement.kind == SubscriberVerdict::Kind::unknown && !answered_.contains(id));
    if (const auto link = bottlenecks_.find(id); may_be_late && link != bottlenecks_.end())
      judgement.detail += "; it is behind the saturated link " + named(link->second.first).name + " -> " +
                          named(link->second.second).name;
    tree_.subscribers.push_back({named(id), is_leaf, answered_.contains(id), std::move(subscription), count,
                                 judgement.kind, std::move(judgement.detail)});
  }

  void add_peer(const Topology& view) {
    answered_.insert(view.id);
    if (view.way != Topology::Way::none) tree_.peers.push_back(view);
    const auto node = answers_.reports.by_peer.find(view.id);
    if (node != answers_.reports.by_peer.end() && node->second.trace)
      add_trace(view.id, node->second.is_leaf, *node->second.trace);
    else if (view.fate != Topology::Fate::none)
      add_verdict(view.id, false, {}, 1, judge_view(view));
  }

  void add_leaf(const PeerId& parent, const report::LeafReport& leaf) {
    if (answered_.contains(leaf.id)) return;
    names_[leaf.id] = leaf.name;
    report::Node node;
    if (!report::decode(leaf.report, node) || !node.trace) {
      unheard_.insert(leaf.id);
      return;
    }
    answered_.insert(leaf.id);
    const report::Trace& trace = *node.trace;
    add_trace(leaf.id, true, trace);
    if (trace.way == Topology::Way::none || trace.way > Topology::Way::repair ||
        trace.fate > Topology::Fate::passed)
      return;
    Topology& view = tree_.peers.emplace_back();
    view.id = leaf.id;
    view.name = leaf.name;
    view.links.emplace_back().peer = parent;
    view.way = trace.way;
    view.fate = trace.fate;
    view.hops = trace.hops;
    if (trace.from != PeerId{}) view.from = trace.from;
  }

  void add_trace(const PeerId& id, bool is_leaf, const report::Trace& trace) {
    for (const report::TracedSubscription& subscription : trace.subscriptions) {
      add_verdict(id, is_leaf, subscription_words(subscription), subscription.count,
                  judge_subscription(subscription, id, trace, answers_.event));
      running_.insert(subscription.durable);
      running_.insert(subscription.pattern + ": " + subscription.durable);  // its name in a domain
    }
    if (trace.unlisted > 0)
      add_verdict(id, is_leaf, "further subscriptions", trace.unlisted,
                  {SubscriberVerdict::Kind::unknown, "the peer's report has no room for them"});
    for (const report::RefusedRead& read : trace.refused)
      if (std::ranges::count(trace.subscriptions, read.pattern, &report::TracedSubscription::pattern) == 0)
        add_verdict(id, is_leaf, read.pattern, 1,
                    {SubscriberVerdict::Kind::no_right, "the peer was refused, because " + read.cause});
    for (const report::KnownSubscriber& subscriber : trace.subscribers) {
      // The member that has seen the subscriber last knows best.
      report::KnownSubscriber& known = known_.try_emplace(subscriber.id, subscriber).first->second;
      known.absent_us = std::min(known.absent_us, subscriber.absent_us);
      if (!subscriber.name.empty()) names_.try_emplace(subscriber.id, subscriber.name);
    }
    for (const report::TracedCursor& cursor : trace.cursors)
      if (report::TracedCursor& known = cursors_.try_emplace(cursor.name, cursor).first->second;
          cursor.behind < known.behind)
        known = cursor;
  }

  void add_unanswered() {
    for (const auto& [id, subscriber] : known_) {
      const auto node = nodes_.find(id);
      if (answered_.contains(id) || (node != nodes_.end() && node->second->state == NodeInfo::State::left))
        continue;
      const Duration absent{
          static_cast<Duration::rep>(std::min<std::uint64_t>(subscriber.absent_us, INT64_MAX))};
      Judgement judgement{SubscriberVerdict::Kind::unknown, "the peer did not answer"};
      if (absent > Duration{0})
        judgement.detail += ", and the topic's members gave it up " + span_text(absent) + " ago";
      if (const std::string cause = answers_.lacks_right(id); !cause.empty())
        judgement = {SubscriberVerdict::Kind::no_right, cause};
      add_verdict(id, subscriber.is_leaf, {}, 1, std::move(judgement));
    }
  }

  // The owner of a cursor may run it behind a partition, and then has its own row.
  void add_cursors() {
    for (const auto& [name, cursor] : cursors_)
      if (!running_.contains(name) && (answered_.contains(cursor.owner) || !known_.contains(cursor.owner)))
        add_verdict(cursor.owner, false, "durable " + name, 1, judge_cursor(cursor, answers_.event));
  }

  const TraceAnswers& answers_;
  EventTree& tree_;
  std::map<PeerId, const NodeInfo*> nodes_;
  std::map<PeerId, std::string> names_;
  std::map<PeerId, std::pair<PeerId, PeerId>> bottlenecks_;  // a saturated link before each subscriber
  std::set<PeerId> answered_, unheard_;
  std::map<PeerId, report::KnownSubscriber> known_;
  std::set<std::string> running_;  // the names of cursors
  std::map<std::string, report::TracedCursor> cursors_;
};

}  // namespace

void assemble_trace(const TraceAnswers& answers, EventTree& tree) { TraceAssembly{answers, tree}.run(); }

}  // namespace boato
