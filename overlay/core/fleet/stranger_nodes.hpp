// SPDX-License-Identifier: Apache-2.0
// Keeps storage nodes that only a device remembers out of the register.
//
// After all servers were replaced, a node without a store returns with the old servers in its register. As
// voters, they would cost the new ones their majority. An admitted storage node therefore sets aside the
// unknown voters that anyone but an admitted node names. It dials those that are said to be up, and a link
// then brings their records. It forgets those that are down once a majority of its own voters does not count
// them either.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/fleet/vote_round.hpp"

#include <optional>
#include <set>
#include <vector>

namespace boato {

class StrangerNodes {
 public:
  explicit StrangerNodes(PeerContext& peer) : peer_{peer} {}

  // Returns the statements that the register may merge.
  [[nodiscard]] std::vector<std::byte> sift(Time now, const LinkInfo& from, Bytes statements);
  // Call it after the register has merged those statements.
  void adopt_vouched(Time now);
  // False: the reply belongs to another round.
  bool on(Time now, const LinkInfo& from, const wire::VoteReply& reply);
  // Call it every second.
  void sweep(Time now);

 private:
  [[nodiscard]] bool doubts(const LinkInfo& from) const;
  void forget_absent(Time now);

  PeerContext& peer_;
  std::optional<NodeRegister> strangers_;
  std::set<PeerId> sources_;
  VoteRound round_;
  std::uint64_t asked_about_ = 0;  // the digests of both registers when the round began
  Time dial_at_{};
};

}  // namespace boato
