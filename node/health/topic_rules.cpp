// SPDX-License-Identifier: Apache-2.0
// The problems of topics, queues and consumer groups.
#include "node/health/rules.hpp"
#include "node/util/reader_names.hpp"
#include "overlay/parse/restore_topic.hpp"

#include <algorithm>

namespace boato::health {
namespace {

// A reader lags if it is behind by so many events, and by more than the topic gets in lag_seconds.
constexpr std::uint64_t reader_lag_least = 1000, replica_lag_least = 10;
constexpr double lag_seconds = 10;
constexpr Duration unconsumed_after = std::chrono::seconds{5};
constexpr std::uint32_t replicas_most = 7;

bool lags(std::uint64_t behind, std::uint64_t least, Rate rate) {
  return behind >= least && static_cast<double>(behind) > lag_seconds * rate.value_or(0);
}

Subject queue_subject(const std::string& name, const QueueRow& queue) {
  const std::string group = group_in(name, queue.options);
  return {group.empty() ? "queue" : "group", group.empty() ? name : group, name};
}

Subject topic_subject(const Overlay& overlay, const std::string& topic) {
  const auto queue = overlay.queues.find(queue_in(topic));
  return queue == overlay.queues.end() ? Subject{"topic", topic, topic}
                                       : queue_subject(queue->first, queue->second);
}

// Names the replicas that are not usable. The problem began when `needed` of their nodes were down.
void add_missing_replicas(const Overlay& overlay, const TopicRow& topic, std::size_t needed,
                          Problem& problem) {
  std::vector<WallTime> down_since;
  for (const ReplicaRow& replica : topic.replicas) {
    if (replica.state != ReplicaRow::State::absent && replica.state != ReplicaRow::State::recovering)
      continue;
    problem.related.push_back(node_subject(overlay, replica.id));
    const auto peer = overlay.peers.find(replica.id);
    if (peer != overlay.peers.end() && peer->second.is_down() && peer->second.info.since != WallTime{})
      down_since.push_back(peer->second.info.since);
  }
  std::ranges::sort(problem.related);
  std::ranges::sort(down_since);
  if (down_since.size() >= needed) problem.since = down_since[needed - 1];
  problem.cause += problem.related.empty() ? "." : "; missing: " + list_names(problem.related) + '.';
}

// The replicas of boato's own topics are as many as there are nodes.
std::size_t declared_replicas(const std::string& name, const TopicRow& topic) {
  if (name.starts_with("boato/") && queue_in(name).empty()) return topic.replicas.size();
  const std::uint32_t declared = std::clamp(topic.contract.replicas, 1U, replicas_most);
  return declared - (declared % 2 == 0 ? 1 : 0);
}

void check_replicas(const Overlay& overlay, const std::string& name, const TopicRow& topic,
                    std::vector<Problem>& out) {
  const std::size_t usable = topic.usable(), declared = declared_replicas(name, topic);
  Problem problem{.subjects = {topic_subject(overlay, name)}, .may_be_brief = true};
  if (!topic.has_quorum()) {
    problem.kind = "no_quorum";
    problem.title = "No quorum";
    problem.critical = true;
    problem.cause = usable >= topic.quorum()
                        ? "The replicas run, but no majority of them can vote together"
                        : std::to_string(usable) + " of " + std::to_string(topic.replicas.size()) +
                              " replicas are available, and " + std::to_string(topic.quorum()) +
                              " are needed";
    problem.remedy = "Bring the replicas back. If they are lost for good, run 'boato topic recover'.";
    add_missing_replicas(overlay, topic, topic.replicas.size() - topic.quorum() + 1, problem);
  } else if (usable < declared) {
    problem.kind = "few_replicas";
    problem.title = "Too few replicas";
    problem.cause = std::to_string(usable) + " of " + std::to_string(declared) + " replicas are available";
    add_missing_replicas(overlay, topic, 1, problem);
    problem.remedy = problem.related.empty()
                         ? "Add storage nodes, or declare fewer replicas."
                         : "Bring the node back, or have it replaced with 'boato nodes forget NAME'.";
  } else {
    return;
  }
  out.push_back(std::move(problem));
}

Problem fork_of(const Subject& topic) { return {"fork", "Fork", true, {topic}}; }

void check_lag(const Overlay& overlay, const Subject& subject, const TopicRow& topic,
               std::vector<Problem>& out) {
  for (const ReplicaRow& replica : topic.replicas) {
    if (replica.facts.forked) {
      out.push_back(fork_of(subject));
      out.back().related = {node_subject(overlay, replica.id)};
      out.back().cause =
          "The log of " + overlay.name_of(replica.id) + " contradicts that of another replica.";
      out.back().remedy = "Restart that node with an empty data folder.";
    }
    if (const report::Replica& facts = replica.facts; facts.damaged + facts.destroyed > 0)
      out.push_back({.kind = "replica_damaged",
                     .title = "Replica damaged",
                     .critical = facts.destroyed > 0,
                     .subjects = {subject},
                     .cause = overlay.name_of(replica.id) + " has " +
                              std::to_string(facts.damaged + facts.destroyed) + " damaged events.",
                     .remedy = facts.destroyed > 0
                                   ? "No other replica has them, so readers get a gap. Check the disk."
                                   : "Keep the other replicas running: they repair it. Check the disk.",
                     .related = {node_subject(overlay, replica.id)}});
    const std::uint64_t remaining = replica.facts.remaining_s;
    if (lags(replica.facts.behind, replica_lag_least, remaining > 1 ? Rate{} : topic.events))
      out.push_back(
          {.kind = "replica_lagging",
           .title = "Replica lagging",
           .subjects = {subject},
           .cause = overlay.name_of(replica.id) + " is " + std::to_string(replica.facts.behind) +
                    " events behind" +
                    (remaining > 0 ? ", and catches up in about " + std::to_string(remaining) + " s." : "."),
           .remedy = "Check the disk and the network of that node.",
           .related = {node_subject(overlay, replica.id)},
           .may_be_brief = true});
  }
  for (const report::Cursor& cursor : topic.cursors)
    if (lags(cursor.behind, reader_lag_least, topic.events))
      out.push_back({.kind = "cursor_lagging",
                     .title = "Durable subscription lagging",
                     .subjects = {subject},
                     .cause = cursor_label(cursor.name, cursor.queue) + " is " +
                              std::to_string(cursor.behind) + " events behind.",
                     .remedy = cursor.queue.empty()
                                   ? "Run its subscriber, or delete it with 'boato topic forget'."
                                   : "Check with 'boato queue ls' whether its queue is full.",
                     .may_be_brief = true});
}

void check_queue(const Overlay& overlay, const std::string& name, const QueueRow& queue,
                 std::vector<Problem>& out) {
  if (!queue.figures) return;
  const report::Queue& figures = *queue.figures;
  const std::uint64_t unsettled = figures.waiting + figures.leased;
  if (unsettled == 0) return;
  const Duration age{static_cast<Duration::rep>(
      std::min(figures.oldest_age_us, static_cast<std::uint64_t>(overlay.at.time_since_epoch().count())))};
  const bool is_consumed = figures.consumers > 0 || figures.leased > 0 || queue.acked.value_or(0) > 0;
  Problem problem{.subjects = {queue_subject(name, queue)}, .since = overlay.at - age, .may_be_brief = true};
  problem.cause = std::to_string(unsettled) + (unsettled == 1 ? " message waits." : " messages wait.");
  if (!queue.dead_letters_of.empty() && !is_consumed) {
    problem.kind = "dead_letters";
    problem.title = "Dead letters";
    problem.remedy = "List them with 'boato queue peek'. Send them again with 'boato queue move'.";
    for (const std::string& source : queue.dead_letters_of)
      problem.related.push_back(queue_subject(source, overlay.queues.at(source)));
  } else if (age >= unconsumed_after && !is_consumed) {
    problem.kind = "no_consumers";
    problem.title = "No consumers";
    problem.remedy = "Start a consumer, or remove the queue with 'boato queue rm'.";
  } else if (problem.subjects.front().type == "group" && age >= unconsumed_after &&
             lags(unsettled, reader_lag_least, queue.acked)) {
    problem.kind = "group_lagging";
    problem.title = "Consumer group lagging";
    problem.remedy = "Add members to the group, or check why they are slow.";
  } else {
    return;
  }
  out.push_back(std::move(problem));
}

// Members commit only every few seconds, so the lag of a healthy group follows the rate of its topics.
void check_log_group(const std::string& key, const LogGroupRow& group, std::vector<Problem>& out) {
  if (!lags(group.lag, reader_lag_least, std::max(group.put, group.acked))) return;
  out.push_back(
      {.kind = "group_lagging",
       .title = "Consumer group lagging",
       .subjects = {{"group", group.name, key}},
       .cause = "The " + group.protocol + " group is " + std::to_string(group.lag) + " records behind.",
       .remedy = group.members == 0 ? "Start a member, or delete the group."
                                    : "Add members to the group, or check why they are slow.",
       .may_be_brief = true});
}

void check_member(const Overlay& overlay, const PeerId& id, const report::Topic& topic,
                  std::vector<Problem>& out) {
  if (!topic.awaited.empty()) {
    Problem problem{
        .kind = "repair_waiting",
        .title = "Waiting for missing events",
        .subjects = {topic_subject(overlay, topic.name)},
        .remedy = "Bring those peers back. If a node is lost for good, run 'boato nodes forget NAME'.",
        .may_be_brief = true};
    for (const PeerId& peer : topic.awaited) problem.related.push_back(node_subject(overlay, peer));
    problem.cause =
        overlay.name_of(id) + " cannot reach " + list_names(problem.related) + ", which may hold them.";
    out.push_back(std::move(problem));
  }
  if (topic.replica && topic.replica->has_surplus)
    out.push_back({.kind = "copy_kept",
                   .title = "Former replica still needed",
                   .subjects = {topic_subject(overlay, topic.name)},
                   .cause = overlay.name_of(id) + " has events that a present replica lacks.",
                   .remedy = "Keep that node running until it has sent them.",
                   .related = {node_subject(overlay, id)},
                   .may_be_brief = true});
}

void add_incident(const Overlay& overlay, const report::Incident& incident, std::vector<Problem>& out) {
  Problem problem = fork_of(topic_subject(overlay, incident.topic));
  problem.cause = "Replicas gave the same numbers to different events. The later log has won.";
  if (!incident.is_fork) {
    problem.kind = "name_conflict";
    problem.title = "Name declared twice";
    problem.cause =
        "Two overlays have met, and the older declaration has won. If it is signed and the losing one "
        "was unsigned, the losing topic's stored events have been deleted.";
  }
  problem.remedy = "Check the history for missing or renumbered events. Then run 'boato health resolve " +
                   incident.topic + "'.";
  if (incident.publisher != PeerId{}) {
    problem.kind = "event_conflict";
    problem.title = "Event IDs used twice";
    problem.subjects.push_back(node_subject(overlay, incident.publisher));
    problem.cause = "The publisher sent other events under the IDs of stored ones. They got no receipts.";
    problem.remedy =
        "Upgrade the publisher, and restart it. Then run 'boato health resolve " + incident.topic + "'.";
  }
  problem.since =
      WallTime{Duration{static_cast<Duration::rep>(std::min<std::uint64_t>(incident.at_us, INT64_MAX))}};
  out.push_back(std::move(problem));
}

}  // namespace

void find_topic_problems(const Overlay& overlay, std::vector<Problem>& out) {
  for (const auto& [name, topic] : overlay.topics) {
    if (topic.replicas.empty() || (!topic.contract.domain.empty() && topic.contract.domain != name)) continue;
    if (name == restore_topic)
      out.push_back({.kind = "restore_unfinished",
                     .title = "Restore unfinished",
                     .critical = true,
                     .subjects = {topic_subject(overlay, name)},
                     .cause = "It still runs or was interrupted, so topics and queues lack data.",
                     .remedy = "If it has stopped, repeat 'boato restore' with the same arguments."});
    check_replicas(overlay, name, topic, out);
    check_lag(overlay, topic_subject(overlay, name), topic, out);
  }
  for (const auto& [name, queue] : overlay.queues) check_queue(overlay, name, queue, out);
  for (const auto& [key, group] : overlay.log_groups) check_log_group(key, group, out);
  for (const auto& [id, peer] : overlay.peers) {
    if (!peer.report) continue;
    for (const report::Incident& incident : peer.report->incidents) add_incident(overlay, incident, out);
    for (const report::Topic& topic : peer.report->topics) check_member(overlay, id, topic, out);
  }
}

}  // namespace boato::health
