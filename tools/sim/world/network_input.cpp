// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/network_input.hpp"

#include "overlay/core/base/frame.hpp"

#include <string>
#include <utility>

namespace boato::sim {

NetworkInput::NetworkInput(Cluster& cluster, Checkers& checkers, Monitors& monitors, Stepper& stepper)
    : cluster_{cluster}, peers_{cluster.peers}, checkers_{checkers}, monitors_{monitors}, stepper_{stepper} {
  cluster.network.attach(*this);
}

void NetworkInput::flush(std::uint32_t peer) {
  if (const auto inputs = waiting_.extract(peer))
    for (const auto& input : inputs.mapped()) input();
}

void NetworkInput::carried(const Carried& sent) {
  monitors_.on_frame_sent(sent);
  checkers_.traffic().on_frame_sent();
}

void NetworkInput::link_up(std::uint32_t index, const LinkUp& up) {
  const SimPeer& peer = peers_[index];
  if (peer.paused()) return waiting_[index].push_back([this, index, up] { link_up(index, up); });
  if (cluster_.trace.logs())
    cluster_.trace.log(index, "link " + std::to_string(up.link.raw()) + " up with " +
                                  std::to_string(peers_.index_of(up.peer)));
  peer.core().on_link_up(peer.now(), up);
  stepper_.finish_step(peer);
}

void NetworkInput::link_down(std::uint32_t index, LinkId link, CloseReason why) {
  const SimPeer& peer = peers_[index];
  if (peer.paused())
    return waiting_[index].push_back([this, index, link, why] { link_down(index, link, why); });
  if (cluster_.trace.logs())
    cluster_.trace.log(index, "link " + std::to_string(link.raw()) + " down: " + std::string{to_string(why)});
  peer.core().on_link_down(peer.now(), link, why);
  stepper_.finish_step(peer);
}

void NetworkInput::dial_failed(std::uint32_t index, const DialWish& dial) {
  const SimPeer& peer = peers_[index];
  if (peer.paused()) return waiting_[index].push_back([this, index, dial] { dial_failed(index, dial); });
  peer.core().on_dial_failed(peer.now(), dial);
  stepper_.finish_step(peer);
}

void NetworkInput::frame(std::uint32_t index, LinkId link, Flow flow, const Frame& received) {
  const SimPeer& peer = peers_[index];
  if (peer.paused()) return defer_frame(index, link, flow, received);
  checkers_.before_frame(peer, received);
  peer.core().on_frame(peer.now(), link, flow, received);
  stepper_.finish_step(peer);
  checkers_.after_frame();
}

// The bytes of a frame belong to the transport, so they are copied.
void NetworkInput::defer_frame(std::uint32_t index, LinkId link, Flow flow, const Frame& received) {
  waiting_[index].emplace_back([this, index, link, flow, body = received.body, whole = received.whole,
                                copy = std::vector(received.bytes.begin(), received.bytes.end())]() mutable {
    // The process may have closed the link while it handled earlier input.
    if (!cluster_.network.transport().holds(index, link)) return;
    const Bytes content = whole && body ? body.bytes() : Bytes{copy};
    frame(index, link, flow, {content, std::move(body), whole});
  });
}

void NetworkInput::backlog(std::uint32_t index, LinkId link, const LinkBacklog& queued) {
  const SimPeer& peer = peers_[index];
  if (peer.paused()) return;
  peer.core().on_backlog(peer.now(), link, queued);
  stepper_.finish_step(peer);
}

void NetworkInput::transfer(std::uint32_t index, LinkId link, const LinkTransfer& moving,
                            Duration silent_for) {
  const SimPeer& peer = peers_[index];
  peer.core().on_transfer(peer.now(), link, moving, peer.now() - silent_for);
  stepper_.finish_step(peer);
}

}  // namespace boato::sim
