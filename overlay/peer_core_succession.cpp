// SPDX-License-Identifier: Apache-2.0
// Topics whose replicas change: what their voters decide, how newcomers get ready, and what everybody does
// when there are others.
#include "overlay/base/mix.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/base/text.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/topic_state.hpp"
#include "overlay/wire/contract.hpp"

namespace boato {

// This peer is a replica of a topic that is older than its process, and its store knew nothing of it; or knew
// that it did not know yet.
bool PeerCore::has_lost(const TopicRecord& record, const StoredTopic* stored) const {
  return record.contract.durability == Durability::disk && record.replicas.has(self_.id) &&
         record.replicas.size() > 1 &&
         (stored ? stored->whole == 0 : record.created_us < self_.incarnation.raw()) && !BOATO_MUTANT(417);
}

// The replicas of an order channel are those of its topic.
void PeerCore::begin_succession(Time now, TopicState& topic, const TopicRecord& record,
                                const StoredTopic* stored) {
  Replication& r = *topic.replication;
  const bool disk = topic.contract.durability == Durability::disk, decided = wire::is_decided(topic.contract);
  r.lost = has_lost(record, stored);
  r.whole = !disk ? r.number : r.lost ? 0 : stored ? stored->whole : r.number == 1 ? 1 : 0;
  if ((!disk && !decided) || topic.numbers) return;
  r.succession.emplace(Succession::Context{config_.replication.succession, self_, links_, r.set, r.number,
                                           r.founding, topic.tag, topic.contract.replicas, decided},
                       Rng{mix(topic.tag.raw() + ring_place(self_.id))});
  if (stored) r.succession->recover(stored->promised, bytes(stored->genesis));
  r.succession->start(now);
}

// What a replica has to know again after a start. `word`: somebody waits until it is on disk.
void PeerCore::save_founding(TopicState& topic, const TopicRecord* record, std::uint64_t word) {
  const Replication& r = *topic.replication;
  LogMeta meta;
  meta.cid = r.number;
  meta.applied = r.whole;
  if (r.succession) meta.promised = r.succession->promised();
  if (record) {
    std::vector<std::byte> founding;
    append_founding(*record, founding);
    if (r.succession)
      founding.insert(founding.end(), r.succession->kept().begin(), r.succession->kept().end());
    meta.config = text(founding);
  }
  journal_of(topic).save(r.holder->log(), std::move(meta), topic.tag, word);
}

void PeerCore::on_nominate(Time now, const LinkInfo& from, const wire::Nominate& m) {
  if (m.step == wire::NominateStep::ready) return get_ready(now, from, m);
  TopicState* topic = find(m.topic);
  if (!topic || !topic->replica() || !topic->replication->succession) return no_topic(from, m.topic);
  Replication& r = *topic->replication;
  if (r.succession->by_log()) return appoint_voters(now, *topic, from, m);
  r.succession->on(from, m, r.is_whole(), fx_);
  if (const std::uint64_t word = r.succession->take_unsaved())
    save_founding(*topic, directory_.find(m.topic), word);
}

// Whether it holds what they do; begins to take it over.
bool PeerCore::inherits(Time now, TopicState& topic, const wire::ReplicaSet& former) {
  if (!topic.telling) return !topic.replication->holder->fetches();
  auto& inheritance = topic.telling->inheritance;
  if (!inheritance) inherit(now, topic, former, 0);
  touch(now, topic);
  return inheritance->done();
}

// A replica wants this peer to be one, too: it answers once it holds what they do.
void PeerCore::get_ready(Time now, const LinkInfo& from, const wire::Nominate& m) {
  const auto next = wire::ReplicaSet::parse(m.replicas);
  if (!next) return malformed(from);
  const TopicRecord* record = directory_.find(m.topic);
  if (!record || !next->has(self_.id) || !record->replicas.has(from.peer) || leaving_ ||
      record->configuration() + 1 != m.number || !may_keep(record->contract) ||
      (record->contract.durability != Durability::disk && !wire::is_decided(record->contract)))
    return;  // it asks again, when we know more
  TopicState* topic = find(m.topic);
  if (!topic && topics_.size() >= config_.topics_max)
    return fx_.drop(DropReason::directory_full, m.topic, from.peer);
  if (!topic) topic = &open(now, *record);
  if (!topic->replica()) become_replica(now, *topic, *record);
  if (!topic->replica()) return;
  bool ready = inherits(now, *topic, record->replicas);
  if (ready && topic->ordering) {
    become_voter(now, *topic, *record);
    ready = topic->ordering->channel->replica() && inherits(now, *topic->ordering->channel, record->replicas);
  }
  if (ready)
    fx_.send(from.id, Flow::control, wire::Nominated{m.topic, m.number, m.step, m.round, true, 0, {}});
  use(now, *topic);
  touch(now, *topic);
}

void PeerCore::on_nominated(Time now, const LinkInfo& from, const wire::Nominated& m) {
  TopicState* topic = find(m.topic);
  if (!topic || !topic->replication || !topic->replication->succession) return no_topic(from, m.topic);
  const std::vector<std::byte> decided = topic->replication->succession->on(now, from, m, fx_);
  if (!decided.empty()) directory_.configure(now, m.topic, decided, active_links(), fx_);
  touch(now, *topic);
}

// This peer keeps the topic from here on. What has passed already it gets from the others.
void PeerCore::become_replica(Time now, TopicState& topic, const TopicRecord& record) {
  begin_holding(now, topic, record, true);
  if (!topic.replica()) return;
  take_over(now, topic);
  use(now, topic);  // it wants events now, whatever the application wants
  if (topic.started) topic.multicast.take_all(now);
  announce(now, topic);
}

void PeerCore::take_over(Time now, TopicState& topic) {
  topic.streams.each([&](StreamIndex, const Stream& s) {
    if (s.named()) topic.replication->holder->passed(now, s.tag(), s.key(), s.highest());
  });
}

void PeerCore::inherit(Time now, TopicState& topic, const wire::ReplicaSet& former, std::uint64_t number) {
  Replication& r = *topic.replication;
  topic.telling->inheritance.emplace(
      Inheritance::Context{config_.past, self_, links_, topic.tag, topic.id, *r.holder, journal_}, former,
      r.set, number,
      r.lost        ? Inheritance::Own::lost
      : r.whole > 0 ? Inheritance::Own::former
                    : Inheritance::Own::nothing);
  topic.telling->inheritance->start(now);
}

// Its replicas have decided who follows them.
void PeerCore::change_replicas(Time now, TopicState& topic, const TopicRecord& record) {
  Replication& r = *topic.replication;
  if (r.number >= record.configuration()) return;
  const wire::ReplicaSet before = std::exchange(r.set, record.replicas);
  r.number = record.configuration();
  r.settling.reseat(before);
  for (auto& reading : topic.readings) reading->ask_anew(now);
  if (r.succession) r.succession->on_change(now);
  r.wake(now);
  if (!r.holder && r.set.has(self_.id) && !topic.numbers) become_replica(now, topic, record);
  if (topic.contract.durability == Durability::memory) r.whole = r.number;
  if (topic.replica()) {
    save_founding(topic, &record);
    if (topic.telling && r.set.has(self_.id)) inherit(now, topic, record.former(), r.number);
    own_held(topic);
  }
  if (topic.ordering) change_voters(now, topic, record);
  touch(now, topic);
}

void PeerCore::on_succession_deadline(Time now, TopicState& topic) {
  Replication& r = *topic.replication;
  if (auto* inheritance =
          topic.telling && topic.telling->inheritance ? &*topic.telling->inheritance : nullptr) {
    inheritance->on_deadline(now, fx_);
    if (inheritance->done() && inheritance->number() == r.number) {
      r.whole = r.number;
      r.lost = false;
      topic.telling->inheritance.reset();
      save_founding(topic, directory_.find(topic.tag));
    }
  }
  if (!r.succession || r.succession->next_deadline() > now) return;
  bool whole = r.is_whole();
  if (r.succession->by_log()) {
    const Seats* decided =
        topic.ordering && topic.ordering->sequencer ? topic.ordering->sequencer->configuration() : nullptr;
    if (decided) spread_voters(now, topic);
    whole =
        whole && decided && decided->number == r.number && topic.ordering->channel->replication->is_whole();
  }
  r.succession->on_deadline(
      now, whole, [&](std::span<const PeerId> stay) { return choose(topic.id, topic.contract, stay); }, fx_);
  r.succession->each_far([&](const PeerId& peer) {
    if (const auto addresses = addresses_of(topic, peer); !addresses.empty()) fx_.dial({peer, addresses});
  });
}

}  // namespace boato
