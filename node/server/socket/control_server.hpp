// SPDX-License-Identifier: Apache-2.0
// The local control socket of a node: mode 0600, this user only.
#pragma once

#include <boato/result.hpp>

#include "node/config/config.hpp"
#include "node/server/hub/hub.hpp"
#include "node/server/socket/client_scheduler.hpp"
#include "node/util/file_handle.hpp"

#include <sys/stat.h>

#include <memory>
#include <string>

namespace boato {

class ControlServer {
 public:
  static constexpr std::size_t clients_max = 2048;

  // Errors: conflict (a node of that name runs already), bad_config (the folder or the path cannot be used).
  static Result<std::unique_ptr<ControlServer>> start(const Config& config, Hub& hub);
  ~ControlServer();  // ends all clients and removes the socket
  ControlServer(const ControlServer&) = delete;
  ControlServer& operator=(const ControlServer&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  void remove_socket() const;  // unless another file has taken its place

 private:
  ControlServer() = default;
  void accept_client(ClientScheduler& scheduler);
  void refuse_for_descriptors();

  std::string path_;
  bool shared_ = false;  // the socket's mode admits a group
  struct stat socket_file_ {};
  FileHandle listener_, spare_;
  std::unique_ptr<ClientScheduler> scheduler_;
};

}  // namespace boato
