// SPDX-License-Identifier: Apache-2.0
// The gateway's end of one link.
#pragma once

#include "node/gateway/amqp/caller.hpp"
#include "node/gateway/amqp/v1/engine_memory.hpp"

#include <proton/engine.h>

namespace boato::gateway::amqp::v1 {

// A link as its endpoint sees it.
struct LinkPort {
  Caller& caller;
  EngineMemory& engine;
  pn_link_t* link = nullptr;
  Loop::Task flush;  // sends what Proton has to send, at the end of the iteration
  Loop::Task flush_now;
  // Closes the link. The endpoint is destroyed a moment later, and must not use the link any more.
  std::function<void(const Refusal&)> fail;
};

class Endpoint {
 public:
  virtual ~Endpoint() = default;
  // `payload` is that of the transfer frame. Proton does not get it, because it never frees a buffer.
  virtual void on_delivery(pn_delivery_t* delivery, std::string_view payload) = 0;
  // The link's credit, the session's window or the room in the socket may have changed.
  virtual void on_flow() {}
};

inline void set_condition(pn_condition_t* condition, const Refusal& why) {
  const auto name = [&] {
    switch (why.code) {
      case AMQP_NOT_FOUND: return "amqp:not-found";
      case AMQP_ACCESS_REFUSED: return "amqp:unauthorized-access";
      case AMQP_RESOURCE_LOCKED: return "amqp:resource-locked";
      case AMQP_PRECONDITION_FAILED: return "amqp:precondition-failed";
      case AMQP_CONTENT_TOO_LARGE: return "amqp:link:message-size-exceeded";
      case AMQP_SYNTAX_ERROR: return "amqp:decode-error";
      case AMQP_INVALID_PATH: return "amqp:invalid-field";
      case AMQP_NOT_ALLOWED: return "amqp:not-allowed";
      case AMQP_NOT_IMPLEMENTED: return "amqp:not-implemented";
      case AMQP_CONNECTION_FORCED: return "amqp:connection:forced";
      default: return "amqp:resource-limit-exceeded";
    }
  };
  pn_condition_set_name(condition, name());
  pn_condition_set_description(condition, reply_text(why).c_str());
}

}  // namespace boato::gateway::amqp::v1
