// SPDX-License-Identifier: Apache-2.0
// VOUCH, VOUCHED and OFFER are addressed to one member. They travel over links that lead nearer to it.
#pragma once

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/selective/courier.hpp"
#include "overlay/wire/selective_messages.hpp"

namespace boato {

// Sends the message toward the member `message.to`. Without a route, the message is dropped.
template <wire::Message M>
void send_to_member(const Courier& courier, const M& message, Effects& fx, const EventRef& body = {}) {
  if (const auto link = courier.toward(message.to, fx)) fx.send(*link, Flow::control, message, body);
}

// Forwards a received message that is addressed to another member.
template <wire::Message M>
void relay_to_member(const MulticastContext& context, const Courier& courier, const LinkInfo& from, M message,
                     Effects& fx, const EventRef& body = {}) {
  if (++message.hops >= wire::selective_hops_max) return drop_at_hop_limit(context, from, fx);
  send_to_member(courier, message, fx, body);
}

}  // namespace boato
