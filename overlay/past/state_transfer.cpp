// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/state_transfer.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/ended_message.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration transfer_poll_interval = std::chrono::milliseconds{50};
constexpr Duration witness_pause_max = std::chrono::seconds{5};
constexpr std::size_t unmet_targets_polled = 256;

}  // namespace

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
  std::uint64_t stored = 0, named = 0;
  for (const StreamSpan& span : spans) {
    const StreamKey key{span.publisher, span.incarnation};
    const StreamTag tag =
        wire::stream_tag(*context_.self.crypto, context_.topic, key.publisher, key.incarnation);
    const Seq own = context_.log.stored_upto(tag);
    named += span.upto.raw() - span.from.raw();
    stored += std::clamp(own, span.from, span.upto).raw() - span.from.raw();
    if (own >= span.upto) continue;
    targets_[tag] = std::max(targets_[tag], span.upto);
    context_.catch_up.want(now, tag, key, span.upto);
    context_.catch_up.on_floor(now, tag, span.from);
  }
  if (state != CopyState::lost && tell.place > 0) list_end_ = std::max(list_end_, tell.place - 1);
  if (tell.more) ask_at_ = now + context_.config.again_after;
  if (!tell.more) witnesses_.add(from.peer, state);
  context_.catch_up.set_former_replicas(witnesses_.sources());
  if (8 * stored < named && !std::exchange(has_begun_, true)) context_.catch_up.copy_in_order();
  due_ = now;
  return true;
}

// The first requests often precede a link or the new configuration, so they are repeated soon.
Duration StateTransfer::pause(Time now) const {
  return std::min(std::max((now - started_) / 2, transfer_poll_interval), context_.config.again_after);
}

void StateTransfer::ask_witnesses(Time now, Effects& fx) {
  if (ask_at_ > now) return;
  ask_at_ = never;
  // After a lost majority, the wait lasts until an operator recovers the topic. A new link ends the pause.
  const Duration wait = std::max(pause(now), std::min((now - started_) / 60, witness_pause_max));
  for (const PeerId& peer : witnesses_.to_ask()) {
    const LinkInfo* link = context_.links.find(peer);
    if (!link) continue;
    ask_at_ = now + wait + link->rtt;
    fx.send(link->id, Flow::control,
            wire::PastAsk{context_.tag,
                          wire::heir_reader,
                          static_cast<std::uint8_t>(PastKind::beginning),
                          wire::heir_follows_list,
                          {}});
  }
}

void StateTransfer::on_deadline(Time now, Effects& fx) {
  if (due_ > now) return;
  if (lacks_witnesses()) {
    ask_witnesses(now, fx);
    due_ = ask_at_;
    return;
  }
  const std::vector<PeerId> sources = witnesses_.sources();
  std::size_t unmet = 0;
  for (auto at = targets_.begin(); at != targets_.end() && unmet < unmet_targets_polled;) {
    const bool is_met = context_.catch_up.has_all_of(sources, at->first, at->second);
    unmet += is_met ? 0 : 1;
    at = is_met ? targets_.erase(at) : std::next(at);
  }
  done_ = targets_.empty() && !lacks_list();
  due_ = done_ ? never : now + std::max(pause(now) / 4, transfer_poll_interval);
}

}  // namespace boato
