// SPDX-License-Identifier: Apache-2.0
// Answers the requests of a decision. An answer is sent when everything that it rests on is on disk.
#pragma once

#include "overlay/core/fleet/register_gossip.hpp"
#include "overlay/fleet/vote_book.hpp"

#include <deque>
#include <vector>

namespace boato {

class NameVoter {
 public:
  NameVoter(PeerContext& peer, RegisterGossip& gossip) : peer_{peer}, gossip_{gossip} {}

  void on(Time now, const LinkInfo& from, const wire::VoteRequest& request);
  // The answers since the last call need the peer's state of this revision on disk.
  void stamp_answers(std::uint64_t revision);
  void send_answers(std::uint64_t stored_revision);
  // Call it every second.
  void sweep(Time now);

  [[nodiscard]] const VoteBook& book() const { return book_; }
  void restore(Bytes vote) { book_.restore(vote); }

 private:
  struct Answer {
    LinkId to;
    wire::VoteReply reply;  // without `accepted`
    std::vector<std::byte> accepted{};
    std::uint64_t revision = 0;
  };

  [[nodiscard]] wire::Vote store_node(Time now, const LinkInfo& from, const wire::VoteRequest& request);
  void vote_on_name(Time now, const LinkInfo& from, const wire::VoteRequest& request, Answer& answer);
  [[nodiscard]] wire::Vote accept(const LinkInfo& from, const wire::VoteRequest& request);

  PeerContext& peer_;
  RegisterGossip& gossip_;
  VoteBook book_;
  std::deque<Answer> answers_;
  std::size_t unstamped_ = 0;  // at the end of answers_
};

}  // namespace boato
