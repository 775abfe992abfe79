// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/directory/directory_follower.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/membership/spare_contact.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <string>
#include <vector>

namespace boato {

void DirectoryFollower::apply_changes(Time now) {
  Directory& directory = peer_.directory;
  if (directory.changes().empty()) return;
  const std::vector<DirectoryChange> changes{directory.changes().begin(), directory.changes().end()};
  directory.clear_changes();
  for (const DirectoryChange& change : changes) {
    if (change.kind == DirectoryChange::Kind::conflict_lost) opener_.open_now(now, change.topic);
    const TopicRecord* record = directory.find(change.topic);
    if (record && change.kind == DirectoryChange::Kind::replicas) opener_.on_replicas_changed(now, *record);
    TopicState* topic = topics_.edit(change.topic);
    switch (change.kind) {
      case DirectoryChange::Kind::added:
        if (!record) break;
        close_successor(now, *record);
        manager_.on_new_record(now, *record);
        opener_.open_if_replica(now, *record);
        break;
      case DirectoryChange::Kind::contacts:
        if (record && topic) on_contacts(now, *topic, *record);
        break;
      case DirectoryChange::Kind::conflict_lost: on_conflict_lost(now, change.topic, record); break;
      case DirectoryChange::Kind::replicas:
        if (record && topic && topic->replication) reconfigurator_.apply_configuration(now, *topic, *record);
        if (record && !topic) opener_.open_if_replica(now, *record);
        announce_if_survivor(now, change.topic);
        break;
      case DirectoryChange::Kind::updated:
        if (record && topic) reconfigurator_.apply_contract(now, *topic, *record);
        break;
      case DirectoryChange::Kind::removed: on_removed(now, change.topic); break;
    }
  }
}

// A recovery does not name the survivor's addresses, and only they can show later that it has stopped. It
// would otherwise announce them when its roster is ready, which takes seconds if all earlier contacts are
// gone.
void DirectoryFollower::announce_if_survivor(Time now, TopicTag tag) {
  const TopicRecord* record = peer_.directory.find(tag);
  const TopicState* topic = topics_.find(tag);
  if (record && topic && topic->role.joined() && wire::is_recovery(record->configuration()) &&
      record->stores_contact(peer_.self.id))
    rosters_.announce_contact(now, *topic);
}

void DirectoryFollower::on_contacts(Time now, TopicState& topic, const TopicRecord& record) {
  if (topic.role.outside()) rosters_.find_entry(now, topic);
  if (!topic.role.joined()) return;
  const std::vector<RecordRef> verified = rosters_.keep_verified_contacts(now, record);
  for (const Bytes entry : contact_entries(record)) topic.roster().on_contact(now, entry, peer_.fx);
  rosters_.apply_roster_changes(now, topic);
}

// The notices here and in on_removed are also sent for a topic that is not open. It may belong to a domain,
// and only the host knows whether the application uses it.
void DirectoryFollower::on_conflict_lost(Time now, TopicTag tag, const TopicRecord* winner) {
  peer_.fx.count(Counter::directory_conflicts);
  TopicState* topic = topics_.edit(tag);
  if (winner && !winner->understood()) {
    peer_.fx.tell({TopicNotice::Kind::refused, tag, winner->creator, 0,
                   winner->name + " needs a later release of boato"});
    if (topic) manager_.destroy(now, *topic);
    return;
  }
  if (winner && topic && topic->replica() && topic->replication->founding != winner->genesis_hash)
    peer_.fx.tell({TopicNotice::Kind::overruled, tag, winner->creator, 0, {}});
  // A restored topic has another log, and an outbox sends again what the former replicas have not confirmed.
  const bool starts_anew = winner && topic && topic->replication &&
                           topic->replication->founding != winner->genesis_hash &&
                           (winner->is_restored() || mover_.has_outbox(*topic));
  if (winner && topic && winner->accepts(topic->contract()) && !starts_anew) {
    if (topic->replication) reconfigurator_.adopt_record(now, *topic, *winner);
    return;
  }
  if (winner && topic && TopicManager::is_supported(winner->contract)) {
    mover_.move(now, *topic, *winner);
    return manager_.on_new_record(now, *winner);
  }
  const std::string name = topic ? topic->name : winner ? winner->name : "the topic";
  peer_.fx.tell({TopicNotice::Kind::refused, tag, winner ? winner->creator : PeerId{}, 0,
                 "another declaration of " + name + " is older: open it again with its contract"});
  const bool was_open = topic != nullptr;
  if (was_open) manager_.destroy(now, *topic);
  if (!winner) return;
  if (was_open) opener_.open_if_replica(now, *winner);
  manager_.on_new_record(now, *winner);  // pattern subscribers follow the winner
  if (!was_open) opener_.open_if_replica(now, *winner);
}

// The name may have been used again after its implicit topic was removed. A declaration that arrives late
// takes the name back.
void DirectoryFollower::close_successor(Time now, const TopicRecord& record) {
  for (const TopicRecord* later : peer_.directory.lives(record.name)) {
    TopicState* successor = later->life > record.life ? topics_.edit(later->tag) : nullptr;
    if (!successor) continue;
    peer_.fx.tell({TopicNotice::Kind::refused, successor->tag, record.creator, 0, reason_of_move(record)});
    // A publisher that has already opened the earlier life has chosen its next number.
    if (const TopicState* earlier = topics_.find(record.tag); !earlier || !earlier->uses.publishes())
      manager_.stream_ends().note(now, record.tag, successor->own_stream.last());
    manager_.destroy(now, *successor);
  }
}

void DirectoryFollower::on_removed(Time now, TopicTag tag) {
  TopicState* topic = topics_.edit(tag);
  if (topic) replicas_.delete_stored(*topic);
  if (peer_.unopened.erase(tag) > 0) channels_.delete_removed_log(tag);
  peer_.fx.tell(
      {TopicNotice::Kind::refused, tag, {}, 0, (topic ? topic->name : "the topic") + " was removed"});
  if (topic) manager_.destroy(now, *topic);
  // The remover may not have known of a later life of the name. Patterns must then return to that one.
  const TopicRecord* removed = peer_.directory.find_removed(tag);
  if (const TopicRecord* successor = removed ? peer_.directory.find(removed->name) : nullptr)
    manager_.on_new_record(now, *successor);
}

}  // namespace boato
