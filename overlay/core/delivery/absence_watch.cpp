// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/absence_watch.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/effects/unknown_loss.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/wire/leaf_messages.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

namespace boato {
namespace {

// Other peers declare this one dead after no shorter silence. A running peer sweeps about twice as often.
constexpr Duration suspension_least = MembershipConfig{}.ping_active + MembershipConfig{}.answer_least;
// A silent link and the deaths of the members behind it are noticed within this time.
constexpr Duration silence_noticed_within = std::chrono::seconds{30};
// A member that has not returned so long after the first contact counts as ended, which causes a gap.
constexpr Duration absence_settles_after = std::chrono::seconds{10};
constexpr Duration absence_remembered_for = std::chrono::hours{24};
constexpr Duration catching_up_for = std::chrono::minutes{10};
constexpr std::size_t lost_members_max = 256;

// In a total order, the sequence numbers show every loss. A leaf does not see which links of its parent fall
// silent, so the parent watches for it.
bool needs_absence_watch(const TopicState& topic) {
  return !topic.is_channel() && topic.role.joined() &&
         (topic.uses.delivers() || (topic.leaves && !topic.replication)) &&
         topic.contract().reliability != Reliability::unreliable && !wire::is_total(topic.contract().order);
}

// The roster is outdated until a member or the parent has admitted this peer.
bool awaits_admission(const TopicState& topic) {
  return !topic.roster().ready() || (topic.roster().has_sponsor() && !topic.multicast.caster().entry());
}

// A large roster may never be without a suspect.
bool has_suspect_in_small_roster(const Roster& roster) {
  return !roster.suspects().empty() && roster.all().size() <= lost_members_max;
}

bool has_process(const Roster& roster, const StreamKey& process) {
  const MemberRecord* member = roster.find(process.publisher);
  return member && member->incarnation == process.incarnation;
}

}  // namespace

void AbsenceWatch::on_step(Time now, Time last_step) {
  if (now - last_step < suspension_least || peer_.links.size() == 0) return;
  begin_own_absence(last_step);
  peer_.reach.note_suspension();
}

void AbsenceWatch::on_joined_alone(Time now, const TopicState& topic) {
  // A leaf has no other check for unseen members, so one that still waits for a silent member begins it too.
  const auto pending = absences_.find(topic.tag);
  const bool waits = pending != absences_.end() && pending->second.cause == Cause::silence;
  if (!needs_absence_watch(topic) || (pending != absences_.end() && !(waits && topic.roster().has_sponsor())))
    return;
  // Replicas reveal expired events, unless a filter hides them.
  if (topic.replication && !topic.multicast.is_filtered()) return;
  Absence& absence = absence_in(topic, now);
  absence.cause = Cause::alone;
  absence.judge_at = now + absence_settles_after;
}

void AbsenceWatch::on_matched(Time now, const TopicState& topic, Time since) {
  if (topic.replication) return;
  absences_[topic.tag] = {since, now + absence_settles_after, Cause::late};
  absences_[topic.tag].began_late = true;
}

void AbsenceWatch::on_silent(Time now, const PeerId& peer, Silence silence) {
  const bool is_still_listed = note_silent_peer(now, peer, silence);
  if (is_still_listed && (undialled_.size() < lost_members_max || undialled_.contains(peer)))
    undialled_[peer] = now;
}

// A guest that is cut off gets no receipts. A member that cannot be dialled may be reached in other ways.
bool AbsenceWatch::note_silent_peer(Time at, const PeerId& peer, Silence silence) {
  bool is_still_listed = false;
  for (const auto& topic : topics_.all()) {
    if (topic->replication || !needs_absence_watch(*topic)) continue;
    const PossibleHolders& holders = topic->multicast.judge().holders();
    const MemberRecord* entry = holders.entry_of(peer);
    if (!entry || (entry->flags & wire::flag_guest) != 0 || holders.has_ended(peer) ||
        judged_.contains({topic->tag, {peer, entry->incarnation}}))
      continue;
    if (silence == Silence::of_dial && topic->members().find(peer))
      is_still_listed = true;
    else
      note_lost(absence_in(*topic, at - silence_noticed_within), *entry, false);
  }
  return is_still_listed;
}

// Nobody dials a member again after the roster has dropped it.
void AbsenceWatch::review_undialled(Time now) {
  std::erase_if(undialled_, [&](const auto& entry) {
    const auto& [peer, failed_at] = entry;
    return peer_.links.find(peer) || !note_silent_peer(failed_at, peer, Silence::of_dial) ||
           now - failed_at >= silence_noticed_within;
  });
}

void AbsenceWatch::on_gone_meanwhile(const TopicState& topic, const MemberRecord& member) {
  if (const auto absence = absences_.find(topic.tag); absence != absences_.end())
    note_lost(absence->second, member, false);
}

// The leaf may have noticed the same outage, and then reports one gap for both.
void AbsenceWatch::on_parent_absent(Time now, const TopicState& topic, Time since) {
  if (!needs_absence_watch(topic)) return;
  Absence& absence = absence_in(topic, since);
  absence.since = std::min(absence.since, since);
  absence.judge_at = std::min(absence.judge_at, now + absence_settles_after);
  absence.is_told_by_parent = true;
}

void AbsenceWatch::on_traces_lost(Time now, Time since, Traces traces) {
  if (patterns_told_at_ == never || patterns_told_at_ < since) tell_patterns(now, since);
  for (const auto& topic : topics_.all()) {
    if (!needs_absence_watch(*topic) || topic->replication) continue;
    const TopicRecord* record = peer_.directory.find(topic->tag);
    if (traces == Traces::of_implicit_topics && record && !record->implicit) continue;
    Absence& absence = absence_in(*topic, since);
    absence.since = std::min(absence.since, since);
    absence.judge_at = std::min(absence.judge_at, now + absence_settles_after);
    absence.may_lack_traces = true;
  }
}

AbsenceWatch::Absence& AbsenceWatch::absence_in(const TopicState& topic, Time since) {
  const auto [at, added] = absences_.try_emplace(topic.tag, Absence{since});
  if (added)
    for (const StreamKey& process : traces_.named_in(topic)) at->second.known.insert(process);
  return at->second;
}

void AbsenceWatch::note_lost(Absence& absence, const MemberRecord& member, bool may_witness) const {
  const StreamKey process{member.id, member.incarnation};
  const bool takes_all =
      may_witness && member.interest == Interest::everything && (member.flags & wire::flag_leaf) == 0;
  if (const auto known = std::ranges::find(absence.lost, process, &Lost::process);
      known != absence.lost.end())
    known->takes_all = known->takes_all || takes_all;
  else if (member.id != peer_.self.id && absence.lost.size() < lost_members_max)
    absence.lost.push_back({process, takes_all});
}

// A member that died while no link was silent has crashed. It may be alive only behind a partition.
void AbsenceWatch::note_silent_members(Time since) {
  for (const auto& topic : topics_.all()) {
    if (!needs_absence_watch(*topic)) continue;
    for (const Gone& gone : topic->members().gone())
      if (gone.since >= since && (gone.last->flags & wire::flag_leaving) == 0 &&
          !judged_.contains({topic->tag, {gone.last->id, gone.last->incarnation}}))
        note_lost(absence_in(*topic, since), *gone.last, true);
  }
}

void AbsenceWatch::begin_own_absence(Time since) {
  away_since_ = std::min(away_since_, since);
  for (const auto& topic : topics_.all()) {
    if (!needs_absence_watch(*topic)) continue;
    Absence& absence = absence_in(*topic, since);
    if (std::exchange(absence.cause, Cause::own) == Cause::silence) absence.since = since;
    absence.judge_at = never;
    witnesses_.cancel(topic->tag);
    for (const RingMember& member : topic->members().all()) note_lost(absence, *member.record, true);
  }
}

void AbsenceWatch::note_return(Time now, Time absent_since) {
  returned_at_ = now;
  last_absence_ = absent_since;
  crowded_.clear();
}

// An implicit topic can begin and end within the absence, and leaves no trace then.
void AbsenceWatch::end_own_absence(Time now) {
  const Time since = std::exchange(away_since_, never);
  if (now - since >= peer_.config.directory.lease_min) tell_patterns(now, since);
  note_return(now, since);
  for (auto& [tag, absence] : absences_)
    if (absence.cause == Cause::own) absence.judge_at = now + absence_settles_after;
}

AbsenceWatch::Fate AbsenceWatch::fate_of(const TopicState& topic, const Absence& absence,
                                         const Lost& lost) const {
  const Roster& roster = topic.members();
  if (has_process(roster, lost.process)) return Fate::returned;
  if (absence.cause == Cause::own || roster.find(lost.process.publisher)) return Fate::ended;
  // A later run of the peer need not join the topic again.
  const auto& [peer, incarnation] = lost.process;
  const LinkInfo* link = peer_.links.find(peer);
  const NodeEntry* node = peer_.nodes.find(peer);
  const bool has_restarted =
      link ? link->incarnation != incarnation : node && node->incarnation > incarnation;
  return has_restarted || topic.multicast.judge().holders().has_ended(peer) ? Fate::ended : Fate::unknown;
}

bool AbsenceWatch::has_lost(const TopicState& topic, const Absence& absence, Fate fate) const {
  return std::ranges::any_of(absence.lost,
                             [&](const Lost& lost) { return fate_of(topic, absence, lost) == fate; });
}

std::vector<PeerId> AbsenceWatch::possible_witnesses(const TopicState& topic, const Absence& absence) const {
  std::vector<PeerId> members;
  for (const Lost& lost : absence.lost)
    if (lost.takes_all && fate_of(topic, absence, lost) == Fate::returned)
      members.push_back(lost.process.publisher);
  return members;
}

// A member that has run beyond this peer's reach during the whole absence has kept the record alive, unless
// it is a leaf.
bool AbsenceWatch::has_kept_record(const TopicState& topic, const Absence& absence) const {
  const auto is_keeper = [&](const StreamKey& process) {
    return process.publisher != peer_.self.id && has_process(topic.members(), process) &&
           (topic.members().find(process.publisher)->flags & wire::flag_leaf) == 0;
  };
  return std::ranges::any_of(absence.lost, is_keeper, &Lost::process) ||
         (absence.cause == Cause::alone && std::ranges::any_of(absence.known, is_keeper));
}

// The processes in the topic's record that have come and gone without this peer's notice. While this peer was
// out of touch, even a subscriber counts, because it may have been the only holder of a guest's event.
std::vector<StreamKey> AbsenceWatch::unseen_members(const TopicState& topic, const Absence& absence) const {
  constexpr Duration joins_within = std::chrono::seconds{1};
  const bool was_away =
      absence.cause == Cause::own || peer_.reach.in_touch_since() > absence.since + joins_within;
  const auto was_met = [&](const StreamKey& process) {
    // The entry of a restarted member replaces the earlier one, which is then not among the gone ones.
    return topic.streams.find(peer_.stream_tag(topic.id, process)) ||
           (absence.cause == Cause::alone && traces_.was_in_roster(topic, process)) ||
           std::ranges::any_of(topic.members().gone(), [&](const Gone& gone) {
             return StreamKey{gone.last->id, gone.last->incarnation} == process &&
                    (absence.cause == Cause::alone || gone.last->subscribes());
           });
  };
  const auto is_unseen = [&](const StreamKey& process) {
    if (traces_.was_parent(topic, process)) return false;
    // The roster also lists a member that has crashed unnoticed, until it counts as failed.
    const Gone* gone = topic.members().find_gone(process.publisher);
    const bool has_failed = gone && (gone->last->flags & wire::flag_leaving) == 0;
    const bool was_listed = traces_.was_in_roster(topic, process) && !has_failed;
    return !absence.known.contains(process) && !has_process(topic.members(), process) &&
           process.publisher != peer_.self.id && ((was_away && !was_listed) || !was_met(process));
  };
  std::vector<StreamKey> unseen = traces_.named_in(topic);
  std::erase_if(unseen, std::not_fn(is_unseen));
  return unseen;
}

// Not even a witness has expired events, or the filtered and targeted ones of an ended publisher.
bool AbsenceWatch::is_beyond_repair(const TopicState& topic, const Absence& absence) const {
  const Duration retention =
      topic.replication ? topic.contract().retain_for : wire::retention_in_caches(topic.contract());
  const bool was_away = absence.cause == Cause::own || absence.cause == Cause::silence;
  if ((was_away || topic.replication) && retention > Duration{0} &&
      absence.judge_at - absence_settles_after - absence.since > retention)
    return true;
  return was_away && !topic.replica() && topic.multicast.orphans_revealed_at() > absence.since;
}

std::optional<bool> AbsenceWatch::may_have_missed(Time now, const TopicState& topic, const Absence& absence) {
  if (absence.is_told_by_parent || is_beyond_repair(topic, absence)) return true;
  if (topic.replication) return false;
  const std::vector<PeerId> candidates = possible_witnesses(topic, absence);
  // After a silence without a witness, the review of the traces finds the unseen members.
  std::vector<StreamKey> ended;
  if (absence.cause != Cause::silence || !candidates.empty()) ended = unseen_members(topic, absence);
  // The witness of a later outage may have joined as late as this peer.
  if (absence.began_late && !ended.empty()) return true;
  for (const Lost& lost : absence.lost)
    if (fate_of(topic, absence, lost) == Fate::ended) ended.push_back(lost.process);
  if (ended.empty() && (!absence.may_lack_traces || has_kept_record(topic, absence))) return false;
  const auto verdict = witnesses_.ask(now, topic, {absence.since, std::move(ended)}, candidates);
  if (verdict == WitnessExchange::Verdict::pending) return std::nullopt;
  return verdict == WitnessExchange::Verdict::unwitnessed;
}

// A member that has only lost touch with some others is a witness for the rest.
void AbsenceWatch::on(Time now, const LinkInfo& from, const wire::WitnessQuery& query) {
  const TopicState* topic = topics_.find(query.topic);
  if (!topic || !needs_absence_watch(*topic) || awaits_admission(*topic)) return;
  const MemberRecord* own = topic->members().find(peer_.self.id);
  if (!own || own->interest != Interest::everything) return;
  std::vector<StreamKey> met = traces_.former_members(*topic);
  if (const auto pending = absences_.find(topic->tag); pending != absences_.end()) {
    const Absence& absence = pending->second;
    if (absence.cause != Cause::silence || absence.may_lack_traces) return;
    for (const Lost& lost : absence.lost) std::erase(met, lost.process);
  }
  witnesses_.answer(now, from.id, *topic, query, met);
}

bool AbsenceWatch::judge(Time now, const TopicState& topic, Absence& absence) {
  if (absence.judge_at == never &&
      (has_lost(topic, absence, Fate::returned) || has_lost(topic, absence, Fate::ended))) {
    absence.judge_at = now + absence_settles_after;
    note_return(now, absence.since);
  }
  if ((absence.cause == Cause::alone && !topic.knows_quorum()) ||
      (absence.judge_at != never && !topic.replication && awaits_admission(topic)))
    absence.judge_at = now + absence_settles_after;
  // The verdict needs the present record of the topic.
  if (now < absence.judge_at || !peer_.bootstrapped())
    return absence.cause != Cause::own && now - absence.since >= absence_remembered_for;

  // A suspected member may have ended during the absence, so its entry proves nothing yet.
  if (absence.cause == Cause::own && has_suspect_in_small_roster(topic.members())) return false;
  const std::optional<bool> is_gap = may_have_missed(now, topic, absence);
  if (!is_gap) return false;
  witnesses_.cancel(topic.tag);
  if (*is_gap) give_gap(now, topic, absence.since);
  if (*is_gap || !possible_witnesses(topic, absence).empty()) traces_.restart(now, topic);
  if (absence.cause != Cause::own) absence.cause = Cause::silence;
  std::erase_if(absence.lost, [&](const Lost& lost) {
    const Fate fate = fate_of(topic, absence, lost);
    if (fate == Fate::ended) judged_.emplace(topic.tag, lost.process);
    return fate != Fate::unknown;
  });
  absence.judge_at = never;
  absence.may_lack_traces = absence.began_late = absence.is_told_by_parent = false;
  return absence.lost.empty();
}

void AbsenceWatch::sweep(Time now) {
  const Time silence = peer_.reach.last_silence();
  if (silence != never && now - silence < silence_noticed_within)
    note_silent_members(silence - silence_noticed_within);
  review_undialled(now);
  if (peer_.reach.cut_off()) {
    const Duration unnoticed = peer_.self.is_leaf() ? peer_.config.membership.leaf_keep_alive : Duration{0};
    if (away_since_ == never) begin_own_absence(silence - silence_noticed_within - unnoticed);
    return;
  }
  if (away_since_ != never) end_own_absence(now);
  // A peer whose last neighbour has crashed is as unknown to new publishers as one that has joined alone.
  const bool is_alone = peer_.membership.active().empty();
  if (is_alone && accompanied_at_ != never) {
    if (!std::exchange(is_alone_, true))
      for (const auto& topic : topics_.all()) on_joined_alone(accompanied_at_, *topic);
    for (auto& [tag, absence] : absences_)
      if (absence.cause == Cause::alone) absence.judge_at = now + absence_settles_after;
  } else if (!is_alone) {
    accompanied_at_ = now;
    is_alone_ = false;
  }
  for (auto at = absences_.begin(); at != absences_.end();) {
    const TopicState* topic = topics_.find(at->first);
    const bool settled = !topic || !needs_absence_watch(*topic) || judge(now, *topic, at->second);
    at = settled ? absences_.erase(at) : std::next(at);
  }
  if (now >= review_at_) review_traces(now);
  if (returned_at_ != never && now - returned_at_ < catching_up_for) watch_crowded_topics(now);
}

void AbsenceWatch::review_traces(Time now) {
  review_at_ = now + absence_settles_after;
  std::erase_if(judged_, [&](const auto& member) {
    const TopicState* topic = topics_.find(member.first);
    return !topic || !topic->members().find_gone(member.second.publisher);
  });
  const auto has_ended = [&](TopicTag tag) { return topics_.find(tag) == nullptr; };
  traces_.forget_if(has_ended);
  witnesses_.forget_if(has_ended);
  for (const auto& topic : topics_.all()) {
    if (topic->replication || topic->is_channel()) continue;
    const auto absence = absences_.find(topic->tag);
    if (absence != absences_.end() && absence->second.judge_at != never) continue;
    const std::optional<Time> since = traces_.review(*topic);
    if (!since) continue;
    traces_.restart(now, *topic);
    if (needs_absence_watch(*topic)) give_gap(now, *topic, *since);
  }
}

// Members advertise only the newest streams. If those fill the stream set, older ones may have begun within
// the absence too. A replica finds them by a state transfer.
void AbsenceWatch::watch_crowded_topics(Time now) {
  const std::size_t most = peer_.config.streams.streams_max;
  for (const auto& topic : topics_.all()) {
    if (!topic->replication || topic->streams.size() < most - most / 8 || !crowded_.insert(topic->tag).second)
      continue;
    if (needs_absence_watch(*topic)) report(topic->tag, last_absence_);
    const Replication& r = *topic->replication;
    if (topic->replica() && topic->transfers_state() && r.set.has(peer_.self.id) &&
        !topic->history_server->transfer)
      replicas_.start_state_transfer(now, topics_.edit(*topic), r.set, r.number);
  }
}

void AbsenceWatch::give_gap(Time now, const TopicState& topic, Time since) {
  if (topic.uses.delivers()) report(topic.tag, since);
  topics_.edit(topic).multicast.on_absence(now, since);
  tell_leaves(now, topic, since);
  witnesses_.note_gap(now, topic.tag);
}

void AbsenceWatch::tell_patterns(Time now, Time since) {
  patterns_told_at_ = now;
  report({}, since);
}

void AbsenceWatch::tell_leaves(Time now, const TopicState& topic, Time since) {
  if (!topic.leaves || topic.replication) return;
  const auto span =
      std::chrono::ceil<std::chrono::milliseconds>(std::min(now - since, absence_remembered_for));
  for (const auto& [id, leaf] : topic.leaves->all)
    peer_.fx.send(leaf.link, Flow::control,
                  wire::LeafAbsence{topic.tag, static_cast<std::uint32_t>(span.count())});
}

void AbsenceWatch::report(TopicTag topic, Time since) {
  UnknownLoss{LossCause::absence, topic, peer_.self.wall_us(since)}.report(peer_.fx);
}

}  // namespace boato
