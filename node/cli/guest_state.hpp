// SPDX-License-Identifier: Apache-2.0
// The folder in which a guest keeps its identity between runs: $XDG_STATE_HOME/boato/guest-N, where N is the
// first folder that no other guest has locked. Each run is a new incarnation, so no event ID is used twice.
// A key is reused only after a run that ended cleanly in the same folder on the same host. A copied folder
// therefore gets a key of its own.
#pragma once

#include "node/host/config/identity_file.hpp"

#include <optional>
#include <string>

namespace boato {

class GuestState {
 public:
  // Locks a folder. Null: there is no usable one, and the guest runs with a fresh key.
  static std::optional<GuestState> claim();

  // For Options::data_dir.
  [[nodiscard]] std::string data_dir() const { return folder_.path() + "/peer"; }
  // Lets the guest use the network keys that the node of this data folder has received, if it may read them.
  void share_received_keys(const std::string& node_folder) const;
  // Lets the next run reuse the key. Call it when all events of this run have reached their final state.
  void mark_clean() const;

 private:
  explicit GuestState(DataFolder folder) : folder_{std::move(folder)} {}
  [[nodiscard]] std::string marker_path() const { return folder_.path() + "/clean"; }
  [[nodiscard]] std::string location() const;
  [[nodiscard]] bool begin_run() const;

  DataFolder folder_;
};

}  // namespace boato
