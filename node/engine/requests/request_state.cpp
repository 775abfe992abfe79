// SPDX-License-Identifier: Apache-2.0
#include "node/engine/requests/request_state.hpp"

#include "node/engine/topics/peer_common.hpp"
#include "node/util/units.hpp"
#include "overlay/request/unsigned_event.hpp"

namespace boato {

RequestState::RequestState(std::shared_ptr<PeerCommon> peer, Post post, const RequestTicket& ticket,
                           Event event, Duration within)
    : peer_{std::move(peer)},
      post_{post},
      ticket_{ticket},
      event_{std::move(event)},
      deadline_{peer_->clock->now() + bounded(within)} {}

RequestState::~RequestState() {
  if (!answered_) post_(peer_, ticket_, wire::RequestOutcome::declined, {});
}

Result<void> RequestState::reply(Bytes payload) {
  if (payload.size() > peer_->payload_max)
    return Error{Errc::too_large, "the reply has " + std::to_string(payload.size()) + " bytes, at most " +
                                      std::to_string(peer_->payload_max) +
                                      " are allowed (limits.payload_max)"};
  wire::EventView event;
  event.time_us = peer_->clock->wall_us();
  event.payload = payload;
  return answer(wire::RequestOutcome::answered,
                encode_unsigned_event({peer_->id, peer_->incarnation.raw(), event_.id().seq}, event));
}

Result<void> RequestState::fail(std::string_view why) {
  constexpr std::size_t reason_bytes_max = 1024;
  const Bytes reason = bytes(why.substr(0, reason_bytes_max));
  return answer(wire::RequestOutcome::failed, {reason.begin(), reason.end()});
}

Result<void> RequestState::answer(wire::RequestOutcome outcome, std::vector<std::byte> body) {
  if (answered_.exchange(true)) return Error{Errc::not_allowed, "this request is already answered"};
  if (!post_(peer_, ticket_, outcome, std::move(body))) return Error{Errc::closed, "the peer is closed"};
  return {};
}

}  // namespace boato
