// SPDX-License-Identifier: Apache-2.0
// Sends one request to a set of nodes, dials those without a link, and collects their answers.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>
#include <span>

namespace boato {

class VoteRound {
 public:
  // A node that has answered `later` is asked again after this time.
  static constexpr Duration retry_after = std::chrono::milliseconds{20};

  VoteRound() = default;
  explicit VoteRound(std::uint64_t token) : token_{token} {}

  [[nodiscard]] std::uint64_t token() const { return token_; }
  // Sends the request to each node that has not got it over its present link.
  void ask(Time now, PeerContext& peer, std::span<const PeerId> nodes, wire::VoteRequest request);
  // False: the node was not asked.
  bool on_reply(Time now, const PeerId& from, wire::Vote vote);
  // A node of an older release cannot vote. It agrees while it is linked, because it is then on this side of
  // any partition.
  [[nodiscard]] bool is_granted_by(const PeerContext& peer, const PeerId& node) const;
  // The next time at which ask() has something to do.
  [[nodiscard]] Time next_deadline() const { return due_; }

 private:
  struct Voter {
    std::optional<LinkId> asked_on;
    Time ask_at{}, dial_at{};
    unsigned retries = 0;
    bool granted = false;
  };

  std::uint64_t token_ = 0;
  std::map<PeerId, Voter> voters_;
  Time due_ = never;
};

}  // namespace boato
