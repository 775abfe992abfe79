// SPDX-License-Identifier: Apache-2.0
// One client on a connected stream socket. It moves bytes between the socket and a Session.
#pragma once

#include "node/server/base/socket_user.hpp"
#include "node/server/socket/session.hpp"
#include "node/util/file_handle.hpp"

#include <poll.h>

#include <string>
#include <vector>

namespace boato {

inline constexpr std::size_t request_bytes_max = std::size_t{1}
                                                 << 20;  // a line or frame; answers can be larger

// For one thread at a time. A request can block that thread for seconds.
class ClientConnection {
 public:
  ClientConnection(FileHandle socket, Hub& hub)
      : socket_{std::move(socket)}, session_{hub, !same_user_or_root(socket_.get()), socket_.get()} {}

  // Reads, handles and answers what it can. False: the connection has ended.
  [[nodiscard]] bool step();
  // The next step is due when one of these is ready, or after timeout_ms() unless that is -1.
  [[nodiscard]] std::vector<pollfd> awaited() const;
  [[nodiscard]] int timeout_ms() const;
  // Sends what is due, without reading further requests.
  void finish();
  // Tells the client that it cannot be served. Only destruction may follow.
  void refuse_for_descriptors();

 private:
  [[nodiscard]] bool takes_requests() const;
  [[nodiscard]] std::size_t request_size(std::string_view input) const;
  [[nodiscard]] bool receive();
  [[nodiscard]] bool take_requests();
  [[nodiscard]] bool send_some();
  bool end_with(const Error& error);

  FileHandle socket_;
  Session session_;
  std::string input_;
};

// Serves the client on this thread until it ends, or until `stop_fd` is readable.
void serve(FileHandle client, Hub& hub, int stop_fd);

}  // namespace boato
