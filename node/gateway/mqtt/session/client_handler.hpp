// SPDX-License-Identifier: Apache-2.0
// Reads the packets of one connection, and checks that they come in a valid order.
#pragma once

#include "node/gateway/mqtt/session/opener.hpp"
#include "node/gateway/mqtt/session/subscribing.hpp"

namespace boato::gateway::mqtt {

class ClientHandler final : public Session, public std::enable_shared_from_this<ClientHandler> {
 public:
  ClientHandler(Broker& broker, Registry& registry, Opener& opener, std::shared_ptr<Client> client)
      : broker_{broker},
        registry_{registry},
        opener_{opener},
        wire_{std::make_shared<Wire>(std::move(client))} {}

  std::size_t on_bytes(std::string_view input) override;
  void on_writable() override;
  void on_partial_record() override { last_heard_ = Clock::now(); }
  void on_second() override;
  void on_stop() override;
  void on_closed() override;

 private:
  using Clock = std::chrono::steady_clock;

  // A handler that pauses reading and sets `postponed_` is given the same packet again.
  Fault on_packet(const Frame& frame);
  Fault on_connect(const Frame& frame);
  void on_login(Opener::Request request, const Result<void>& login);
  void on_opened(const std::shared_ptr<OpenSession>& session);
  Fault on_publish(const Frame& frame);
  Fault resolve_alias(Publish& packet);
  Fault on_ack(const Frame& frame);
  Fault on_subscribe(const Frame& frame);
  Fault on_disconnect(const Frame& frame);
  // Waits for the publisher's next progress.
  Fault postpone();
  void pause();
  void resume();
  void check_keep_alive(bool has_read = false);

  Broker& broker_;
  Registry& registry_;
  Opener& opener_;
  std::shared_ptr<Wire> wire_;
  std::string client_;
  bool is_v31_ = false, is_bridge_ = false;
  Connack connack_;
  std::shared_ptr<OpenSession> session_;
  std::shared_ptr<Subscribing> subscribing_;
  std::map<std::uint32_t, std::string> aliases_;
  bool paused_ = false, postponed_ = false, tracking_is_saved_ = false;
  std::chrono::milliseconds silence_max_{0};
  Clock::time_point last_heard_;
  Loop::Handle keep_alive_timer_;
};

}  // namespace boato::gateway::mqtt
