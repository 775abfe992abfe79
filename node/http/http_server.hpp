// SPDX-License-Identifier: Apache-2.0
// Serves the routes of HttpRoutes over HTTP/1.1. libmicrohttpd implements the protocol.
#pragma once

#include <boato/result.hpp>

#include "node/config/config.hpp"
#include "node/host/base/addresses.hpp"
#include "node/http/http_routes.hpp"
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
[[nodiscard]] Result<SocketAddress> parse_http_address(const std::string& text,
                                                       std::string_view key = "http.listen");

class HttpServer {
 public:
  using Deadlines = std::map<MHD_Connection*, std::chrono::steady_clock::time_point>;

  // `key` is http.listen, or http.metrics_listen for a server without the page. Errors: bad_config.
  static Result<std::unique_ptr<HttpServer>> start(const Config& config, std::string_view key, Hub& hub);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  [[nodiscard]] const std::string& address() const { return address_; }  // with the real port
  [[nodiscard]] bool withholds_page() const { return login_.admits_nobody(); }
  // Reads the users again. Errors: bad_config.
  [[nodiscard]] Result<void> reload() { return login_.load(); }

 private:
  HttpServer(Hub& hub, bool loopback, bool has_page, std::string users_file)
      : login_{std::move(users_file), loopback}, routes_{hub, loopback, has_page ? &login_ : nullptr} {}
  void run();
  void accept_one();

  PageLogin login_;
  HttpRoutes routes_;
  std::string address_;
  FileHandle listener_, stop_;
  MHD_Daemon* daemon_ = nullptr;
  Deadlines deadlines_;  // of all open connections
  std::thread thread_;
};

}  // namespace boato
