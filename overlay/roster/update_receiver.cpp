// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/update_receiver.hpp"

#include "overlay/roster/roster_frames.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {
namespace {

// The sender of `entry` still lists a member that was removed here.
void answer_removed_entry(const Roster& roster, const MemberRecord& entry, RemovalEvidence& evidence,
                          Effects& fx) {
  const Gone* gone = roster.find_gone(entry.id);
  if (!gone) return;
  // The leaving entry that this peer holds itself gets no answer. The exchange would never end.
  if (gone->last->hash == entry.hash && (entry.flags & wire::flag_leaving) != 0) return;
  evidence.add(*gone, fx, entry.entry_version() < gone->last->entry_version());
}

}  // namespace

// The frame is forwarded between the two steps, so that it reaches both the new members and the accused ones.
void UpdateReceiver::on_broadcast(Time now, const LinkInfo& from, const wire::RosterSpread& m,
                                  const EventRef& body, Effects& fx) {
  if (!batch_.parse(ctx_, now, from, body.bytes(), fx)) return;
  disseminator_.count_received(now, batch_.size());
  merge_entries(now, UpdateSource::broadcast, from.id, fx);
  disseminator_.forward(m, body, fx);
  apply_accusations(now, UpdateSource::broadcast, from.id, fx);
}

// An aggregator passes on every entry, but only the accusations that are still needed.
void UpdateReceiver::on_gather(Time now, const LinkInfo& from, Bytes body, Effects& fx) {
  if (!batch_.parse(ctx_, now, from, body, fx)) return;
  disseminator_.count_received(now, batch_.entries().size());
  for (const RecordRef& entry : batch_.entries()) disseminator_.enqueue(now, entry, fx);
  merge_entries(now, UpdateSource::broadcast, from.id, fx);
  for (const AccusationRef& accusation : batch_.accusations()) {
    if (suspicions_.redundant(*accusation)) continue;
    disseminator_.enqueue(now, accusation, fx);
    apply_accusation(now, accusation, UpdateSource::broadcast, from.id, fx);
  }
  batch_.clear_accusations();
  reaper_.remove_failed(now, fx);
}

// A join request holds exactly the sender's own entry. This peer announces the entry if it is new.
bool UpdateReceiver::on_join(Time now, const LinkInfo& from, Bytes body, bool is_known_to_all, Effects& fx) {
  if (!batch_.parse(ctx_, now, from, body, fx)) return false;
  if (batch_.entries().size() != 1 || !batch_.accusations().empty() || batch_.entries()[0]->id != from.peer) {
    fx.refuse(DropReason::malformed, from.id, from.peer, ctx_.tag);
    batch_.clear();
    return false;
  }
  const RecordRef entry = batch_.entries()[0];
  const MemberRecord* known = roster_.find(from.peer);
  const bool newer = entry->entry_version() > (known ? known->entry_version() : EntryVersion{});
  merge_entries(now, UpdateSource::page, from.id, fx);
  if (newer && !is_known_to_all && roster_.find(from.peer) == entry.get())
    disseminator_.enqueue(now, entry, fx);
  ctx_.status.report(RosterChange::Kind::joins_here, from.peer);
  return true;
}

bool UpdateReceiver::on_welcome(Time now, const LinkInfo& from, Bytes body, Effects& fx) {
  if (!batch_.parse(ctx_, now, from, body, fx)) return false;
  merge_entries(now, UpdateSource::page, from.id, fx);
  apply_accusations(now, UpdateSource::page, from.id, fx);
  return true;
}

bool UpdateReceiver::on_page(Time now, const LinkInfo& from, Bytes body, Effects& fx) {
  if (!batch_.parse(ctx_, now, from, body, fx)) return false;
  merge_entries(now, UpdateSource::page, from.id, fx);
  const std::size_t suspects_before = roster_.suspects().size();
  apply_accusations(now, UpdateSource::page, from.id, fx);
  // While comparisons leave the suspects out, a new suspect changes what is compared.
  if (roster_.suspects().size() > suspects_before && ctx_.many_suspects())
    scheduler_.on_roster_changed(now, UpdateSource::page, 0);
  return true;
}

bool UpdateReceiver::on_entries(Time now, const LinkInfo& from, Bytes body, Effects& fx) {
  if (!batch_.parse(ctx_, now, from, body, fx)) return false;
  batch_.clear_accusations();
  merge_entries(now, UpdateSource::page, from.id, fx);
  return true;
}

// Only the sender of a page is corrected directly. The sender of a broadcast is merely a relay.
void UpdateReceiver::merge_entries(Time now, UpdateSource source, LinkId from, Effects& fx) {
  const bool direct = source == UpdateSource::page;
  if (local_.supersede(now, batch_.entries(), fx) && direct)
    send_roster_statement(ctx_, from, local_.statement(), fx);
  batch_.drop_entries_of(ctx_.self.id);

  const std::size_t members_before = roster_.size();
  RemovalEvidence evidence{ctx_, from};
  bool changed = false;
  roster_.merge(now, batch_.entries(), [&](const MemberRecord& entry, Merge result) {
    const auto report = [&](RosterChange::Kind kind) {
      changed = true;
      ctx_.status.report(kind, entry.id);
    };
    switch (result) {
      case Merge::added: report(RosterChange::Kind::joined); break;
      case Merge::updated:
        if (direct) roster_.note_correction();  // The broadcast of this entry has not arrived.
        report(RosterChange::Kind::updated);
        break;
      case Merge::left: report(RosterChange::Kind::left); break;
      case Merge::gone:
        if (direct) answer_removed_entry(roster_, entry, evidence, fx);
        break;
      case Merge::full:
        fx.count(Counter::roster_refused);
        fx.drop(DropReason::roster_full, ctx_.tag, entry.id);
        break;
      case Merge::older: break;
    }
  });
  evidence.flush(fx);
  if (changed)
    scheduler_.on_roster_changed(now, source, std::max(roster_.size(), members_before) - members_before);
  batch_.clear_entries();
}

void UpdateReceiver::apply_accusations(Time now, UpdateSource source, LinkId from, Effects& fx) {
  for (const AccusationRef& accusation : batch_.accusations())
    apply_accusation(now, accusation, source, from, fx);
  batch_.clear_accusations();
  reaper_.remove_failed(now, fx);
}

void UpdateReceiver::apply_accusation(Time now, const AccusationRef& accusation, UpdateSource source,
                                      LinkId from, Effects& fx) {
  if (accusation->accused == ctx_.self.id)
    refuter_.on_accused(now, *accusation, source, from, fx);
  else if (!ctx_.status.has_sponsor())
    suspicions_.on_accusation(now, accusation, source, from, fx);
}

}  // namespace boato
