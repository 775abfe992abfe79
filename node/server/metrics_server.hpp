// SPDX-License-Identifier: Apache-2.0
// What a monitoring system asks over HTTP/1.1: /metrics (Prometheus text), /healthz (the loop turns and the
// store has not failed) and /readyz (joined, not cut off, and the store writes). libmicrohttpd implements the
// protocol.
#pragma once

#include <boato/result.hpp>

#include "node/host/base/addresses.hpp"
#include "node/server/hub.hpp"
#include "node/util/file_handle.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <thread>

struct MHD_Connection;
struct MHD_Daemon;

namespace boato {

// Reads http.listen: an IP address and a port, or a port alone for 127.0.0.1. Errors: bad_config.
[[nodiscard]] Result<SocketAddress> parse_http_address(const std::string& text);

class MetricsServer {
 public:
  using Deadlines = std::map<MHD_Connection*, std::chrono::steady_clock::time_point>;

  // Errors: bad_config.
  static Result<std::unique_ptr<MetricsServer>> start(const std::string& address, Hub& hub);
  ~MetricsServer();
  MetricsServer(const MetricsServer&) = delete;
  MetricsServer& operator=(const MetricsServer&) = delete;

  [[nodiscard]] const std::string& address() const { return address_; }  // with the real port

 private:
  MetricsServer() = default;
  void run();
  void accept_one();

  std::string address_;
  FileHandle listener_, stop_;
  MHD_Daemon* daemon_ = nullptr;
  Deadlines deadlines_;  // of all open connections
  std::thread thread_;
};

}  // namespace boato
