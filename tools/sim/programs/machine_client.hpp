// SPDX-License-Identifier: Apache-2.0
// Runs a replica of a state machine with checkpoints, and submits operations. The state is a hash of the
// operations. The rules:
//   machine    All replicas have one state at each version, an operation is applied once, its submitter gets
//              that result, and in the end every replica has applied every operation.
//   refused    No replica applies an operation that was refused.
#pragma once

#include "node/engine/api/machine_replica.hpp"
#include "tools/sim/programs/client.hpp"

#include <set>

namespace boato::sim {

class MachineOracle {
 public:
  explicit MachineOracle(Stage& stage) : stage_{stage} {}

  [[nodiscard]] std::uint64_t next_operation() { return ++last_operation_; }
  void on_started(ProcessId process) { replicas_[process.peer] = {process, 0}; }
  void on_state(ProcessId process, std::uint64_t state) { replicas_[process.peer].second = state; }
  void on_applied(std::uint64_t operation, std::uint64_t version, std::uint64_t state);
  void on_done(std::uint64_t operation, const Machine::Done& done);
  void on_refused(std::uint64_t operation);
  void check_end();

 private:
  Stage& stage_;
  std::uint64_t last_operation_ = 0;
  std::set<std::uint64_t> refused_;
  std::map<std::uint64_t, std::uint64_t> versions_;                        // by operation
  std::map<std::uint64_t, std::uint64_t> states_;                          // by version
  std::map<std::uint32_t, std::pair<ProcessId, std::uint64_t>> replicas_;  // their states, by peer
};

class MachineClient final : public Client {
 public:
  MachineClient(const Context& context, MachineOracle& oracle);
  Async<> run() override;

 private:
  void submit();

  MachineOracle& oracle_;
  std::uint64_t state_ = 0;
  std::shared_ptr<MachineReplica> replica_;
  Subscription subscription_;
};

}  // namespace boato::sim
