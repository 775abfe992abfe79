// SPDX-License-Identifier: Apache-2.0
// One connection of AMQP 0-9-1: the handshake, heartbeats, and the dispatch of frames to channels.
#pragma once

#include "node/gateway/amqp/channel.hpp"

namespace boato::gateway::amqp {

class AmqpSession final : public Session, public std::enable_shared_from_this<AmqpSession> {
 public:
  AmqpSession(Broker& broker, std::shared_ptr<Client> client) : link_{broker, std::move(client)} {}

  std::size_t on_bytes(std::string_view input) override;
  void on_partial_record() override { seconds_unheard_ = 0; }
  void on_writable() override;
  void on_second() override;
  void on_stop() override;
  void on_closed() override;

 private:
  // What the client must send next.
  enum class Stage : std::uint8_t { header, start_ok, tune_ok, open, running };

  std::size_t on_header(std::string_view input);
  void on_frame(const Frame& frame);
  void on_connection_method(const Method& method);
  void on_channel_method(std::uint16_t number, const Method& method);
  void log_in(const amqp_connection_start_ok_t& start);
  void update_secret(std::uint16_t channel);
  void tune(const amqp_connection_tune_ok_t& tuned);
  void open(std::string_view virtual_host);
  void close();
  void check_heartbeats();

  Link link_;
  Stage stage_ = Stage::header;
  std::map<std::uint16_t, std::shared_ptr<Channel>> channels_;
  std::uint16_t channels_max_ = 0, heartbeat_s_ = 0;
  std::uint32_t seconds_unheard_ = 0, seconds_silent_ = 0;
  Link::Hold hold_;
};

}  // namespace boato::gateway::amqp
