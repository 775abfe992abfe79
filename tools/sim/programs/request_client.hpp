// SPDX-License-Identifier: Apache-2.0
// Sends requests, and may answer those of the others. The rule:
//   reply      A request ends once. It succeeds exactly if it has got one reply, which answers its own
//   payload.
#pragma once

#include "tools/sim/programs/client.hpp"

namespace boato::sim {

class RequestClient final : public Client {
 public:
  RequestClient(const Context& context, bool responds) : Client{context}, responds_{responds} {}
  Async<> run() override;

 private:
  Async<> ask();

  const bool responds_;
  Subscription responder_;
};

}  // namespace boato::sim
