// SPDX-License-Identifier: Apache-2.0
// One protocol's listeners, connections and thread.
#pragma once

#include "node/gateway/common/connection.hpp"

#include <unordered_map>

namespace boato::gateway {

struct GatewayStatus {
  static constexpr std::size_t clients_max = 100;
  std::string protocol;
  std::map<std::string, std::string> addresses;
  Counts counts;
  std::size_t open = 0, buffered_bytes = 0;
  std::vector<ClientInfo> clients;  // those with the most unsent bytes
  std::uint64_t certificate_expires_us = 0;
  transport::Validity revocations{};
  std::vector<LimitUse> limits{};
};

// Any thread but the gateway's own may call the public functions.
class Gateway {
 public:
  // Reads the users and certificates, and binds the addresses. Errors: bad_config.
  [[nodiscard]] static Result<std::unique_ptr<Gateway>> bind(std::string protocol, Peer& peer,
                                                             Settings settings, LogLine log);
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  // Begins to accept clients. Errors: those of the factory.
  [[nodiscard]] Result<void> serve(ServiceFactory factory);
  // Closes all connections. Call it before the peer closes, and destroy the gateway after that.
  void stop();
  // These read their files again. Errors: bad_config (nothing has changed).
  [[nodiscard]] Result<void> reload_users();
  [[nodiscard]] Result<void> reload_certificates();
  [[nodiscard]] GatewayStatus status();

 private:
  struct Listener {
    std::string key;
    FileHandle socket;
    Loop::Handle watch{};
  };

  Gateway(std::string protocol, Peer& peer, Settings settings, LogLine log, std::unique_ptr<Loop> loop);
  Result<void> listen(const std::string& key);
  void accept(Listener& listener);
  void on_second();
  [[nodiscard]] std::vector<std::shared_ptr<Connection>> all_connections() const;
  void call(const Loop::Task& task);

  const Settings settings_;
  std::unique_ptr<Loop> loop_;
  Context context_;
  Connection::Shared shared_{context_};
  std::vector<Listener> listeners_;
  std::unique_ptr<Service> service_;
  std::unordered_map<const Connection*, std::shared_ptr<Connection>> connections_;
  Loop::Handle seconds_;
  std::mutex calls_;
  bool running_ = false;  // guarded by calls_
};

}  // namespace boato::gateway
