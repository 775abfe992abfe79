// SPDX-License-Identifier: Apache-2.0
// Where the control sockets of this user's nodes and of system nodes are, and connecting to one.
#pragma once

#include <boato/result.hpp>

#include "node/config/config.hpp"
#include "node/util/file_handle.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace boato {

// A node's name is part of a file name: letters, digits, '.', '_' and '-', at most 64, no '.' in front.
[[nodiscard]] bool is_node_name(std::string_view name);

// For a node: $BOATO_SOCKET, or else NAME.sock in the first of these folders whose volume can be written:
// node.system_dir, if the node has a socket group; $XDG_RUNTIME_DIR/boato or, without that variable,
// boato-UID in the temporary folder and in /dev/shm. It creates the folder. Errors: bad_config, with their
// cause.
[[nodiscard]] Result<std::string> control_path(const Config& config, std::string_view name);

// A connection to the node with the name node.name, or else to the first one by name that answers. This
// user's nodes go before system nodes. Errors: closed (the detail says why no node answers).
[[nodiscard]] Result<FileHandle> connect_control(const Config& config);

// Finds the node of connect_control() again after its restart, and never one of the other nodes that ran
// beside it.
class NodeFinder {
 public:
  // `unnamed`: the node is named after its id, which a restart may change.
  NodeFinder(const Config& config, bool unnamed);
  [[nodiscard]] FileHandle connect() const;

 private:
  const Config& config_;
  std::string path_;
  std::vector<std::string> known_;
  bool unnamed_;
};

}  // namespace boato
