// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/vouch_server.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/selective/member_routing.hpp"
#include "overlay/multicast/tree/make_duty.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t waiting_vouches_max = 64;  // Each takes at most 1 KB.
constexpr Duration vouch_read_timeout = std::chrono::seconds{10};

}  // namespace

void VouchServer::on(Time now, const LinkInfo& from, const wire::Vouch& vouch, const EventRef& body,
                     Effects& fx) {
  Request request{vouch, {}, body.empty(), nullptr};
  if (!HaveReader{vouch.held}.next(request.held) || body.size() > wire::statement_bytes_max)
    return refuse_malformed(context_, from, fx);
  if (vouch.to != context_.own_place()) return relay_to_member(context_, courier_, from, vouch, fx, body);
  answer(now, request, fx);
}

void VouchServer::on_store_read(Time now, const StreamSpan& span, const ReadAnswer& result, Effects& fx) {
  const auto tail = std::ranges::stable_partition(waiting_, [&](const Waiting& w) { return w.span != span; });
  const std::vector<Waiting> ready{std::make_move_iterator(tail.begin()),
                                   std::make_move_iterator(tail.end())};
  waiting_.erase(tail.begin(), tail.end());
  for (const Waiting& waiting : ready) {
    wire::Vouch message = waiting.message;
    message.held = waiting.held;
    Request request{message, {}, false, &result};
    if (HaveReader{waiting.held}.next(request.held)) answer(now, request, fx);
  }
}

void VouchServer::answer(Time now, const Request& request, Effects& fx) {
  const wire::Vouch& vouch = request.message;
  const HaveEntry& held = request.held;
  const auto index = context_.streams.find(held.tag);
  const MemberRecord* requester = find_requester(vouch);
  if (!index || !requester) return;
  router_.sync_with_roster();

  const Stream& stream = context_.streams[*index];
  const bool own = held.tag == context_.own_tag;
  if (own) log_.on_reported_held(held.runs.span(), fx);
  Seq upto = own ? log_.sent_upto() : stream.highest();
  if (delegate(now, request, *requester, *index, upto, fx)) return;

  // A replica in memory that began late has never had the earlier events. They have not expired.
  const KeptStream* kept = context_.kept ? context_.kept->find(held.tag) : nullptr;
  if (kept && kept->begins > next(held.upto) && kept->floor < kept->begins) {
    // All replicas may have begun late, so the request is passed on only a few times.
    wire::Vouch passed = vouch;
    if (own || ++passed.hops <= context_.replicas->size()) redirect_to_replica(passed, *requester, fx);
    return;
  }

  const Seq oldest_cached = first_cached(context_, *index, upto);
  const bool vouches = can_vouch(*index, held.upto, oldest_cached);
  Seq vouch_limit = upto;
  if (vouches && !own) {
    vouch_limit = stream.frontier();
    // The requester may have an event that was lost on its way here when the publisher crashed.
    if (!context_.roster.is_leaf(*requester) &&
        std::ranges::any_of(held.runs, [&](const SeqRange& run) { return !stream.accounted(run); }))
      voucher_.on_holder(now, *index, vouch.asker, fx);
  }
  // A full list may omit further runs that the requester holds, so the request ends with the list.
  if (held.runs.full()) upto = std::min(upto, held.runs.span().back().last);
  if (upto < held.upto) return;

  const Seq from = scan_start(request, oldest_cached, upto);
  VouchScanner::Findings findings = scanner_.scan(now,
                                                  {.stream = *index,
                                                   .own = own,
                                                   .requester = *requester,
                                                   .held = held,
                                                   .filter_was_known = request.filter_was_known,
                                                   .from = from,
                                                   .upto = upto,
                                                   .vouch_limit = std::min(vouch_limit, upto),
                                                   .store = request.store},
                                                  fx);

  if (!findings.missing.empty()) voucher_.on_lacked(now, *index);
  const Recipient recipient{name_of(vouch.asker), 0, 0};
  if (context_.roster.is_leaf(*requester) || context_.has_sponsor()) {
    const LinkInfo* link = context_.links.find(requester->id);
    for (const EventRef& batch : std::exchange(findings.missing, {}))
      if (link) fx.send(link->id, Flow::repair, wire::Repair{context_.tag, false}, batch);
  }
  for (EventRef& batch : findings.missing) {
    Duty duty = make_duty(context_, std::move(batch));
    duty.is_answer = true;
    courier_.bring(now, std::span{&recipient, 1}, duty, stream.key().publisher, fx);
  }

  if (!vouches || findings.vouched_upto < from) return;
  // A replica that adds nothing stays silent, because another replica may know more.
  if (context_.kept && !own && findings.vouched_upto == held.upto) return;
  const SingleHaveEntry matching{held.tag, from, findings.matching.span()};
  fx.count(Counter::vouches_answered);
  send_to_member(
      courier_,
      wire::Vouched{context_.tag, vouch.asker, vouch.entry, findings.vouched_upto, matching.bytes(), 0}, fx,
      context_.causal ? context_.slabs.copy(findings.causes.bytes()) : EventRef{});
}

