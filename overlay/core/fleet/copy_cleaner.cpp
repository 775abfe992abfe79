// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/copy_cleaner.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

// A proposer repeats its nomination more often than this.
constexpr Duration nomination_lifetime = std::chrono::minutes{1};
constexpr Duration confirmation_lifetime = std::chrono::seconds{5};

// A recovery takes nothing over, so a replica from before it may hold events that no other one has.
bool was_replaced_by_quorum(const TopicRecord& record, const PeerId& replica) {
  for (auto change = record.changes.rbegin(); change != record.changes.rend(); ++change) {
    if (change->has(replica)) return true;
    if (wire::is_recovery(change->number)) return false;
  }
  return record.founders.has(replica);
}

}  // namespace

// A copy from another creation of the topic was never passed on either, so it stays too.
bool CopyCleaner::is_redundant(Time now, const TopicState& topic, const TopicRecord& record) const {
  const Replication& r = *topic.replication;
  if (r.set.has(peer_.self.id) || r.number != record.configuration()) return false;
  if (r.nominated_at != never && now - r.nominated_at < nomination_lifetime) return false;
  return r.began_as_nominee || was_replaced_by_quorum(record, peer_.self.id);
}

void CopyCleaner::sweep(Time now) {
  if (peer_.leaving || peer_.handing_over) return;
  for (const TopicState* topic : topics_.edited_since(seen_edits_))
    if (topic->replica() && !topic->replication->set.has(peer_.self.id)) copies_.insert(topic->tag);
  std::erase_if(copies_, [&](TopicTag tag) {
    const TopicState* topic = topics_.find(tag);
    return !topic || !topic->replica() || topic->replication->set.has(peer_.self.id);
  });
  std::erase_if(unnumbered_, [&](const auto& entry) { return !copies_.contains(entry.first); });
  std::vector<TopicTag> redundant;
  for (const TopicTag tag : copies_) {
    const TopicState* topic = topics_.find(tag);
    const TopicRecord* record = peer_.directory.find(tag);
    if (record && is_redundant(now, *topic, *record) &&
        survey_.poll(now, *record, now - confirmation_lifetime).caught_up.size() == record->replicas.size())
      redundant.push_back(topic->tag);
  }
  for (const TopicTag tag : redundant) {
    TopicState& topic = *topics_.edit(tag);
    topic.replication->has_surplus = false;
    const bool has_events = offer_copy(topic), has_numbers = topic.ordering && offer_copy(topic.channel());
    if (!has_events && !has_numbers && !keep_for_numbers(topic)) delete_copy(now, topic);
  }
}

bool CopyCleaner::offer_copy(TopicState& topic) {
  if (!topic.on_disk() || !topic.replica()) return false;
  Holder& log = *topic.replication->holder;
  std::optional<Coverage>& coverage = topic.history_server->coverage;
  if (!coverage) coverage.emplace(log.kept(), topic.replication->set);
  coverage->drop_expired(log.kept());
  bool is_needed = false;
  for (const auto& [id, replica] : coverage->replicas()) {
    if (replica.missing.empty()) continue;
    is_needed = true;
    const LinkInfo* link = peer_.links.find(id);
    if (!link || link->repair_backlog > 0) continue;
    peer_.fx.send(
        link->id, Flow::control,
        wire::PastAsk{topic.tag, wire::heir_reader, static_cast<std::uint8_t>(PastKind::beginning), 0, {}});
    if (!replica.has_answered) continue;
    topic.application_topic().replication->has_surplus = true;
    const auto pick = static_cast<std::ptrdiff_t>(peer_.rng.below(replica.missing.size()));
    const Coverage::Missing& missing = std::next(replica.missing.begin(), pick)->second;
    log.read(link->id, missing.stream, missing.events, peer_.fx);
  }
  return is_needed;
}

// New replicas in memory count as caught up even if they lack events that have no number yet. They fetch
// those from this copy, and a number then shows that a quorum has the event.
bool CopyCleaner::keep_for_numbers(const TopicState& topic) {
  if (topic.transfers_state() || !topic.ordering) return false;
  const KeptStreams& copy = topic.replication->holder->kept();
  const auto [entry, is_new] = unnumbered_.try_emplace(topic.tag);
  std::map<StreamTag, Seq>& last_events = entry->second;
  if (is_new)
    for (const KeptStream& kept : copy.all()) last_events[kept.tag] = kept.stored.frontier();
  const OrderLog* log = topic.voter() ? &topic.voter()->log() : nullptr;
  std::erase_if(last_events, [&](const auto& last) {
    const KeptStream* kept = copy.find(last.first);
    return !kept || std::max(kept->floor, kept->announced) >= last.second ||
           (log && (log->decided(kept->key) >= last.second || log->is_over(kept->key)));
  });
  return !last_events.empty();
}

void CopyCleaner::delete_copy(Time now, TopicState& topic) {
  unnumbered_.erase(topic.tag);
  replicas_.release_log(topic);
  peer_.fx.tell({TopicNotice::Kind::copy_deleted, topic.tag, {}, 0, topic.name});
  const bool stays_open = topic.in_use();
  manager_.apply_uses(now, topic);
  if (stays_open) rosters_.announce_interest(now, topic);
}

}  // namespace boato
