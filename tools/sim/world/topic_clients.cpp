// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/topic_clients.hpp"

#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/interest/summariser.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/parse/topic_pattern.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

constexpr Duration open_retry_interval = std::chrono::milliseconds{100};
constexpr std::uint32_t creator_links_min = 2;  // The creator chooses the voters among its neighbours.

}  // namespace

void TopicClients::open(std::uint32_t index, std::uint32_t topic, Use use) {
  const SimPeer& peer = cluster_.peers[index];
  if (!cluster_.subscriptions.add(index, topic, use) || !peer.up()) return;
  const std::optional<Filter>& filter = cluster_.subscriptions.find(index, topic)->filter;
  open_when_allowed(peer, {topic, use == Use::subscribe, use == Use::publish, filter}, cluster_.now());
  stepper_.finish_step(peer);
}

void TopicClients::subscribe_pattern(std::uint32_t index, const std::string& pattern) {
  const SimPeer& peer = cluster_.peers[index];
  cluster_.subscriptions.add_pattern(index, pattern);
  if (!peer.up()) return;
  BOATO_CHECK(peer.core().subscribe_pattern(peer.now(), pattern));
  stepper_.finish_step(peer);
}

void TopicClients::on_start(const SimPeer& peer) {
  for (const std::string& pattern : cluster_.subscriptions.patterns(peer.index()))
    BOATO_CHECK(peer.core().subscribe_pattern(peer.now(), pattern));
  if (peer.index() < cluster_.options.seeds || cluster_.now() >= cluster_.options.introduce_at)
    open_listed(peer);
}

void TopicClients::open_listed(const SimPeer& peer) {
  for (const TopicUse& use : cluster_.subscriptions.topics(peer.index()))
    open_when_allowed(peer, use, cluster_.now());
}

// The first serving peer that uses the topic creates it, once it has enough neighbours.
bool TopicClients::may_create(const SimPeer& peer, const SimTopic& topic) const {
  const auto stores_record = [&](const auto& entry) {
    return !cluster_.peers[entry.first].departed() &&
           std::ranges::any_of(entry.second.state(), [&](const StoredTopic& stored) {
             return !stored.genesis.empty() && tag_of(stored.topic) == topic.tag;
           });
  };
  // A topic on disk returns with its replicas.
  if (topic.created && topic.contract.durability == Durability::disk &&
      std::ranges::any_of(cluster_.disks.all(), stores_record))
    return false;
  for (std::uint32_t earlier = 0; earlier < peer.index(); ++earlier)
    if (cluster_.peers[earlier].serving() && cluster_.subscriptions.uses(earlier, topic.index)) return false;
  return peer.self().is_leaf()
             ? peer.core().joined()
             : peer.core().links().size() >= std::min(creator_links_min, cluster_.peers.size() - 1);
}

bool TopicClients::may_open(const SimPeer& peer, const SimTopic& topic, Time requested) const {
  PeerCore& core = peer.core();
  const std::string& domain = topic.contract.domain;
  if (peer.self().is_leaf() && (peer.paused() || !core.look_up(peer.now(), topic.name))) return false;
  const bool known = core.directory().find(domain.empty() ? topic.name : domain) != nullptr;
  if (!known && !domain.empty()) return false;
  // Two creation records of a topic with voters would start two logs, and one of them would be discarded.
  if (!known && wire::is_decided(topic.contract) && !may_create(peer, topic)) return false;
  // Like a host, the application creates an unknown topic only after the neighbours have been asked for it.
  const bool looked_up = known || core.settled() || cluster_.now() >= requested + core.settle_within();
  return cluster_.options.hasty || (looked_up && !peer.paused());
}

void TopicClients::open_when_allowed(const SimPeer& peer, const TopicUse& use, Time requested) {
  if (may_open(peer, cluster_.topics[use.topic], requested)) {
    if (use.subscribe) open_now(peer, use, Use::subscribe);
    if (use.publish) open_now(peer, use, Use::publish);
    return;
  }
  cluster_.scheduler.after(open_retry_interval, [this, &peer, process = peer.process(), use, requested] {
    const TopicUse* current = cluster_.subscriptions.find(peer.index(), use.topic);
    if (!cluster_.peers.staying(process) || !current) return;
    open_when_allowed(
        peer,
        {use.topic, use.subscribe && current->subscribe, use.publish && current->publish, current->filter},
        requested);
    stepper_.finish_step(peer);
  });
}

