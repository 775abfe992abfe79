// SPDX-License-Identifier: Apache-2.0
// What a reader of the past asks for, and of whom.
#include "overlay/base/mutant.hpp"
#include "overlay/past/reader.hpp"
#include "overlay/past/spans.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration asking_retry = std::chrono::milliseconds{100};  // for a link to any replica
constexpr unsigned silent_max = 3;

}  // namespace

// A replica on this peer is spoken to over link zero.
std::optional<LinkId> PastReader::link_to(const PeerId& voter) const {
  if (voter == context_.self.id) return LinkId{};
  const LinkInfo* link = context_.links.find(voter);
  return link ? std::optional{link->id} : std::nullopt;
}

std::size_t PastReader::reachable() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      context_.set.voters(), [&](const PeerId& voter) { return link_to(voter).has_value(); }));
}

std::size_t PastReader::quorum() const {
  return start_.minority ? std::clamp<std::size_t>(reachable(), 1, context_.set.quorum())
                         : context_.set.quorum();
}

bool PastReader::is_far(LinkId link) const {
  const LinkInfo* info = context_.links.find(link);
  return info && has_nearer_replica(*info, context_.set, context_.links, context_.self.id);
}

std::optional<LinkId> PastReader::any_link(bool only_near) {
  const auto voters = context_.set.voters();
  for (std::size_t i = 0; i < voters.size(); ++i)
    if (const auto link = link_to(voters[++turn_ % voters.size()]); link && !(only_near && is_far(*link)))
      return link;
  return std::nullopt;
}

void PastReader::on_deadline(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache,
                             Effects& fx) {
  if (due_ > now) return;
  due_ = never;
  if (!begun_) return;
  std::size_t delivered = 0;  // These bytes count until the subscription's queue has them.
  merge_starts(now, fx);
  settle_early(now);
  look_after_waiting(now, fx);
  if (!bounded_) ask_starts(now, fx);
  if (room_ && gathered_.empty() && (bounded_ || answers() > 0)) {
    ask_values(now, fx);
    delivered = from_cache(now, slot, streams, cache, fx);
    give_up(now, fx);
    ask(now, fx);
  }
  if (!asked_) window_.on_end();
  buffered_.hold(held_bytes_ + delivered);
  if (delivered > 0 && context_.config.budget) wake(now + asking_retry);
  look(now, fx);
}

// A filter of this peer may keep all events of a stream away, although they are causes of other events.
bool PastReader::wants_names(Time now) const {
  return !unnamed_.empty() || std::ranges::any_of(strange_, [&](const auto& entry) {
    return entry.second != never && now - entry.second >= context_.config.hole_wait;
  }) || now < wants_ends_until_;
}

void PastReader::ask_starts(Time now, Effects& fx) {
  const bool lacks_names = wants_names(now);
  if (knows_starts() && !lacks_names) return;
  if (knows_starts() && !unnamed_.empty() && now - began_ >= context_.config.give_up_after) {
    // Only their tags are known: of before this peer took part, and nobody has them.
    fx.count(Counter::events_lost, unnamed_.size());
    fx.drop(DropReason::lost, context_.tag, {}, unnamed_.size());
    return unnamed_.clear();
  }
  const PastKind what = resumed_                        ? PastKind::beginning
                        : start_.kind == PastKind::last ? PastKind::now
                                                        : start_.kind;
  wake(now + asking_retry);
  const auto voters = context_.set.voters();
  for (std::size_t i = 0; i < voters.size(); ++i) {
    const auto link = link_to(voters[i]);
    if (!link || (voters_[i].told && !lacks_names) || voters_[i].ask_at > now) continue;
    voters_[i].ask_at = now + rng_.jitter(context_.config.again_after);
    fx.send(*link, Flow::control,
            wire::PastAsk{context_.tag, id_.raw(), static_cast<std::uint8_t>(what), start_.value, {}});
  }
}

void PastReader::ask_values(Time now, Effects& fx) {
  if (start_.kind != PastKind::last || resumed_ || values_) return;
  if (values_of_ && is_answer_arriving(context_.links, *values_of_))
    values_until_ = now + 3 * context_.config.again_after;
  if (!values_of_ || values_until_ <= now) {
    // A replica that lags has older values. It is asked only if the furthest one does not answer.
    if (values_of_) furthest_.reset();
    values_of_ = furthest_ ? link_to(*furthest_) : std::nullopt;
    if (!values_of_) values_of_ = any_link();
    if (!values_of_) return wake(now + asking_retry);
    values_until_ = now + 3 * context_.config.again_after;
    fx.send(
        *values_of_, Flow::control,
        wire::PastAsk{context_.tag, id_.raw(), static_cast<std::uint8_t>(PastKind::last), 0, start_.after});
  }
  wake(values_until_);
}

