// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/state_transfer.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration transfer_poll_interval = std::chrono::milliseconds{50};
// The replica log requests the missing events by number meanwhile.
constexpr Duration transfer_pass_interval = std::chrono::seconds{10};

}  // namespace

StreamTag StateTransfer::tag_of_stream(const StreamKey& key) const {
  return wire::stream_tag(*context_.self.crypto, context_.topic, key.publisher, key.incarnation);
}

bool StateTransfer::is_stored(StreamTag stream, SeqRange events) const {
  const KeptStream* kept = context_.holder.kept().find(stream);
  return kept && kept->stored.accounted(events);
}

bool StateTransfer::has_reached_targets() const {
  return std::ranges::all_of(targets_, [&](const auto& entry) {
    const Target& target = entry.second;
    return target.upto <= target.from || is_stored(entry.first, {next(target.from), target.upto});
  });
}

bool StateTransfer::on(Time now, const LinkInfo& from, const wire::PastTell& tell) {
  CopyState state = CopyState::lost;
  if (tell.configuration > 0) {
    if (tell.configuration < number_ && !BOATO_MUTANT(413)) return true;
    const bool is_current =
        tell.whole && number_ > 0 && witnesses_.is_present(from.peer) && !BOATO_MUTANT(415);
    state = is_current ? CopyState::current : CopyState::intact;
  }
  if (done_ || !witnesses_.needs(from.peer, state)) return true;
  std::vector<StreamSpan> spans;
  if (!read_spans(tell.spans, spans)) return false;
  for (const StreamSpan& span : spans) {
    const StreamKey key{span.publisher, span.incarnation};
    const StreamTag tag = tag_of_stream(key);
    Target& target = targets_[tag];
    target = {key, std::max(target.from, span.from), std::max(target.upto, span.upto)};
    context_.holder.inherit(tag, key, span.from, context_.journal);
  }
  if (!tell.more) witnesses_.add(from.peer, state);
  due_ = now;
  return true;
}

bool StateTransfer::store(Time now, const LinkInfo& from, const EventRef& body, Effects& fx) {
  const auto batch = wire::parse_batch(body.bytes(), wire::payload_bytes_limit);
  if (!batch) return false;
  if (from.peer != batch->publisher) {
    fx.count(Counter::signatures_checked);
    if (!wire::signature_holds(*context_.self.crypto, context_.self.network, context_.topic, *batch))
      return false;
  }
  fx.count(Counter::events_pulled, batch->count);
  const StreamTag tag = tag_of_stream({batch->publisher, batch->incarnation});
  const auto target = targets_.find(tag);
  pass_->brought_events |= target != targets_.end() && batch->first <= target->second.upto &&
                           !is_stored(tag, {batch->first, batch->last()});
  context_.holder.keep(now, tag, *batch, body, context_.journal, fx);
  return true;
}

bool StateTransfer::on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                       Effects& fx) {
  if (!pass_ || pass_->link != from.id || done_) return true;
  std::vector<StreamSpan> expired;
  if (!read_spans(give.spans, expired)) return false;
  for (const StreamSpan& span : expired) {
    const StreamKey key{span.publisher, span.incarnation};
    context_.holder.inherit(tag_of_stream(key), key, span.upto, context_.journal);
  }
  if (body.size() > 0 && !store(now, from, body, fx)) return false;
  if ((give.flags & wire::past_last) == 0) return true;
  pass_->place = std::max(pass_->place, give.place);
  pass_->answer_due = never;
  if ((give.flags & wire::past_more) == 0) end_pass(now, from.peer);
  due_ = now;
  return true;
}

void StateTransfer::end_pass(Time now, const PeerId& source) {
  if (pass_->brought_events)
    next_pass_at_ = now + transfer_pass_interval;
  else
    exhausted_.insert(source);
  pass_.reset();
  for (const auto& [tag, target] : targets_) context_.holder.passed(now, tag, target.key, target.upto);
}

// Each replica has its own order of arrival, so the next pass begins anew.
void StateTransfer::on_link_down(Time now, LinkId link) {
  if (!pass_ || pass_->link != link) return;
  pass_.reset();
  due_ = now;
}

// The first requests often precede a link or the new configuration, so they are repeated soon.
void StateTransfer::ask_witnesses(Time now, Effects& fx) {
  if (ask_at_ > now) return;
  ask_at_ = now + std::min(std::max(now - started_, transfer_poll_interval), context_.config.again_after);
  for (const PeerId& peer : witnesses_.to_ask())
    if (const LinkInfo* link = context_.links.find(peer))
      fx.send(link->id, Flow::control,
              wire::PastAsk{
                  context_.tag, wire::heir_reader, static_cast<std::uint8_t>(PastKind::beginning), 0, {}});
}

// A witness can name events that it no longer stores, such as those whose time to live has ended.
void StateTransfer::begin_pass() {
  std::vector<PeerId> sources = witnesses_.sources();
  std::erase_if(sources, [&](const PeerId& peer) { return exhausted_.contains(peer); });
  done_ = sources.empty();
  std::erase_if(sources, [&](const PeerId& peer) { return !context_.links.find(peer); });
  if (!sources.empty()) pass_ = Pass{context_.links.find(sources[passes_++ % sources.size()])->id};
}

void StateTransfer::request_page(Time now, Effects& fx) {
  if (pass_->answer_due != never || !context_.journal.has_room()) return;
  pass_->answer_due = now + 5 * context_.config.again_after;
  fx.send(pass_->link, Flow::control, wire::PastRead{context_.tag, wire::heir_reader, pass_->place, {}, {}});
}

void StateTransfer::on_deadline(Time now, Effects& fx) {
  if (due_ > now) return;
  due_ = never;
  if (lacks_witnesses()) {
    ask_witnesses(now, fx);
    due_ = ask_at_;
    return;
  }
  done_ = done_ || has_reached_targets();
  if (done_) return;
  due_ = now + transfer_poll_interval;
  if (pass_ && pass_->answer_due <= now) pass_.reset();
  if (!pass_ && next_pass_at_ <= now) begin_pass();
  if (pass_) request_page(now, fx);
}

}  // namespace boato
