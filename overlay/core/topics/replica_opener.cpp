// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/topics/replica_opener.hpp"

#include "overlay/base/text.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <array>
#include <chrono>

namespace boato {
namespace {

constexpr Duration opener_poll_every = std::chrono::milliseconds{2};
constexpr Duration opener_quiet_for = std::chrono::milliseconds{100};
// A topic that cannot join delays the next topics only so long.
constexpr Duration opener_join_within = std::chrono::seconds{2};

// The sender of these frames waits for this replica. A new link causes other frames for every idle topic.
// The first field of each is its topic.
constexpr std::array urgent_kinds{wire::Kind::cast,           wire::Kind::cast_to,     wire::Kind::pull,
                                  wire::Kind::start_ask,      wire::Kind::roster_join, wire::Kind::order,
                                  wire::Kind::order_snapshot, wire::Kind::grant_turn,  wire::Kind::nominate,
                                  wire::Kind::past_ask,       wire::Kind::past_read,   wire::Kind::cursor_ask,
                                  wire::Kind::direct,         wire::Kind::canvass,     wire::Kind::prepare,
                                  wire::Kind::leaf_join,      wire::Kind::ended};

}  // namespace

// A peer also opens a topic that only its store knows, because the replicas may lack the stored events.
bool ReplicaOpener::is_replica(const TopicRecord& record) const {
  return !record.replicas.empty() && replicas_.can_replicate(record.contract) && !peer_.leaving &&
         (record.replicas.has(peer_.self.id) || storage_.recovered(record.id));
}

// The replica needs no data from the others, so it can vote as soon as it is opened. The survivor of a
// recovery must announce its addresses at once.
bool ReplicaOpener::is_intact(const TopicRecord& record) const {
  const StoredTopic* stored = storage_.recovered(record.id);
  return is_replica(record) && record.understood() && record.replicas.has(peer_.self.id) && stored &&
         stored->genesis.starts_with(text(record.genesis)) && stored->whole == record.configuration() &&
         !stored->is_rescued && !wire::is_recovery(record.configuration()) &&
         (!wire::is_decided(record.contract) || channels_.stored_voter_has_slot(record, *stored));
}

void ReplicaOpener::start(Time now) {
  last_fetching_ = due_ = now;
  peer_.directory.each([&](const TopicRecord& record) {
    if (is_intact(record) && !topics_.find(record.tag) && peer_.unopened.size() < peer_.config.topics_max)
      peer_.unopened.insert(record.tag);
  });
  if (peer_.unopened.size() <= peer_.config.replicas_opened_at_once) peer_.unopened.clear();
}

void ReplicaOpener::open_if_replica(Time now, const TopicRecord& record) {
  if (!is_replica(record) || peer_.unopened.contains(record.tag)) return;
  if (TopicState* topic = manager_.ensure_open(now, record, record.creator)) manager_.apply_uses(now, *topic);
}

// Topics that the application has opened meanwhile do not take the place of a replica in a full table.
void ReplicaOpener::open_now(Time now, TopicTag tag) {
  if (peer_.unopened.erase(tag) == 0) return;
  if (const TopicRecord* record = peer_.directory.find(tag);
      record && record->understood() && is_replica(*record))
    manager_.apply_uses(now, manager_.instantiate(now, *record));
}

// The directory also reports the earlier changes in a stored record.
void ReplicaOpener::on_replicas_changed(Time now, const TopicRecord& record) {
  const StoredTopic* stored = storage_.recovered(record.id);
  if (!stored || stored->whole != record.configuration()) open_now(now, record.tag);
}

void ReplicaOpener::open_all(Time now) {
  while (!peer_.unopened.empty()) open_now(now, *peer_.unopened.begin());
}

void ReplicaOpener::before_frame(Time now, wire::Kind kind, wire::Cursor fields) {
  if (peer_.unopened.empty() || std::ranges::find(urgent_kinds, kind) == urgent_kinds.end()) return;
  if (std::uint64_t tag = 0; fields.uint(tag)) open_now(now, TopicTag{tag});
}

bool ReplicaOpener::is_done(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  if (!topic || !topic->replication ||
      topic->replication->links.reachable() < topic->replication->set.quorum())
    return true;
  return topic->roster().ready() && !(topic->voter() && topic->voter()->is_waiting());
}

void ReplicaOpener::on_deadline(Time now) {
  if (now < next_deadline()) return;
  due_ = now + opener_poll_every;
  // The neighbours' records name the members through which a topic joins. They arrive in several rounds.
  if (!has_begun_ && !peer_.bootstrapped()) last_fetching_ = now;
  has_begun_ = has_begun_ || now - last_fetching_ >= opener_quiet_for ||
               now - peer_.started >= peer_.bootstrap_timeout();
  if (!has_begun_) return;
  std::erase_if(joining_,
                [&](const Joining& joining) { return joining.until <= now || is_done(joining.topic); });
  while (!peer_.unopened.empty() && joining_.size() < peer_.config.replicas_opened_at_once) {
    joining_.push_back({*peer_.unopened.begin(), now + opener_join_within});
    open_now(now, joining_.back().topic);
  }
}

}  // namespace boato
