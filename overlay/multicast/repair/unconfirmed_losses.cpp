// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/unconfirmed_losses.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/possible_holders.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/wire/event_messages.hpp"

namespace boato {

bool UnconfirmedLosses::add(StreamTag stream, Seq upto, Effects& fx) {
  constexpr std::size_t losses_max = 4096;
  if (const auto key = PossibleHolders{context_}.publisher_of(stream);
      key && publisher_is_present(context_.roster, context_.links, *key))
    return false;
  if (context_.to_all || has(stream, upto)) return true;
  is_unreported_ = true;
  // A rumour that is not remembered would circulate for ever.
  if (losses_.size() >= losses_max && !losses_.contains(stream)) return true;
  losses_[stream] = upto;
  const SingleHaveEntry entry{stream, upto, {}};
  for (const LinkInfo& link : context_.links.all())
    if (context_.roster.find(link.peer))
      fx.send(link.id, Flow::control, wire::Rumour{context_.tag, {}, entry.bytes()});
  return true;
}

}  // namespace boato