void TopicClients::open_now(const SimPeer& peer, const TopicUse& use, Use purpose) {
  const SimTopic& topic = cluster_.topics[use.topic];
  const std::string interest = text_of(use.filter.value_or(Filter{}));
  const auto tag =
      peer.core().open_topic(peer.now(), topic.name, topic.declared, purpose, {.interest = interest});
  if (!tag && (tag.error() == Errc::no_quorum || tag.error() == Errc::would_block)) {
    // The storage nodes have not agreed on the creation yet.
    return cluster_.scheduler.after(
        open_retry_interval, [this, &peer, process = peer.process(), use, purpose] {
          if (!cluster_.peers.staying(process) || !cluster_.subscriptions.uses(peer.index(), use.topic))
            return;
          const auto& filter = cluster_.subscriptions.find(peer.index(), use.topic)->filter;
          open_now(peer, {use.topic, use.subscribe, use.publish, filter}, purpose);
          stepper_.finish_step(peer);
        });
  }
  if (!tag)
    return reporter_.violation("open", peer.index(),
                               "may not open " + topic.name + ": " + std::string{to_string(tag.error())});
  if (!topic.created) record_creation(topic, *tag);
  if (purpose == Use::subscribe) {
    ghost_.opened(cluster_.now(), peer.index(), topic.ghost_index);
    apply_filter(peer, use);
  } else if (topic.preview_order) {
    BOATO_CHECK(
        peer.core().open_topic(peer.now(), topic.name, {}, Use::subscribe, {.order = topic.preview_order}));
  }
}

void TopicClients::record_creation(const SimTopic& topic, TopicTag tag) {
  const auto domain = std::ranges::find(cluster_.topics, topic.contract.domain, &SimTopic::name);
  const TopicTag domain_tag = domain == cluster_.topics.end() ? TopicTag{} : domain->tag;
  cluster_.topics.set_created(topic.index, tag,
                              ghost_.add_topic(tag, topic.contract, domain_tag, topic.index));
}

void TopicClients::close(std::uint32_t index, std::uint32_t topic) {
  const SimPeer& peer = cluster_.peers[index];
  const SimTopic& closed = cluster_.topics[topic];
  const std::optional<TopicUse> use = cluster_.subscriptions.remove(index, topic);
  if (!use || !peer.up() || !closed.created || !peer.core().topic(closed.tag)) return;
  if (use->subscribe) {
    // The oracle has one subscription for all topics of a domain.
    const bool stays_in_domain =
        std::ranges::any_of(cluster_.subscriptions.topics(index), [&](const TopicUse& other) {
          return other.subscribe && cluster_.topics[other.topic].tag == closed.tag;
        });
    const bool is_matched = std::ranges::any_of(
        cluster_.subscriptions.patterns(index),
        [&](const std::string& pattern) { return pattern_reaches(pattern, closed.name); });
    if (!stays_in_domain && !is_matched) ghost_.closed(cluster_.now(), index, closed.ghost_index);
    peer.core().close_topic(peer.now(), closed.tag, Use::subscribe);
  }
  if (use->publish) peer.core().close_topic(peer.now(), closed.tag, Use::publish);
  stepper_.finish_step(peer);
}

void TopicClients::set_filter(std::uint32_t index, std::uint32_t topic, const Filter& filter) {
  const SimPeer& peer = cluster_.peers[index];
  if (peer.paused()) return;
  cluster_.subscriptions.set_filter(index, topic, filter);
  const TopicUse* use = cluster_.subscriptions.find(index, topic);
  if (!use || !use->subscribe || !peer.serving()) return;
  apply_filter(peer, *use);
  stepper_.finish_step(peer);
}

// The application's filter and the core's interest change at the same instant.
void TopicClients::apply_filter(const SimPeer& peer, const TopicUse& use) {
  const SimTopic& topic = cluster_.topics[use.topic];
  if (!use.filter || !topic.created || ghost_.subscribed_since(peer.index(), topic.ghost_index) == never)
    return;
  ghost_.filtered(cluster_.now(), peer.index(), topic.ghost_index, *use.filter);
  update_interest(peer, use);
}

// A history reader continues with live events, and receives only those that match the peer's interest.
void TopicClients::update_interest(const SimPeer& peer, const TopicUse& use) {
  if (!use.filter) return;  // The peer already receives every event.
  std::string interest = text_of(*use.filter);
  for (const SimReader& reader : cluster_.readers.all()) {
    if (reader.process != peer.process() || reader.topic != use.topic) continue;
    interest.insert(0, "(").append(") OR (").append(text_of(reader.filter.value_or(Filter{}))).append(")");
  }
  const TopicTag tag = cluster_.topics[use.topic].tag;
  if (cluster_.options.sites == 0 || peer.index() % 2 == 0 || interest.find("TRUE") != std::string::npos) {
    BOATO_CHECK(peer.core().set_interest(peer.now(), tag, interest));
    return;
  }
  const auto predicate = Predicate::parse(interest);
  const auto summary = summarise(std::array{&*predicate});
  BOATO_CHECK(peer.core().set_interest(peer.now(), tag, *summary, {}));
}

void TopicClients::change_attribute(std::uint32_t index) {
  SimPeer& peer = cluster_.peers[index];
  if (peer.leaving() || peer.paused()) return;
  const auto value = static_cast<std::int32_t>(cluster_.rng.below(member_values));
  peer.set_attribute({"a", std::int64_t{value}});
  ghost_.said(cluster_.now(), index, value);
  cluster_.trace.log(index, "sets a = " + std::to_string(value));
  if (!peer.up()) return;
  peer.core().on_attributes(peer.now());
  stepper_.finish_step(peer);
}

}  // namespace boato::sim
