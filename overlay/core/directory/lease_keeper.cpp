// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/directory/lease_keeper.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {
namespace {

// A renewal that gains less is an echo of one that was passed on already.
constexpr Duration lease_step = std::chrono::seconds{5};

// A member of release 0.1.0 does not renew leases.
bool has_legacy_contact(const TopicRecord& record) {
  return std::ranges::any_of(record.contacts, [](const TopicContact& contact) {
    wire::StatementView statement;
    wire::RosterEntry entry;
    return wire::parse_statement(contact.statement, statement) &&
           wire::decode_record(statement.body, entry) && (entry.flags & wire::flag_lifecycle) == 0;
  });
}

bool caches_events(const TopicState& topic, const EventCache& cache) {
  bool found = false;
  topic.streams.each([&](StreamIndex index, const Stream& stream) {
    if (found || stream.highest() == Seq{}) return;
    cache.each(topic.slot, index, {Seq{1}, stream.highest()}, [&](const CachedBatch&) {
      found = true;
      return false;
    });
  });
  return found;
}

// A member that vanished within the retention may return with events.
bool awaits_lost_member(Time now, const TopicState& topic) {
  return std::ranges::any_of(topic.members().gone(), [&](const Gone& gone) {
    return (gone.last->flags & wire::flag_leaving) == 0 && now - gone.since < topic.contract().retain_for;
  });
}

}  // namespace

bool LeaseKeeper::enabled() const { return (peer_.self.flags & wire::flag_lifecycle) != 0 && !peer_.leaving; }

// Retained events give way when the table is crowded, as they do when the cache is full.
bool LeaseKeeper::is_used(Time now, const TopicState& topic) const {
  // The parent decides when a leaf's topic ends.
  if (topic.roster().has_sponsor() || (topic.leaves && topic.leaves->name_topic())) return true;
  if (topic.uses.named() || topic.misses_events()) return true;
  return !topics_.crowded() && (caches_events(topic, peer_.cache) || awaits_lost_member(now, topic));
}

// The lease grows with the time of use. A short-lived name then ends soon, and a long-lived one needs few
// renewals and outlasts a partition.
bool LeaseKeeper::renew(Time now, const TopicState& topic) {
  const TopicRecord* record = topic.opening.implicit ? peer_.directory.find(topic.tag) : nullptr;
  if (!record || !record->implicit) return false;
  const DirectoryConfig& config = peer_.config.directory;
  const Duration length = std::clamp((now - topic.opening.at) / 4, config.lease_min, config.lease_max);
  Leases& leases = peer_.directory.leases();
  if (3 * leases.remaining(now, topic.tag) > 2 * length || !is_used(now, topic)) return false;
  leases.grant(now, topic.tag, length);
  return !topic.roster().has_sponsor();
}

void LeaseKeeper::on_opened(Time now, TopicTag tag) {
  if (const TopicState* topic = topics_.find(tag); topic && enabled() && renew(now, *topic))
    send(now, {&tag, 1}, peer_.active_links());
}

void LeaseKeeper::on_active_changed(Time now) {
  if (!enabled() || peer_.self.is_leaf()) return;
  const auto active = peer_.active_links();
  std::vector<LinkId> added{active.begin(), active.end()};
  const std::vector<LinkId> before = std::exchange(neighbours_, added);
  std::erase_if(added, [&](LinkId link) { return std::ranges::count(before, link) > 0; });
  if (added.empty()) return;
  std::vector<TopicTag> tags;
  peer_.directory.each([&](const TopicRecord& record) {
    if (record.implicit) tags.push_back(record.tag);
  });
  send(now, tags, added);
}

void LeaseKeeper::on(Time now, const LinkInfo& from, const wire::TopicLeases& message) {
  Leases& leases = peer_.directory.leases();
  std::vector<TopicTag> extended;
  wire::TopicNames unknown;
  for (const wire::TopicLease& lease : message.leases) {
    const auto length =
        std::min<Duration>(std::chrono::milliseconds{lease.lease_ms}, peer_.config.directory.lease_max);
    if (length < leases.remaining(now, lease.topic) + lease_step) continue;
    const TopicRecord* record = peer_.directory.find(lease.topic);
    if (!record) unknown.topics.push_back({lease.topic, 0});
    if (!record || !record->implicit) continue;
    leases.grant(now, lease.topic, length);
    extended.push_back(lease.topic);
  }
  send(now, extended, peer_.active_links(), from.id);
  // A peer that has just started gets all records from its first comparison.
  if (!unknown.topics.empty() && peer_.directory.compared())
    peer_.directory.on(now, from, unknown, peer_.active_links(), peer_.fx);
}

void LeaseKeeper::sweep(Time now) {
  if (!enabled() || now < swept_at_ + lease_step) return;
  const Duration lease_min = peer_.config.directory.lease_min;
  const bool was_suspended = now - std::exchange(swept_at_, now) > 3 * lease_step;
  if (was_suspended || now < peer_.reach.isolated_until() || peer_.reach.is_split_evenly())
    hold_until_ = now + lease_min;
  std::vector<TopicTag> renewed;
  for (const auto& topic : topics_.all())
    if (!topic->is_channel() && renew(now, *topic)) renewed.push_back(topic->tag);
  send(now, renewed, peer_.active_links());
  if (now >= hold_until_) release_expired(now);
  manager_.retry_patterns(now);
}

void LeaseKeeper::release_expired(Time now) {
  std::vector<TopicTag> expired;
  peer_.directory.each([&](const TopicRecord& record) {
    if (record.implicit && peer_.directory.leases().remaining(now, record.tag) == Duration{0} &&
        !has_legacy_contact(record))
      expired.push_back(record.tag);
  });
  for (const TopicTag tag : expired) {
    if (const TopicRecord* record = peer_.directory.find(tag)) peer_.watches.outdate(record->name);
    // The record goes first. A farewell in it would be pushed to peers that have released it already.
    peer_.directory.release(tag);
    if (TopicState* topic = topics_.edit(tag)) manager_.destroy_expired(now, *topic);
    peer_.fx.tell({TopicNotice::Kind::ended, tag, {}, 0, {}});
  }
}

void LeaseKeeper::send(Time now, std::span<const TopicTag> tags, std::span<const LinkId> links,
                       LinkId except) {
  std::vector<LinkId> to;
  for (const LinkId id : links)
    if (const LinkInfo* link = peer_.links.find(id);
        link && id != except && (link->flags & wire::flag_lifecycle) != 0)
      to.push_back(id);
  while (!tags.empty() && !to.empty()) {
    wire::TopicLeases message;
    for (; !tags.empty() && !message.leases.full(); tags = tags.subspan(1))
      message.leases.push_back({tags.front(), peer_.directory.leases().remaining_ms(now, tags.front())});
    peer_.fx.send(to, Flow::repair, message);  // a full control queue would close the link
  }
}

}  // namespace boato
