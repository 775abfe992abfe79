// SPDX-License-Identifier: Apache-2.0
// The server's side of SASL for Proton. The gateway checks the password, which takes a while.
#pragma once

#include "node/gateway/amqp/caller.hpp"

#include <proton/transport.h>

namespace boato::gateway::amqp::v1 {

class Login : public std::enable_shared_from_this<Login> {
 public:
  // It must outlive the transport's use. `done` gets whether the client has logged in.
  Login(Caller& caller, pn_transport_t* transport, std::function<void(bool)> done);

 private:
  [[nodiscard]] const char* mechanisms() const;
  void begin(std::string_view mechanism, std::string_view response);
  void finish(bool accepted);

  Caller& caller_;
  pn_transport_t* const transport_;
  const std::function<void(bool)> done_;
  Caller::Hold hold_;
  bool begun_ = false;
};

}  // namespace boato::gateway::amqp::v1
