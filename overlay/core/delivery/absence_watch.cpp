// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/absence_watch.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

// A peer with a link takes steps far more often.
constexpr Duration suspension_least = std::chrono::seconds{5};
// A silent link and the deaths of the members behind it are noticed within this time.
constexpr Duration silence_noticed_within = std::chrono::seconds{30};
// The roster and the topic's record are up to date this long after the first contact.
constexpr Duration absence_settles_after = std::chrono::seconds{10};
constexpr Duration absence_remembered_for = std::chrono::hours{24};
constexpr std::size_t lost_members_max = 256;

// In a total order, the sequence numbers show every loss.
bool needs_absence_watch(const TopicState& topic) {
  return !topic.is_channel() && topic.role.joined() && topic.uses.delivers() &&
         topic.contract().reliability != Reliability::unreliable && !wire::is_total(topic.contract().order);
}

template <class F>
void each_named_member(const TopicRecord* record, const F& f) {
  if (!record) return;
  for (const auto* list : {&record->contacts, &record->farewells})
    for (const TopicContact& contact : *list) f(StreamKey{contact.peer, contact.incarnation});
}

bool has_process(const Roster& roster, const StreamKey& process) {
  const MemberRecord* member = roster.find(process.publisher);
  return member && member->incarnation == process.incarnation;
}

}  // namespace

void AbsenceWatch::on_step(Time now, Time last_step) {
  if (now - last_step >= suspension_least && peer_.links.size() > 0) begin_own_absence(last_step);
}

AbsenceWatch::Absence& AbsenceWatch::absence_in(const TopicState& topic, Time since) {
  const auto [at, added] = absences_.try_emplace(topic.tag, Absence{since});
  if (added)
    each_named_member(peer_.directory.find(topic.tag),
                      [&absence = at->second](const StreamKey& process) { absence.known.insert(process); });
  return at->second;
}

void AbsenceWatch::note_lost(Absence& absence, const MemberRecord& member) const {
  const StreamKey process{member.id, member.incarnation};
  if (member.id != peer_.self.id && absence.lost.size() < lost_members_max &&
      std::ranges::count(absence.lost, process, &Lost::process) == 0)
    absence.lost.push_back({process, member.interest == Interest::everything});
}

// A member that died while no link was silent has crashed. It may be alive only behind a partition.
void AbsenceWatch::note_silent_members(Time since) {
  for (const auto& topic : topics_.all()) {
    if (!needs_absence_watch(*topic) || topic->replication) continue;
    for (const Gone& gone : topic->members().gone())
      if (gone.since >= since && (gone.last->flags & wire::flag_leaving) == 0)
        note_lost(absence_in(*topic, since), *gone.last);
  }
}

void AbsenceWatch::begin_own_absence(Time since) {
  away_since_ = std::min(away_since_, since);
  for (const auto& topic : topics_.all()) {
    if (!needs_absence_watch(*topic)) continue;
    Absence& absence = absence_in(*topic, since);
    if (!std::exchange(absence.own, true)) absence.since = since;
    absence.judge_at = never;
    for (const RingMember& member : topic->members().all()) note_lost(absence, *member.record);
  }
}

// An implicit topic can begin and end within the absence, and leaves no trace then.
void AbsenceWatch::end_own_absence(Time now) {
  const Time since = std::exchange(away_since_, never);
  if (now - since >= peer_.config.directory.lease_min) report({}, since);
  for (auto& [tag, absence] : absences_)
    if (absence.own) absence.judge_at = now + absence_settles_after;
}

AbsenceWatch::Fate AbsenceWatch::fate_of(const TopicState& topic, const Absence& absence, const Lost& lost) {
  const Roster& roster = topic.members();
  if (has_process(roster, lost.process)) return Fate::returned;
  if (absence.own || roster.find(lost.process.publisher)) return Fate::ended;
  const bool said_farewell = std::ranges::any_of(roster.gone(), [&](const Gone& gone) {
    return gone.last->id == lost.process.publisher && (gone.last->flags & wire::flag_leaving) != 0;
  });
  return said_farewell ? Fate::ended : Fate::unknown;
}

bool AbsenceWatch::had_unseen_member(const TopicState& topic, const Absence& absence) const {
  bool found = false;
  each_named_member(peer_.directory.find(topic.tag), [&](const StreamKey& process) {
    found = found || (!absence.known.contains(process) && !has_process(topic.members(), process));
  });
  return found;
}

bool AbsenceWatch::judge(Time now, const TopicState& topic, Absence& absence) {
  const auto any = [&](Fate fate, bool must_take_all) {
    return std::ranges::any_of(absence.lost, [&](const Lost& lost) {
      return (lost.takes_all || !must_take_all) && fate_of(topic, absence, lost) == fate;
    });
  };
  if (absence.judge_at == never && (any(Fate::returned, false) || any(Fate::ended, false)))
    absence.judge_at = now + absence_settles_after;
  if (now < absence.judge_at) return !absence.own && now - absence.since >= absence_remembered_for;

  const Duration retention =
      topic.replication ? topic.contract().retain_for : wire::retention_in_caches(topic.contract());
  const bool outlasted = absence.own && retention > Duration{0} &&
                         absence.judge_at - absence_settles_after - absence.since > retention;
  const bool has_witness = topic.replication || any(Fate::returned, true);
  const bool has_ended = any(Fate::ended, false) || (absence.own && had_unseen_member(topic, absence));
  if (outlasted || (has_ended && !has_witness)) report(topic.tag, absence.since);
  std::erase_if(absence.lost,
                [&](const Lost& lost) { return fate_of(topic, absence, lost) != Fate::unknown; });
  absence.judge_at = never;
  return absence.lost.empty();
}

void AbsenceWatch::sweep(Time now) {
  const Time silence = peer_.last_silence();
  if (silence != never && now - silence < silence_noticed_within)
    note_silent_members(silence - silence_noticed_within);
  if (peer_.cut_off()) {
    if (away_since_ == never) begin_own_absence(silence - silence_noticed_within);
    return;
  }
  if (away_since_ != never) end_own_absence(now);
  for (auto at = absences_.begin(); at != absences_.end();) {
    const TopicState* topic = topics_.find(at->first);
    const bool settled = !topic || !needs_absence_watch(*topic) || judge(now, *topic, at->second);
    at = settled ? absences_.erase(at) : std::next(at);
  }
}

void AbsenceWatch::report(TopicTag topic, Time since) {
  peer_.fx.tell({TopicNotice::Kind::absent, topic, {}, peer_.self.wall_us(since), {}});
}

}  // namespace boato
