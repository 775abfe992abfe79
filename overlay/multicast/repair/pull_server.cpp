// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/pull_server.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/roster/roster_frames.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/placeholder.hpp"
#include "overlay/wire/replica_messages.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace boato {

namespace {

void send_entry(const MulticastContext& context, const MemberRecord& entry, const LinkInfo& to, Flow flow,
                Effects& fx) {
  fx.send(to.id, flow, loose_page(context.tag), context.slabs.copy(entry.statement()));
}

// The requester must wait for a silent publisher, but does not know of it if it has joined since then or was
// cut off. In a disk topic without voters, the replicas wait in place of the other members.
void introduce_silent_publisher(const MulticastContext& context, const PossibleHolders& holders,
                                const Stream& stream, const LinkInfo& to, Effects& fx) {
  const bool only_replicas_wait = context.replicas && context.on_disk && !context.decided;
  const bool waits = only_replicas_wait ? context.replicas->has(to.peer) : !to.leads_to_leaf();
  if (!waits || context.to_all || !stream.named()) return;
  if (const Gone* gone = context.roster.find_gone(stream.key().publisher);
      gone && holders.may_run(stream.key()))
    send_entry(context, *gone->last, to, Flow::repair, fx);
}

// The requester also needs the publisher's denial, unless the publisher has left. It may have missed the
// farewell. It may also lack the entry of a member whose newest events a disk replica denies.
void name_publisher(const MulticastContext& context, const LossJudge& judge, StreamTag stream,
                    const LinkInfo& to, Effects& fx) {
  if (context.to_all || to.leads_to_leaf()) return;
  const auto key = judge.holders().publisher_of(stream);
  if (!key || key->publisher == context.self.id || context.links.find(key->publisher)) return;
  const MemberRecord* entry = judge.holders().entry_of(key->publisher);
  if (!entry || entry->incarnation != key->incarnation) return;
  if ((entry->flags & wire::flag_leaving) != 0 ||
      (judge.is_disk_replica() && !context.decided && context.roster.find(entry->id)))
    send_entry(context, *entry, to, Flow::control, fx);
}

// The requester may have seen a replica in memory end, and missed its restart. It would then take the
// publisher's denial for the last one that it needs.
void name_replicas(const MulticastContext& context, const PossibleHolders& holders, const LinkInfo& to,
                   Effects& fx) {
  if (!context.replicas || context.on_disk || context.to_all || to.leads_to_leaf()) return;
  for (const PeerId& replica : context.replicas->voters())
    if (const MemberRecord* entry = holders.entry_of(replica);
        entry && !holders.has_ended(replica) && replica != to.peer && replica != context.self.id)
      send_entry(context, *entry, to, Flow::control, fx);
}

// The first events of a range, if this replica has only later ones. Without their denial, a LossJudge must
// search for the end of the hole.
std::optional<SeqRange> absent_head(const MulticastContext& context, StreamIndex stream, SeqRange range) {
  const KeptStream* kept = context.kept ? context.kept->find(context.streams[stream].tag()) : nullptr;
  if (!kept || kept->stored.accounted(range.first)) return std::nullopt;
  SeqRange head = range;
  kept->stored.each_hole(range, [&](SeqRange hole) {
    head = hole;
    return false;
  });
  context.cache.each(context.slot, stream, head, [&](const CachedBatch& cached) {
    head.last = seq_before(cached.first);
    return false;
  });
  return head.first <= head.last && head.last < range.last ? std::optional{head} : std::nullopt;
}

}  // namespace

