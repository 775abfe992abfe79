// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/local_replicas.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/replicas/duty_leader.hpp"
#include "overlay/core/replicas/replica_storage.hpp"
#include "overlay/core/replicas/topic_sealing.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/sequencer/order_voter.hpp"

namespace boato {

std::vector<TopicTag> LocalReplicas::take_opened(std::string_view prefix) {
  std::vector<TopicTag> tags;
  for (const TopicTag tag : std::exchange(peer_.replicas_opened, {}))
    if (const TopicState* topic = topics_.find(tag); topic && topic->name.starts_with(prefix))
      tags.push_back(tag);
  return tags;
}

bool LocalReplicas::has_opened() const { return !peer_.replicas_opened.empty(); }

std::optional<ReplicaStanding> LocalReplicas::standing(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  if (!topic || !topic->replica()) return std::nullopt;
  const Replication& replication = *topic->replication;
  ReplicaStanding standing{replication.set.has(peer_.self.id), replication.links.minority()};
  standing.leads = duty_leader(peer_, *topic) == peer_.self.id;
  if (topic->ordering) {
    standing.generation = topic->ordering->announced.generation();
    standing.number = topic->channel().multicast.mark();
  }
  return standing;
}

bool LocalReplicas::can_seal(TopicTag tag) const {
  const TopicRecord* record = peer_.directory.find(tag);
  return record && can_seal_topic(peer_, *record);
}

std::optional<VoterLogEnd> LocalReplicas::log_end(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  const OrderVoter* voter = topic && topic->replica() ? topic->voter() : nullptr;
  if (!voter || !voter->has_committed_slot() || topic->replication->lost || voter->view().forked)
    return std::nullopt;
  const Seats& newest = *voter->newest_configuration();
  return VoterLogEnd{newest.number, newest.generation, voter->log().number_at(voter->log().tail() + 1) - 1};
}

std::vector<PeerId> LocalReplicas::possibly_running(TopicTag tag) const {
  std::vector<PeerId> peers;
  if (const TopicState* topic = topics_.find(tag); topic && topic->replication)
    for (const PeerId& replica : topic->replication->set.voters())
      if (!topic->multicast.judge().holders().has_ended(replica)) peers.push_back(replica);
  return peers;
}

std::uint64_t LocalReplicas::events_on_disk(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  if (!topic || !topic->replica() || !topic->on_disk()) return 0;
  return topic->replication->holder->kept().events();
}

void LocalReplicas::read(TopicTag tag, const StreamSpan& span, ReaderId as) {
  const TopicState* topic = topics_.find(tag);
  if (!topic || !topic->replica()) return;
  if (topic->on_disk()) return peer_.fx.read({{}, tag, topic->id, as, {span}});
  StoredEvents& answer = (as == reader ? answers_ : values_).emplace_back(StoredEvents{tag, span, {}});
  storage_.memory().read(topic->id, {span.publisher, span.incarnation}, {next(span.from), span.upto},
                         answer.batches);
}

void LocalReplicas::on_read(const ReadWish& wish, const ReadAnswer& answer) {
  (wish.reader == reader ? answers_ : values_).push_back({wish.topic, wish.ranges.front(), answer.batches});
}

}  // namespace boato
