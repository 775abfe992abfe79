// SPDX-License-Identifier: Apache-2.0
// Carries the requests for endorsements between the replicas of compacted topics. A peer has one open request
// of its own at a time. Loop thread only.
#pragma once

#include "overlay/request/direct_outbox.hpp"
#include "overlay/wire/key_messages.hpp"

#include <deque>

namespace boato {

class EndorsementExchange {
 public:
  struct Request {
    LinkedPeer replica;  // It is the other end.
    TopicTag topic;
    wire::Endorse terms;
  };

  EndorsementExchange(const PeerCore& core, DirectOutbox& outbox) : core_{core}, outbox_{outbox} {}

  // False: the message is of another kind.
  bool on_direct(const DirectMessage& message);

  void ask(const Request& request);
  [[nodiscard]] bool awaits_answer() const { return !answer_ && outbox_.is_up(asked_.replica); }
  // It is zero unless the replica has endorsed a checkpoint.
  [[nodiscard]] Digest answer() const { return answer_.value_or(Digest{}); }

  [[nodiscard]] bool has_request() const { return !requests_.empty(); }
  [[nodiscard]] Request take_request();
  void reply(const Request& request, const Digest& digest);

 private:
  const PeerCore& core_;
  DirectOutbox& outbox_;
  Request asked_;
  std::optional<Digest> answer_;
  std::deque<Request> requests_;
};

}  // namespace boato
