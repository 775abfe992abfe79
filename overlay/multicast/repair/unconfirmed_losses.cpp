// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/unconfirmed_losses.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/possible_holders.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/wire/event_messages.hpp"

#include <algorithm>

namespace boato {

void UnconfirmedLosses::add(StreamTag stream, Seq upto, const Hearsay& claims, Effects& fx) {
  constexpr std::size_t losses_max = 4096;
  if (const auto key = PossibleHolders{context_}.publisher_of(stream);
      key && publisher_is_present(context_.roster, context_.links, *key))
    return;
  const bool is_news = !context_.to_all && !has(stream, upto);
  is_unreported_ |= is_news;
  // The stream set limits the streams that this peer knows, so those take precedence over mere tags.
  if (losses_.size() >= losses_max && context_.streams.find(stream))
    std::erase_if(losses_, [&](const auto& loss) { return !context_.streams.find(loss.first); });
  // A rumour that is not remembered would circulate for ever.
  if (losses_.size() >= losses_max && !losses_.contains(stream)) return;
  Loss& loss = losses_[stream];
  loss = {std::max(loss.upto, upto), claims};
  if (!is_news) return;
  const SingleHaveEntry entry{stream, upto, {}};
  for (const LinkInfo& link : context_.links.all())
    if (context_.roster.find(link.peer))
      fx.send(link.id, Flow::control, wire::Rumour{context_.tag, {}, entry.bytes()});
}

bool UnconfirmedLosses::repeats(StreamTag stream, const PeerId& member, Seq upto) const {
  const auto at = losses_.find(stream);
  return at != losses_.end() && at->second.claims.repeats(ring_place(member), upto);
}

}  // namespace boato