// An answer is valid for one filter only. If the roster has another entry of the requester, the request is
// ignored, and the requester repeats it with its entry attached.
const MemberRecord* VouchServer::find_requester(const wire::Vouch& vouch) const {
  if (vouch.asker == context_.own_place()) return nullptr;
  const auto found = members_in(context_.roster.all(), {vouch.asker, vouch.asker + 1});
  if (found.empty() || !context_.roster.gets_events(*found.front().record) ||
      found.front().record->hash != vouch.entry)
    return nullptr;
  return &*found.front().record;
}

// Replicas still store the events that caches have evicted.
bool VouchServer::delegate(Time now, const Request& request, const MemberRecord& requester,
                           StreamIndex stream, Seq upto, Effects& fx) {
  if (!context_.replicas || request.store || request.held.upto >= upto ||
      BOATO_MUTANT(mutant::vouch_ignores_store))
    return false;
  const Seq first_requested = next(request.held.upto);
  const Seq first = first_cached(context_, stream, upto, first_requested);
  if (first == first_requested) return false;
  if (context_.kept) return read_store(now, request, {first_requested, seq_before(first)}, fx);
  if (request.held.tag != context_.own_tag) return false;
  redirect_to_replica(request.message, requester, fx);
  return true;
}

void VouchServer::redirect_to_replica(wire::Vouch vouch, const MemberRecord& requester, Effects& fx) {
  const MemberRecord* replica = voucher_.one_that_has_all(&requester);
  if (!replica) return;  // The requester repeats its VOUCH.
  vouch.to = ring_place(replica->id);
  send_to_member(courier_, vouch, fx, context_.slabs.copy(requester.statement()));
}

bool VouchServer::read_store(Time now, const Request& request, SeqRange range, Effects& fx) {
  const KeptStream* kept = context_.kept->find(request.held.tag);
  if (!kept || !context_.kept->any_stored(kept->tag, range)) return false;
  const wire::Vouch& vouch = request.message;
  const StreamSpan span{kept->key.publisher, kept->key.incarnation,
                        std::max(seq_before(range.first), kept->floor), range.last};
  if (read_memory_) {
    const ReadAnswer stored =
        read_memory_({LinkId{}, context_.tag, context_.id, store_reader, {span}, 0, {}, {}});
    answer(now, {vouch, request.held, false, &stored}, fx);
    return true;
  }
  // A new request replaces the requester's earlier one for the same publisher.
  std::erase_if(waiting_, [&](const Waiting& w) {
    return now - w.since > vouch_read_timeout ||
           (w.message.asker == vouch.asker && w.span.publisher == span.publisher);
  });
  if (waiting_.size() >= waiting_vouches_max) {
    fx.drop(DropReason::put_off, context_.tag, {});
    return true;
  }
  const bool already_reading = std::ranges::find(waiting_, span, &Waiting::span) != waiting_.end();
  waiting_.push_back({span, vouch, {vouch.held.begin(), vouch.held.end()}, now});
  waiting_.back().message.held = {};
  if (!already_reading) fx.read({LinkId{}, context_.tag, context_.id, store_reader, {span}, 0, {}, {}});
  return true;
}

// To declare that numbers above `asked` were not for the requester, this member must have had all of them.
// The publisher and the replicas have. Without replicas, so has an unfiltered subscriber that began in time.
bool VouchServer::can_vouch(StreamIndex stream, Seq asked, Seq oldest_cached) const {
  if (context_.streams[stream].tag() == context_.own_tag || context_.kept) return true;
  if (context_.replicas) return false;
  const MemberRecord* self = context_.roster.find(context_.self.id);
  if (!participation_.started() || !self || self->interest != Interest::everything) return false;
  return oldest_cached <= next(asked) || asked >= voucher_.whole_from(stream) ||
         BOATO_MUTANT(mutant::vouches_for_missing_events);
}

// The answer begins above the returned number, and the requester reports the requested numbers up to it as a
// gap. Only a replica or the publisher knows that events were evicted. Other members may never have had them.
Seq VouchServer::scan_start(const Request& request, Seq oldest_cached, Seq upto) const {
  Seq from = request.held.upto;
  if (context_.kept) {
    if (const KeptStream* kept = context_.kept->find(request.held.tag)) {
      from = std::max(from, kept->floor);
      for (const SeqRange& lost : kept->lost)
        if (lost.holds(next(from))) from = lost.last;
    }
    if (request.store)
      for (const ReadAnswer::Expired& expired : request.store->expired)
        if (expired.span.from <= from) from = std::max(from, expired.span.upto);
  } else if (request.held.tag == context_.own_tag) {
    from = std::max(from, std::min(upto, seq_before(oldest_cached)));
  }
  return from;
}

}  // namespace boato