// What came live before its turn is most likely still here.
std::size_t PastReader::from_cache(Time now, TopicSlot slot, const StreamSet& streams,
                                   const EventCache& cache, Effects& fx) {
  std::size_t bytes = 0;
  for (Track* open : next_open(now)) {
    Track& t = *open;
    if (t.want <= t.done || t.due > now || t.after) continue;
    const auto index = streams.find(t.tag);
    if (!index) continue;
    if (bytes >= buffer_bytes_max()) {
      wake(now + std::chrono::milliseconds{1});
      break;
    }
    cache.each(slot, *index, {next(t.done), t.want}, [&](const CachedBatch& cached) {
      if (cached.last <= t.done) return true;  // batches of one stream can overlap
      if (cached.first > next(t.done)) {
        if (t.ahead == Seq{} || cached.first < t.ahead) t.ahead = cached.first;
        return false;
      }
      const auto batch = wire::parse_batch(cached.bytes.bytes(), wire::payload_bytes_limit);
      BOATO_CHECK(batch.has_value());  // it parsed when it was put there
      if (waits(now, t, cached.bytes)) return false;
      take(now, t, *batch, cached.bytes, cached.hops, fx);
      bytes += cached.bytes.size();
      return t.want > t.done && bytes < buffer_bytes_max();
    });
  }
  return bytes;
}

void PastReader::give_up(Time now, Effects& fx) {
  if (open_.empty() || (asked_ && is_answer_arriving(context_.links, *asked_))) return;
  // The answers of all replicas lead to a verdict sooner.
  const Duration patience = context_.config.unsure_after * (reachable() == context_.set.size() ? 3 : 1);
  for (Track* open : next_open(now)) {
    Track& t = *open;
    if (t.want <= t.done || t.after) continue;
    const bool is_final =
        t.done < t.searched || (t.done < t.mark && t.absent_at.count() == context_.set.size());
    // No event from a hole that a quorum lacks was acknowledged, so the reader need not have it to be live.
    if (!bounded_ && t.done < t.mark && t.absent_at.count() >= context_.set.quorum() &&
        now - t.since >= patience) {
      t.mark = t.done;
      --behind_;
    }
    if (now - t.since < context_.config.again_after || !(is_final || has_searched(now, t.since))) continue;
    const Seq upto = context_.lost_upto(
        now, t.tag, {next(t.done), limited(t, t.ahead > Seq{} ? Seq{t.ahead.raw() - 1} : t.want)});
    if (upto <= t.done) continue;
    if (t.done >= t.searched) t.searched = t.known;
    fx.count(Counter::events_lost, upto.raw() - t.done.raw());
    fx.drop(DropReason::lost, context_.tag, t.key.publisher, upto.raw() - t.done.raw());
    tell_gap(now, t, upto, GapReason::lost, fx);
  }
}

// One question at a time: holes first, then on in the order of arrival.
void PastReader::ask(Time now, Effects& fx) {
  if (asked_) {
    if (is_answer_arriving(context_.links, *asked_)) asked_until_ = now + 2 * context_.config.again_after;
    if (now < asked_until_) return wake(asked_until_);
    asked_.reset();
    asks_all_until_ = now + context_.config.unsure_after;
    if (++silent_ >= silent_max && asked_place_) end_place(now);
  }
  if (main_ && is_far(*main_)) end_place(now);
  std::array<std::byte, spans_part_bytes> room;
  SpanWriter writer{room};
  asked_due_ = now + rng_.jitter(context_.config.again_after);
  std::size_t count = 0;
  for (Track* open : next_open(now)) {
    Track& t = *open;
    if (t.want <= t.done || t.after) continue;
    if (t.due > now || count >= context_.config.spans_max) {
      wake(std::max(t.due, now + std::chrono::milliseconds{1}));
      continue;
    }
    const Seq upto = limited(t, t.ahead > Seq{} ? Seq{t.ahead.raw() - 1} : t.want);
    if (!writer.add({t.key.publisher, t.key.incarnation, t.done, upto})) break;
    ++count;
    if (now - t.since > 2 * context_.config.unsure_after) asks_all_until_ = now + context_.config.again_after;
    t.due = asked_due_;
    wake(t.due);
  }
  if (count == 0 && place_ == 0) return;
  asked_place_ = count == 0;
  asked_ = asked_place_ ? main_ : any_link(now >= asks_all_until_);
  if (!asked_) return wake(now + asking_retry);
  asked_until_ = now + 2 * context_.config.again_after;
  wake(asked_until_);
  answer_is_empty_ = true;
  window_.send(now, *asked_,
               {context_.tag, id_.raw(), asked_place_ ? place_ : 0, writer.written(), context_.where}, fx);
  fx.count(Counter::pulls_sent);
}

}  // namespace boato
