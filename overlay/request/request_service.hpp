// SPDX-License-Identifier: Apache-2.0
// Request/reply at one peer, without any I/O. It owns the requester and the responders, and decodes their
// messages.
#pragma once

#include "overlay/request/requester.hpp"
#include "overlay/request/responder_table.hpp"

namespace boato {

class RequestService {
 public:
  RequestService(PeerCore& core, std::size_t payload_max, Rng rng)
      : outbox_{core}, responders_{core, outbox_, payload_max}, requester_{core, outbox_, payload_max, rng} {}

  [[nodiscard]] ResponderTable& responders() { return responders_; }
  [[nodiscard]] Requester& requester() { return requester_; }

  // For the services `responder` and `requester`. False: the message is malformed or of an unknown kind.
  bool on_message(Time now, const DirectMessage& message);
  // Call it in every loop iteration, after the other calls. The core may have effects afterwards.
  void step(Time now);
  [[nodiscard]] Time next_deadline() const;
  // False while messages wait for room on a link.
  [[nodiscard]] bool flushed() const { return outbox_.empty(); }

 private:
  DirectOutbox outbox_;
  ResponderTable responders_;
  Requester requester_;
};

}  // namespace boato
