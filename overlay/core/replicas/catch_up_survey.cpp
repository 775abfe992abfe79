// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/catch_up_survey.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/replicas/replica_state.hpp"

#include <chrono>

namespace boato {
namespace {

constexpr Duration survey_ask_every = std::chrono::milliseconds{50};
constexpr Duration survey_dial_every = std::chrono::seconds{1};
constexpr Duration survey_lifetime = std::chrono::seconds{10};

// After a crash, this replica would need the former ones again, which may delete their copies on its word.
bool has_unsynced_mark(const TopicState& topic) {
  return (topic.replica() && topic.replication->journal->is_saving(topic.replication->holder->log())) ||
         (topic.ordering && has_unsynced_mark(topic.channel()));
}

}  // namespace

bool CatchUpSurvey::has_caught_up(Time now, TopicTag tag, std::uint64_t configuration) const {
  const TopicState* topic = topics_.find(tag);
  return topic && topic->replica() && topic->replication->number == configuration && !peer_.leaving &&
         (!topic->on_disk() || (topic->replication->journal->probe(now) && !has_unsynced_mark(*topic))) &&
         replica_state(now, *topic).is_current();
}

CatchUpSurvey::Tally CatchUpSurvey::poll(Time now, const TopicRecord& record, Time since) {
  Survey& survey = surveys_[record.tag];
  if (survey.configuration != record.configuration()) survey = {record.configuration()};
  const bool asks = now >= survey.ask_at, dials = now >= survey.dial_at;
  if (asks) survey.ask_at = now + survey_ask_every;
  if (dials) survey.dial_at = now + survey_dial_every;
  Tally tally;
  for (const PeerId& replica : record.replicas.voters()) {
    const LinkInfo* link = peer_.links.find(replica);
    const auto confirmed = survey.confirmed_at.find(replica);
    if (replica == peer_.self.id) {
      (has_caught_up(now, record.tag, survey.configuration) ? tally.caught_up : tally.lagging)
          .push_back(replica);
    } else if (!link) {
      tally.absent.push_back(replica);
      if (dials) peer_.dial_replica(record, replica);
    } else if ((link->flags & wire::flag_lifecycle) == 0) {
      tally.untold.push_back(replica);
    } else if (confirmed != survey.confirmed_at.end() && confirmed->second >= std::max(since, link->since)) {
      tally.caught_up.push_back(replica);
    } else {
      tally.lagging.push_back(replica);
      if (asks) peer_.fx.send(link->id, Flow::control, wire::TransferQuery{record.tag, survey.configuration});
    }
  }
  return tally;
}

void CatchUpSurvey::expire(Time now) {
  std::erase_if(surveys_, [&](const auto& entry) { return now - entry.second.ask_at > survey_lifetime; });
}

void CatchUpSurvey::on(Time now, const LinkInfo& from, const wire::TransferQuery& message) {
  if (has_caught_up(now, message.topic, message.configuration))
    peer_.fx.send(from.id, Flow::control, wire::TransferDone{message.topic, message.configuration});
}

void CatchUpSurvey::on(Time now, const LinkInfo& from, const wire::TransferDone& message) {
  const auto at = surveys_.find(message.topic);
  const TopicRecord* record = peer_.directory.find(message.topic);
  if (at != surveys_.end() && at->second.configuration == message.configuration && record &&
      record->replicas.has(from.peer))
    at->second.confirmed_at[from.peer] = now;
}

}  // namespace boato
