// SPDX-License-Identifier: Apache-2.0
// Looks for the topics that publishers have declared, and declares the partitioned one as a plain topic, as a
// program does that knows nothing of partitions. The rules:
//   absent     No call says "no such" of a topic whose declaration had returned before the call began.
//   hidden     The plain declaration finds the partitions.
#pragma once

#include "tools/sim/programs/client.hpp"
#include "tools/sim/programs/event_oracle.hpp"

namespace boato::sim {

class LookupClient final : public Client {
 public:
  LookupClient(const Context& context, const EventOracle& oracle) : Client{context}, oracle_{oracle} {}
  Async<> run() override;

 private:
  Async<> look_up(const EventTopicSpec& spec);

  const EventOracle& oracle_;
};

}  // namespace boato::sim