void PullServer::on(Time now, const LinkInfo& from, const wire::Pull& pull, Effects& fx) {
  if (!well_formed_have(pull.streams)) return refuse_malformed(context_, from, fx);
  store_read_.reset();
  own_read_.reset();
  if (BOATO_MUTANT(mutant::pulls_not_answered)) return;
  if (!has_capacity(from)) return send_busy(from, fx);
  send_expired(from.id, pull.streams, fx);

  std::array<std::byte, 4 * have_entry_bytes_max> buffer, undecided_buffer;
  HaveWriter missing{buffer}, undecided{undecided_buffer};
  const auto flush_missing = [&] {
    if (!missing.empty()) send_denial(from.id, missing.written(), fx);
    missing = HaveWriter{buffer};
  };
  const auto not_cached = [&](StreamTag stream, Seq upto, std::span<const SeqRange> ranges) {
    if (ranges.empty() || leave_to_store(stream, ranges)) return;
    if (stream == context_.own_tag && !own_read_ && !context_.links.is_sending(context_.tag, from))
      own_read_ = ranges.front();
    if (from.leads_to_leaf() && judge_.awaits_leaf(stream, ranges.back().last)) return;
    if (!judge_.may_deny(now, stream, ranges.back().last)) {
      // The requester repeats what does not fit.
      if (!judge_.awaits_publisher(now, stream, ranges.back().last))
        static_cast<void>(undecided.add(stream, upto, ranges));
      return;
    }
    name_publisher(context_, judge_, stream, from, fx);
    if (stream == context_.own_tag) name_replicas(context_, judge_.holders(), from, fx);
    if (missing.add(stream, upto, ranges)) return;
    flush_missing();
    static_cast<void>(missing.add(stream, upto, ranges));
  };

  Answer answer{from.id, 0, {}};
  for (const LinkInfo& link : context_.links.all())
    if (link.carries(context_.tag) && (from.shares_way_with(link) || (from.congested && link.congested)))
      answer.transfers.push_back(link.id);
  HaveReader reader{pull.streams};
  for (HaveEntry entry; reader.next(entry);) {
    const auto stream = context_.streams.find(entry.tag);
    if (!stream) {
      not_cached(entry.tag, entry.upto, entry.runs.span());
      continue;
    }
    introduce_silent_publisher(context_, judge_.holders(), context_.streams[*stream], from, fx);
    std::uint64_t requested = 0;
    for (const SeqRange& run : entry.runs) {
      requested += run.count();
      // No honest peer requests so many events at once.
      if (requested > 4 * context_.config.pull_numbers_max) {
        fx.drop(DropReason::put_off, context_.tag, from.peer);
        break;
      }
      if (const auto head = requested == run.count() ? absent_head(context_, *stream, run) : std::nullopt)
        not_cached(entry.tag, seq_before(run.first), std::span{&*head, 1});
      if (!answer_from_cache(*stream, run, answer, fx))
        not_cached(entry.tag, seq_before(run.first), std::span{&run, 1});
    }
  }
  flush_missing();
  if (!undecided.empty()) send_abstention(from, context_.tag, undecided.written(), fx);
  if (!answer.held_back.empty()) send_batches(from.id, std::span{&answer.held_back, 1}, fx);
}

void PullServer::send_batches(LinkId to, std::span<const EventRef> batches, Effects& fx) const {
  for (std::size_t i = 0; i < batches.size(); ++i)
    fx.send(to, Flow::repair, wire::Repair{context_.tag, i + 1 == batches.size()}, batches[i]);
  fx.count(Counter::pulls_answered);
}

void PullServer::send_have_not(LinkId to, StreamTag stream, SeqRange range, Effects& fx) const {
  const SingleHaveEntry entry{stream, seq_before(range.first), std::span{&range, 1}};
  send_denial(to, entry.bytes(), fx);
}

// A requester with an outdated record may take this peer for a replica, although it has deleted its copy.
void PullServer::send_denial(LinkId to, Bytes streams, Effects& fx) const {
  if (context_.on_disk && !judge_.is_disk_replica())
    fx.send(to, Flow::control, wire::Abstention{context_.tag, streams, {}});
  else
    fx.send(to, Flow::control, wire::HaveNot{context_.tag, streams});
}

void PullServer::send_busy(const LinkInfo& to, Effects& fx) const {
  fx.count(Counter::pulls_put_off);
  fx.drop(DropReason::put_off, context_.tag, to.peer);
  if ((to.flags & wire::flag_lifecycle) != 0) fx.send(to.id, Flow::control, wire::HaveNot{context_.tag, {}});
}

