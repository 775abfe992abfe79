// SPDX-License-Identifier: Apache-2.0
// Signs this node's record, and answers what the register says about the node.
//
// A new run, a new admission and the end of a run are on disk before another peer learns of them. A record of
// this node that its data folder does not know therefore proves that the folder is an old copy.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <optional>
#include <vector>

namespace boato {

class OwnNode {
 public:
  explicit OwnNode(PeerContext& peer) : peer_{peer} {}

  // Continues the record that the register has restored.
  void start(Time now, bool has_seeds);
  void set_phase(Time now, wire::NodePhase phase);
  [[nodiscard]] wire::NodePhase phase() const { return phase_; }
  // A majority has stored the record.
  void admit(Time now);
  // Self's addresses or attributes have changed.
  void on_self_changed(Time now);
  // The check of a rotation reads the key prints, so they do not wait as other changes do.
  void on_keys_changed(Time now);
  // Refutes a remark on this node, and outranks the record of another run. True: the data folder has just
  // turned out to be an old copy.
  [[nodiscard]] bool review(Time now);
  // The replicas have caught up since. The record names the missed run, which ends the matter.
  void on_recovered(Time now);
  // A node without a usable store gets no disk topics, and the rebalancer moves its replicas to spare nodes.
  void set_store_usable(Time now, bool is_usable);
  void sweep(Time now);

  // The record that waits for the disk. The owner stores it with the register.
  [[nodiscard]] Bytes unstored() const { return unstored_; }
  // It rises with each such record.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  void on_stored(Time now);

  // The register has the record of this process, in its present phase.
  [[nodiscard]] bool is_listed() const { return started_ && unstored_.empty(); }
  [[nodiscard]] bool needs_admission() const;
  [[nodiscard]] bool is_old_copy() const { return missed_.has_value(); }
  [[nodiscard]] bool is_first_run() const { return runs_.empty(); }

 private:
  enum class Durable : bool { no, first };
  void sign(Time now, Durable durable);
  // The next records beat this one of another run.
  void rise_above(const wire::Precedence& record);

  PeerContext& peer_;
  wire::NodePhase phase_ = wire::NodePhase::running;
  wire::NodeRuns runs_;
  std::optional<wire::NodeRun> missed_;
  std::vector<std::byte> unstored_;
  std::uint64_t version_ = 0, seniority_ = 0, last_seniority_ = 0, since_us_ = 0, revision_ = 0;
  Time update_from_{};
  unsigned rises_ = 0;
  bool started_ = false, has_seeds_ = false, outdated_ = false, is_store_usable_ = true;
};

}  // namespace boato
