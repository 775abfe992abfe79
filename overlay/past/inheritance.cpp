// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/inheritance.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <bit>

namespace boato {
namespace {

constexpr Duration heir_retry = std::chrono::milliseconds{50};
constexpr Duration mend_every = std::chrono::seconds{10};  // the holder tries again by itself meanwhile

}  // namespace

bool Inheritance::heard_enough(Time now) const {
  const auto count = [](std::uint32_t voters) { return static_cast<std::size_t>(std::popcount(voters)); };
  const bool mourns = now < give_up_at_;
  if (own_ == Own::lost && mourns && count(present_told_) < present_.size() - present_.quorum() + 1)
    return false;
  if (whole_) return true;
  std::uint32_t told = told_;
  // Who has lost its disk tells nothing of what it had, but there may be nobody else.
  if (own_ == Own::lost || !mourns) told |= lost_;
  if (const auto own = former_.index_of(context_.self.id); own && (own_ == Own::former || !mourns))
    told |= 1U << *own;
  return count(told) >= former_.quorum();
}

bool Inheritance::has_all() const {
  return std::ranges::all_of(estates_, [&](const Estate& e) {
    const KeptStream* kept = context_.holder.kept().find(e.tag);
    return e.upto <= e.from || (kept && kept->stored.accounted(SeqRange{next(e.from), e.upto}));
  });
}

bool Inheritance::on(Time now, const LinkInfo& from, const wire::PastTell& tell) {
  const auto voter = former_.index_of(from.peer), present = present_.index_of(from.peer);
  const auto silent = [](const auto& who, std::uint32_t told) { return who && (told >> *who & 1U) == 0; };
  const bool lost = tell.configuration == 0;
  const bool whole = tell.whole && number_ > 0 && tell.configuration >= number_ && present;
  const bool needed = (own_ == Own::lost && silent(present, present_told_)) ||
                      (!whole_ && (whole || silent(voter, lost ? lost_ : told_)));
  if (done_ || !needed) return true;
  if (!lost && tell.configuration < number_ && !BOATO_MUTANT(413))
    return true;  // 413: takes its word all the same
  if (!read_spans(tell.spans, spans_)) return false;
  for (const StreamSpan& span : spans_) {
    const StreamKey key{span.publisher, span.incarnation};
    auto at = std::ranges::lower_bound(estates_, key, {}, &Estate::key);
    if (at == estates_.end() || at->key != key) {
      const StreamTag tag =
          wire::stream_tag(*context_.self.crypto, context_.topic, key.publisher, key.incarnation);
      at = estates_.insert(at, {key, tag, {}, {}});
    }
    at->from = std::max(at->from, span.from);
    at->upto = std::max(at->upto, span.upto);
    context_.holder.inherit(at->tag, key, span.from, context_.journal);
  }
  if (!tell.more && voter) (lost ? lost_ : told_) |= 1U << *voter;
  if (!tell.more && present) present_told_ |= 1U << *present;
  if (!tell.more && whole && !BOATO_MUTANT(415))
    whole_ = from.peer;  // 415: a quorum of the former ones or nobody
  due_ = now;
  return true;
}

bool Inheritance::on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                     Effects& fx) {
  if (source_ != from.id || done_) return true;
  if (!read_spans(give.spans, spans_)) return false;
  for (const StreamSpan& span : spans_)
    context_.holder.inherit(
        wire::stream_tag(*context_.self.crypto, context_.topic, span.publisher, span.incarnation),
        {span.publisher, span.incarnation}, span.upto, context_.journal);
  if (body.size() > 0) {
    const auto batch = wire::parse_batch(body.bytes(), wire::payload_bytes_limit);
    if (!batch) return false;
    if (from.peer != batch->publisher) {
      fx.count(Counter::signatures_checked);
      if (!wire::signature_holds(*context_.self.crypto, context_.self.network, context_.topic, *batch))
        return false;
    }
    fx.count(Counter::events_pulled, batch->count);
    const StreamTag tag =
        wire::stream_tag(*context_.self.crypto, context_.topic, batch->publisher, batch->incarnation);
    const KeptStream* kept = context_.holder.kept().find(tag);
    const auto estate =
        std::ranges::lower_bound(estates_, StreamKey{batch->publisher, batch->incarnation}, {}, &Estate::key);
    pass_brought_events_ |= estate != estates_.end() && estate->tag == tag && batch->first <= estate->upto &&
                            !(kept && kept->stored.accounted(SeqRange{batch->first, batch->last()}));
    context_.holder.keep(now, tag, *batch, body, context_.journal, fx);
  }
  if ((give.flags & wire::past_last) == 0) return true;
  place_ = (give.flags & wire::past_more) != 0 ? std::max(place_, give.place) : 0;
  asked_until_ = never;
  due_ = now;
  if (place_ == 0 && rereads_ && !pass_brought_events_) {
    exhausted_.push_back(*rereads_);
    mend_at_ = now;
  }
  if (place_ == 0) rereads_.reset();
  return true;
}