// Earlier answers must have left the queues, or a slow peer would be sent the same events again and again.
bool PullServer::has_capacity(const LinkInfo& to) const {
  if (to.repair_backlog > context_.config.answer_left_max) return false;
  // Only disk replicas have the older events, and history readers can fill their budget for minutes.
  if (to.repair_backlog == 0 && judge_.is_disk_replica()) return true;
  std::size_t backlog = 0;
  for (const LinkInfo& link : context_.links.all()) backlog += link.repair_backlog;
  return backlog <= context_.config.answers_left_max;
}

bool PullServer::answer_from_cache(StreamIndex stream, SeqRange range, Answer& answer, Effects& fx) {
  bool found = false;
  std::vector<CacheId> valid, invalid;  // The cache must not change while it is iterated.
  context_.cache.each(context_.slot, stream, range, [&](const CachedBatch& cached) {
    const auto carries = [&](LinkId link) {
      return ledger_.under_way(link, context_.tag, cached.bytes, cached.first, true);
    };
    if (answer.bytes >= context_.config.answer_bytes_max || std::ranges::any_of(answer.transfers, carries)) {
      found = true;
      return false;
    }
    if (cached.trust == Trust::attested) {
      if (wire::is_placeholder(wire::view_of(cached.bytes.bytes()))) return true;
      if (!signatures_.parse_verified(cached, fx)) {
        invalid.push_back(cached.id);
        return true;
      }
      valid.push_back(cached.id);
    }
    found = true;
    if (!answer.held_back.empty())
      fx.send(answer.to, Flow::repair, wire::Repair{context_.tag, false}, answer.held_back);
    answer.held_back = cached.bytes;
    answer.bytes += cached.bytes.size();
    return true;
  });
  for (const CacheId id : valid) context_.cache.upgrade(id);
  for (const CacheId id : invalid) context_.cache.drop(id);
  return found;
}

bool PullServer::leave_to_store(StreamTag stream, std::span<const SeqRange> ranges) {
  if (!context_.kept || BOATO_MUTANT(mutant::pull_ignores_store)) return false;
  const auto stored =
      std::ranges::find_if(ranges, [&](SeqRange range) { return context_.kept->any_stored(stream, range); });
  if (stored == ranges.end()) return false;
  if (!store_read_) store_read_.emplace(StoreRead{stream, *stored});
  return true;
}

// EXPIRED spares the requester a long search for events that nobody has.
void PullServer::send_expired(LinkId to, Bytes requested, Effects& fx) const {
  std::array<std::byte, 4096> buffer;
  HaveWriter expired{buffer};
  HaveReader reader{requested};
  for (HaveEntry entry; reader.next(entry);) {
    const Seq floor = evicted_upto(entry.tag);
    if (entry.runs.empty() || entry.runs[0].first > floor) continue;
    if (!expired.add(entry.tag, floor, {})) break;  // The requester asks for the other streams again.
  }
  if (!expired.empty()) fx.send(to, Flow::control, wire::Expired{context_.tag, expired.written()});
}

// Only a replica may declare events expired or, in a topic without replicas, their publisher. Any other
// member returns 0.
Seq PullServer::evicted_upto(StreamTag stream) const {
  if (context_.kept) {
    // A replica in memory may have joined the stream late. Other replicas may then have the earlier events.
    const KeptStream* kept = context_.kept->find(stream);
    return kept && kept->floor >= kept->begins ? kept->floor : Seq{};
  }
  if (context_.replicas || stream != context_.own_tag || BOATO_MUTANT(mutant::publisher_hides_eviction))
    return {};
  const auto own = context_.streams.find(stream);
  return own ? seq_before(first_cached(context_, *own, context_.streams[*own].frontier())) : Seq{};
}

void send_abstention(const LinkInfo& to, TopicTag topic, Bytes streams, Effects& fx) {
  if ((to.flags & wire::flag_denials) != 0)
    fx.send(to.id, Flow::control, wire::Abstention{topic, {}, streams});
}

}  // namespace boato
