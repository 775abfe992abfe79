// SPDX-License-Identifier: Apache-2.0
// MQTT over WebSocket. The adapter is the session of the TCP connection, and the client of the MQTT session.
#pragma once

#include "node/gateway/common/client.hpp"
#include "node/loop/loop.hpp"
#include "node/transport/websocket_frames.hpp"
#include "node/transport/websocket_upgrade.hpp"

namespace boato::gateway::mqtt {

class WebSocket final : public Session, public Client, public std::enable_shared_from_this<WebSocket> {
 public:
  WebSocket(Loop& loop, const transport::UpgradeRule& rule, std::shared_ptr<Client> connection);
  WebSocket(const WebSocket&) = delete;
  WebSocket& operator=(const WebSocket&) = delete;

  // It owns the session until the connection has closed.
  void carry(std::shared_ptr<Session> session) { session_ = std::move(session); }

  std::size_t on_bytes(std::string_view input) override;
  void on_writable() override { session_->on_writable(); }
  void on_partial_record() override { session_->on_partial_record(); }
  void on_second() override { session_->on_second(); }
  void on_stop() override { session_->on_stop(); }
  void on_closed() override { std::exchange(session_, nullptr)->on_closed(); }

  void write(std::string_view data) override;
  [[nodiscard]] bool congested() const override { return connection_->congested(); }
  void set_reading(bool reading) override;
  void close(std::string_view reason) override;
  [[nodiscard]] bool closed() const override { return connection_->closed(); }
  void log_in(std::string name, std::optional<std::string> password,
              std::function<void(const Result<void>&)> done) override {
    connection_->log_in(std::move(name), std::move(password), std::move(done));
  }
  bool conclude_login(const std::string& name, const Result<void>& proof) override {
    return connection_->conclude_login(name, proof);
  }
  [[nodiscard]] std::string remote_address() const override { return connection_->remote_address(); }
  [[nodiscard]] bool log_in_silently() override { return connection_->log_in_silently(); }
  [[nodiscard]] const User& user() const override { return connection_->user(); }
  [[nodiscard]] bool revoked() const override { return connection_->revoked(); }
  void set_label(std::string label) override { connection_->set_label(std::move(label)); }
  [[nodiscard]] std::string local_address() const override { return connection_->local_address(); }

 private:
  std::size_t upgrade(std::string_view input);
  void offer();
  void flush();
  void write_frames();

  Loop& loop_;
  const transport::UpgradeRule& rule_;
  std::shared_ptr<Client> connection_;
  std::shared_ptr<Session> session_;
  std::optional<transport::WebSocketFrames> frames_;  // empty before the upgrade
  std::string input_, output_;                        // MQTT bytes
  bool reading_ = true;
};

}  // namespace boato::gateway::mqtt
