// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/member_traces.hpp"

#include "overlay/core/base/named_members.hpp"
#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t noted_members_max = 64;

bool lists_process(const std::vector<StreamKey>& processes, const StreamKey& process) {
  return std::ranges::find(processes, process) != processes.end();
}

}  // namespace

void MemberTraces::note_member(const TopicState& topic, const StreamKey& process, Source source) {
  if (topic.replication || process.publisher == peer_.self.id) return;
  std::vector<Noted>& noted = topics_[topic.tag].noted;
  const auto earlier = std::ranges::find(noted, process, &Noted::process);
  Noted newest = earlier == noted.end() ? Noted{process} : *earlier;
  if (source == Source::roster) {
    const MemberRecord* entry = topic.members().find(process.publisher);
    newest.was_in_roster = true;
    newest.only_publishes = entry && entry->interest == Interest::nothing;
  }
  newest.was_parent = newest.was_parent || source == Source::admission;
  std::erase_if(noted, [&](const Noted& member) { return member.process == process; });
  if (noted.size() == noted_members_max) noted.erase(noted.begin());
  noted.push_back(newest);
}

void MemberTraces::note_farewell(const TopicState& topic, const PeerId& member) {
  const auto traces = topics_.find(topic.tag);
  const Gone* gone = topic.members().find_gone(member);
  if (traces == topics_.end() || !gone || (gone->last->flags & wire::flag_leaving) == 0) return;
  for (Noted& noted : traces->second.noted)
    if (noted.process == StreamKey{member, gone->last->incarnation}) noted.only_publishes = false;
}

const MemberTraces::Noted* MemberTraces::find_noted(const TopicState& topic, const StreamKey& process) const {
  const auto traces = topics_.find(topic.tag);
  if (traces == topics_.end()) return nullptr;
  const auto found = std::ranges::find(traces->second.noted, process, &Noted::process);
  return found == traces->second.noted.end() ? nullptr : &*found;
}

bool MemberTraces::was_in_roster(const TopicState& topic, const StreamKey& process) const {
  const Noted* member = find_noted(topic, process);
  return member && member->was_in_roster;
}

std::vector<StreamKey> MemberTraces::former_members(const TopicState& topic) const {
  std::vector<StreamKey> processes;
  const auto traces = topics_.find(topic.tag);
  if (traces == topics_.end()) return processes;
  for (const Noted& member : traces->second.noted) {
    const MemberRecord* entry = topic.members().find(member.process.publisher);
    if (member.was_in_roster && !(entry && entry->incarnation == member.process.incarnation))
      processes.push_back(member.process);
  }
  return processes;
}

bool MemberTraces::was_parent(const TopicState& topic, const StreamKey& process) const {
  const Noted* member = find_noted(topic, process);
  return member && member->was_parent;
}

std::vector<StreamKey> MemberTraces::named_in(const TopicState& topic) const {
  if (topic.roster().has_sponsor()) {
    std::vector<StreamKey> processes;
    if (const auto traces = topics_.find(topic.tag); traces != topics_.end())
      for (const Noted& member : traces->second.noted) processes.push_back(member.process);
    return processes;
  }
  const TopicRecord* record = peer_.directory.find(topic.tag);
  return record ? named_members(*record) : std::vector<StreamKey>{};
}

void MemberTraces::restart(Time now, const TopicState& topic) {
  if (topic.replication) return;
  // The roster reports no changes while this peer joins.
  const auto members = topic.members().routers();
  for (const RingMember& member : members.first(std::min(members.size(), noted_members_max)))
    note_member(topic, {member.record->id, member.record->incarnation});
  if (topic.roster().has_sponsor()) return;
  Traces& traces = topics_[topic.tag];
  traces.since = now;
  traces.known = named_in(topic);
  traces.unmet.clear();
}

bool MemberTraces::has_met(const TopicState& topic, const Traces& traces, const StreamKey& process) const {
  if (process.publisher == peer_.self.id || lists_process(traces.known, process) ||
      was_in_roster(topic, process))
    return true;
  const MemberRecord* entry = topic.multicast.judge().holders().entry_of(process.publisher);
  if (entry && entry->incarnation == process.incarnation) return true;
  return knows_stream(topic, process);
}

bool MemberTraces::knows_stream(const TopicState& topic, const StreamKey& process) const {
  const StreamTag stream = peer_.stream_tag(topic.id, process);
  return topic.streams.find(stream) || topic.streams.retired().find(stream);
}

// Nothing shows that such a publisher had heard of this peer, so it may have given receipts without it.
bool MemberTraces::take_unheard_publishers(const TopicState& topic, Traces& traces) const {
  const PossibleHolders& holders = topic.multicast.judge().holders();
  bool found = false;
  for (Noted& member : traces.noted) {
    if (!member.only_publishes) continue;
    const MemberRecord* entry = holders.entry_of(member.process.publisher);
    const bool has_restarted = entry && entry->incarnation != member.process.incarnation;
    if (!has_restarted && !holders.has_ended(member.process.publisher)) continue;
    member.only_publishes = false;
    found = found || !knows_stream(topic, member.process);
  }
  return found;
}

// The roster and repair get one interval to bring news of a process.
std::optional<Time> MemberTraces::review(const TopicState& topic) {
  const auto found = topics_.find(topic.tag);
  if (found == topics_.end() || found->second.since == never) return std::nullopt;
  Traces& traces = found->second;
  if (take_unheard_publishers(topic, traces)) return traces.since;
  std::vector<StreamKey> known, unmet;
  for (const StreamKey& process : named_in(topic)) {
    const bool is_met = has_met(topic, traces, process);
    if (!is_met && lists_process(traces.unmet, process)) return traces.since;
    (is_met ? known : unmet).push_back(process);
  }
  traces.known = std::move(known);
  traces.unmet = std::move(unmet);
  return std::nullopt;
}

}  // namespace boato
