// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_disseminator.hpp"

#include "overlay/roster/mutants.hpp"
#include "overlay/roster/roster_broadcast.hpp"
#include "overlay/roster/roster_frames.hpp"

#include <algorithm>
#include <utility>

namespace boato {

void RosterDisseminator::enqueue(Time now, RecordRef entry, Effects& fx) {
  if (ctx_.status.has_sponsor()) {
    if (const LinkInfo* parent = ctx_.links.parent())
      fx.send(parent->id, Flow::control, wire::RosterGather{ctx_.tag}, ctx_.slabs.copy(entry->statement()));
    return;
  }
  const auto same = std::ranges::find_if(entries_, [&](const RecordRef& e) { return e->id == entry->id; });
  if (same == entries_.end())
    entries_.push_back(std::move(entry));
  else if ((*same)->entry_version() < entry->entry_version())
    *same = std::move(entry);
  schedule_flush(now, fx);
}

void RosterDisseminator::enqueue(Time now, AccusationRef accusation, Effects& fx) {
  accusations_.push_back(std::move(accusation));
  schedule_flush(now, fx);
}

void RosterDisseminator::repeat(Time now, AccusationRef accusation, Effects& fx) {
  has_repetition_ = true;
  enqueue(now, std::move(accusation), fx);
}

// The last aggregator collects for longer than the others, because its frame goes to every member.
void RosterDisseminator::schedule_flush(Time now, Effects& fx) {
  if (!should_aggregate(now))
    flush_at_ = std::min(flush_at_, now + ctx_.config.collect);
  else if (flush_at_ == never)
    flush_at_ = now + (find_aggregator() ? ctx_.config.collect : ctx_.config.collect_in_rush);
  if (queued() >= wire::roster_statements_max) flush(now, fx);
}

void RosterDisseminator::flush(Time now, Effects& fx) {
  flush_at_ = never;
  if (queued() == 0) return;
  // A frame full of entries gains nothing from aggregation. A frame of accusations may still get shorter.
  const bool aggregate = entries_.size() < wire::roster_statements_max && should_aggregate(now);
  const LinkInfo* aggregator = aggregate ? find_aggregator() : nullptr;
  has_repetition_ = false;
  burst_.on_news(now, queued());

  static_assert(wire::roster_body_bytes_max + wire::statement_bytes_max + 512 <= 64 << 10);
  std::vector<std::byte> body;
  const auto broadcast = [&] { forward(new_roster_broadcast(ctx_), ctx_.slabs.copy(body), fx); };
  const auto append = [&](Bytes statement) {
    if (body.size() + statement.size() > wire::roster_body_bytes_max) {
      broadcast();
      body.clear();
    }
    body.insert(body.end(), statement.begin(), statement.end());
  };
  for (const RecordRef& entry : entries_) append(entry->statement());
  for (const AccusationRef& accusation : accusations_) append(accusation->statement);
  if (aggregator)
    send_to_aggregator(now, *aggregator, body, fx);
  else
    broadcast();
  entries_.clear();
  accusations_.clear();
}

void RosterDisseminator::forward(const wire::RosterSpread& m, const EventRef& body, Effects& fx) const {
  forward_roster_broadcast(ctx_, m, body, batch_.accusations().size(), fx);
}

bool RosterDisseminator::in_burst(Time now) const {
  return now < burst_.until() && ctx_.large() && !BOATO_MUTANT(mutant::churn_burst_not_aggregated);
}

bool RosterDisseminator::should_aggregate(Time now) const {
  const bool only_new_accusations = entries_.empty() && !has_repetition_;
  return in_burst(now) ||
         (only_new_accusations && ctx_.many_routers() && !BOATO_MUTANT(mutant::accusations_not_aggregated));
}

// The aggregator is the linked member with the lowest place before this peer, so updates cannot circle. A
// member is skipped if its link lags, if it is unfit to relay, or if it is accused.
const LinkInfo* RosterDisseminator::find_aggregator() const {
  const LinkInfo* first = nullptr;
  for (const LinkInfo& link : ctx_.links.all()) {
    if (ring_place(link.peer) >= ring_place(first ? first->peer : ctx_.self.id) || link.lagging) continue;
    const MemberRecord* member = ctx_.roster.find(link.peer);
    if (member && fit_to_relay_updates(ctx_.roster, *member) &&
        deferred_.count_against(member->id, member->entry_version()) == 0)
      first = &link;
  }
  return first;
}

void RosterDisseminator::send_to_aggregator(Time now, const LinkInfo& aggregator, Bytes body, Effects& fx) {
  fx.send(aggregator.id, Flow::control, wire::RosterGather{ctx_.tag}, ctx_.slabs.copy(body));
  // The link is tested, because all updates of this peer depend on it.
  ctx_.status.report(RosterChange::Kind::doubted, aggregator.peer, aggregator.id);
  std::erase_if(in_flight_, [&](const InFlight& sent) { return sent.until <= now; });
  for (const AccusationRef& accusation : accusations_)
    if (in_flight_.size() < ctx_.config.handed_up_max)
      in_flight_.push_back({accusation, aggregator.id, now + ctx_.config.handed_up_for});
}

// The failure that hit the accused may also have hit the aggregator. Recent accusations take another route.
void RosterDisseminator::on_link_down(Time now, LinkId link, Effects& fx) {
  std::vector<AccusationRef> lost;
  for (const InFlight& sent : in_flight_)
    if (sent.aggregator == link && now < sent.until) lost.push_back(sent.accusation);
  std::erase_if(in_flight_, [&](const InFlight& sent) { return sent.aggregator == link; });
  for (AccusationRef& accusation : lost) enqueue(now, std::move(accusation), fx);
}

void RosterDisseminator::on_deadline(Time now, Effects& fx) {
  if (now >= flush_at_) flush(now, fx);
}

void RosterDisseminator::check_invariants() const {
  BOATO_CHECK(queued() < wire::roster_statements_max);
  BOATO_CHECK((flush_at_ == never) == (queued() == 0));
  BOATO_CHECK(in_flight_.size() <= ctx_.config.handed_up_max);
}

}  // namespace boato