void Inheritance::on_link_down(Time now, LinkId link) {
  if (source_ != link) return;
  source_.reset();  // places are another one's with another replica: it begins anew there
  rereads_.reset();
  place_ = 1;
  asked_until_ = never;
  due_ = now;
}

void Inheritance::ask(Time now, Effects& fx) {
  if (heard_enough(now) || ask_at_ > now) return;
  // The first questions often come before a link or the new configuration, and a stopping node waits for
  // this.
  const Duration waited = now - started_;
  ask_at_ = now + std::min(std::max(waited, heir_retry), context_.config.again_after);
  const auto ask = [&](const PeerId& peer) {
    if (const LinkInfo* link = context_.links.find(peer))
      fx.send(link->id, Flow::control,
              wire::PastAsk{
                  context_.tag, wire::heir_reader, static_cast<std::uint8_t>(PastKind::beginning), 0, {}});
  };
  for (std::size_t i = 0; i < former_.size(); ++i)
    if (!told(i)) ask(former_.voters()[i]);
  if (number_ == 0) return;
  for (const PeerId& peer : present_.voters()) {  // one that has told what it had may have all by now
    const auto before = former_.index_of(peer);
    if (peer != context_.self.id && (!before || told(*before))) ask(peer);
  }
}

// One page at a time, and the next when the disk has room for it.
void Inheritance::read(Time now, Effects& fx) {
  if (place_ == 0 || !context_.journal.has_room()) return;
  if (asked_until_ != never && now < asked_until_) return;
  if (asked_until_ != never) on_link_down(now, *source_);  // it is silent: another one
  if (const LinkInfo* link = whole_ && !rereads_ ? context_.links.find(*whole_) : nullptr) source_ = link->id;
  for (const std::uint32_t told : {told_, lost_})
    for (std::size_t i = 0; i < former_.size() && !source_; ++i)
      if (const LinkInfo* link = context_.links.find(former_.voters()[i]); link && (told >> i & 1U) != 0)
        source_ = link->id;
  if (!source_) return;
  asked_until_ = now + 5 * context_.config.again_after;
  fx.send(*source_, Flow::control, wire::PastRead{context_.tag, wire::heir_reader, place_, {}, {}});
}

void Inheritance::read_again() {
  std::vector<PeerId> unread;
  if (whole_) unread.push_back(*whole_);
  for (std::size_t i = 0; i < former_.size(); ++i)
    if (((told_ | lost_) >> i & 1U) != 0) unread.push_back(former_.voters()[i]);
  for (std::size_t i = 0; i < present_.size(); ++i)
    if ((present_told_ >> i & 1U) != 0) unread.push_back(present_.voters()[i]);
  std::erase_if(unread, [&](const PeerId& peer) { return std::ranges::count(exhausted_, peer) > 0; });
  done_ = unread.empty() && !exhausted_.empty();
  for (const PeerId& peer : unread) {
    const LinkInfo* link = context_.links.find(peer);
    if (!link) continue;
    rereads_ = peer;
    source_ = link->id;
    place_ = 1;
    pass_brought_events_ = false;
    return;
  }
}

void Inheritance::on_deadline(Time now, Effects& fx) {
  if (due_ > now) return;
  due_ = never;
  if (done_) return;
  ask(now, fx);
  if (!heard_enough(now)) {
    due_ = std::min(ask_at_, std::max(give_up_at_, now + heir_retry));
    return;
  }
  if (has_all()) {
    done_ = true;
    return;
  }
  due_ = now + heir_retry;
  read(now, fx);
  if (place_ != 0 || mend_at_ > now) return;
  if (std::exchange(mend_at_, now + mend_every) != Time{}) read_again();
  for (const Estate& e : estates_) context_.holder.passed(now, e.tag, e.key, e.upto);
}

}  // namespace boato
