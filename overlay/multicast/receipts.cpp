// SPDX-License-Identifier: Apache-2.0
// How many hold what we have published. TAKEN says it; a part that nobody took in three tries is left to
// repair, which brings no TAKEN, so what has no holder at all is handed to one more member, until one takes
// it.
#include "overlay/base/mutant.hpp"
#include "overlay/multicast/base/isolation.hpp"
#include "overlay/multicast/multicast.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato {
namespace {

constexpr std::size_t untaken_batches = 64;  // handed out again in one turn

}  // namespace

void Multicast::taken(const Duty& duty, Effects& fx) {
  const wire::BatchView batch = wire::view_of(duty.batch.bytes());
  if (batch.publisher != context_.self.id || batch.incarnation != context_.self.incarnation) return;
  std::size_t i = own_from(batch.first);
  if (i > 0 && own_[i - 1].last >= batch.first) --i;
  for (; i < own_.size() && own_[i].first <= batch.last(); ++i) {
    const Seq first = std::max(own_[i].first, batch.first), last = std::min(own_[i].last, batch.last());
    const std::uint32_t holders = own_[i].holders + (std::exchange(own_[i].hearsay, false) ? 0 : 1);
    if (first == own_[i].first && last == own_[i].last) own_[i].holders = holders;
    if (counts_taken()) fx.taken({context_.tag, first, last, holders});
  }
  const std::size_t settled_max = selective() ? 16384 : 1024;  // so many copies more can still be counted
  while (!own_.empty() && own_[0].holders > 0 && own_.size() > settled_max) own_.pop_front();
}

// A member that asks what was its own says what it has. Its TAKEN was lost, or comes yet: it counts once.
void Multicast::heard_taken(std::span<const SeqRange> runs, Effects& fx) {
  if (BOATO_MUTANT(246)) return;
  for (const SeqRange& run : runs)
    for (std::size_t i = own_from(run.first); i < own_.size() && own_[i].last <= run.last; ++i) {
      if (own_[i].holders > 0) continue;
      own_[i].holders = 1;
      own_[i].hearsay = true;
      if (counts_taken()) fx.taken({context_.tag, own_[i].first, own_[i].last, 1});
    }
}

// The first that begins there or behind.
std::size_t Multicast::own_from(Seq first) const {
  std::size_t lo = 0, hi = own_.size();
  while (lo < hi) {
    const std::size_t mid = (lo + hi) / 2;
    if (own_[mid].first < first)
      lo = mid + 1;
    else
      hi = mid;
  }
  return lo;
}

// Runs of one batch are taken by different members.
void Multicast::divide_own(std::span<const Chooser::Portion> runs) {
  std::size_t at = own_from(runs.front().events.first);
  if (at == own_.size() || own_[at].first != runs.front().events.first) return;
  own_[at].last = runs.front().events.last;
  const Time published = own_[at].at;
  for (const Chooser::Portion& run : runs.subspan(1))
    own_.insert(++at, {run.events.first, run.events.last, 0, published});
}

void Multicast::on_member_left(Time now, Effects& fx) {
  if (is_alone()) acknowledge_alone(now, fx);
}

void Multicast::acknowledge_alone(Time now, Effects& fx) {
  if (may_miss_receivers(context_, now)) {
    if (!own_.empty()) untaken_at_ = std::min(untaken_at_, now + untaken_after);
    return;
  }
  for (std::size_t i = 0; i < own_.size(); ++i)
    if (own_[i].holders == 0 && counts_taken()) fx.taken({context_.tag, own_[i].first, own_[i].last, 0});
  own_.clear();
}

std::uint64_t Multicast::untaken() const {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < own_.size(); ++i)
    if (own_[i].holders == 0) sum += own_[i].last.raw() - own_[i].first.raw() + 1;
  return sum;
}

// Those that want them ask for what they lack. But who has them, or wants them only since, may never ask
// again.
void Multicast::hand_to_one_that_wants(Time now, SeqRange events, const EventRef& bytes, Effects& fx) {
  const auto batch = wire::parse_batch(bytes.bytes(), context_.config.payload_max);
  BOATO_CHECK(batch.has_value());  // it is ours
  std::vector<Audience> all = audiences(*batch);
  const auto theirs = std::ranges::find_if(
      all, [&](const Audience& a) { return a.events.last >= events.first && a.events.first <= events.last; });
  if (theirs == all.end()) return nobody_takes(events, fx);
  if (wire::begins_for_some(bytes.bytes())) return;  // its target may have meant others then
  Audience one{batch->divisible() ? events : theirs->events,
               {theirs->places[rng_.below(theirs->places.size())]}};
  bring_again(now, *batch, bytes, std::span{&one, 1}, fx);
}

void Multicast::hand_untaken(Time now, Effects& fx) {
  untaken_at_ = never;
  const auto index = context_.streams.find(own_tag_);
  if (!index || outside_ || !running_) return;
  if (is_alone()) return acknowledge_alone(now, fx);
  const bool listing = chooser_ && chooser_->listing();
  if (BOATO_MUTANT(243)) return;  // their publisher never hears of them
  const auto warm = caster_.warm().all();
  std::size_t handed = 0;
  for (std::size_t i = 0; i < own_.size(); ++i) {
    const Own& own = own_[i];
    if (own.holders > 0) continue;
    if (now - own.at < untaken_after) {
      untaken_at_ = std::min(untaken_at_, own.at + untaken_after);
      break;
    }
    const CachedBatch* batch = context_.cache.find(context_.slot, *index, own.first);
    if (!batch) continue;  // too old: nobody will have it any more
    untaken_at_ = now + untaken_after;
    if (warm.empty() || handed == untaken_batches) break;
    ++handed;
    if (listing) {
      hand_to_one_that_wants(now, {own.first, own.last}, batch->bytes, fx);
      continue;
    }
    const std::uint64_t place = warm[rng_.below(warm.size())].place;
    Duty duty;
    duty.topic = context_.tag;
    duty.batch = batch->bytes;
    duty.interval = {place, place + 1};
    caster_.forward(now, duty, context_.self.id, fx);
  }
}

}  // namespace boato
