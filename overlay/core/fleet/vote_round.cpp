// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/vote_round.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration voter_dial_every = std::chrono::seconds{1};
constexpr unsigned vote_retry_doublings_max = 6;

}  // namespace

void VoteRound::ask(Time now, PeerContext& peer, std::span<const PeerId> nodes, wire::VoteRequest request) {
  request.token = token_;
  due_ = never;
  for (const PeerId& id : nodes) {
    Voter& voter = voters_[id];
    const LinkInfo* link = peer.links.find(id);
    if (voter.granted || (link && (link->flags & wire::flag_register) == 0)) continue;
    if (!link && id != peer.self.id) {
      const NodeEntry* node = peer.nodes.find(id);
      if (!node || now < voter.dial_at) continue;
      voter.dial_at = now + voter_dial_every;
      peer.dial_node(*node);
    } else if (now < voter.ask_at) {
      due_ = std::min(due_, voter.ask_at);
    } else if (const LinkId to = link ? link->id : LinkId{}; std::exchange(voter.asked_on, to) != to) {
      peer.fx.send(to, Flow::control, request);
    }
  }
}

bool VoteRound::on_reply(Time now, const PeerId& from, wire::Vote vote) {
  const auto at = voters_.find(from);
  if (at == voters_.end()) return false;
  Voter& voter = at->second;
  voter.granted = vote == wire::Vote::granted;
  if (vote != wire::Vote::later) return true;
  voter.asked_on.reset();
  voter.ask_at = now + retry_after * (1 << std::min(voter.retries++, vote_retry_doublings_max));
  due_ = std::min(due_, voter.ask_at);
  return true;
}

bool VoteRound::is_granted_by(const PeerContext& peer, const PeerId& node) const {
  const LinkInfo* link = peer.links.find(node);
  const auto at = voters_.find(node);
  return (link && (link->flags & wire::flag_register) == 0) || (at != voters_.end() && at->second.granted);
}

}  // namespace boato
