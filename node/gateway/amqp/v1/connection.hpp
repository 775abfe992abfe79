// SPDX-License-Identifier: Apache-2.0
// One connection of AMQP 1.0. Proton's engine reads and writes the frames. It gets one frame at a time, and
// none while a request waits for boato, so requests take effect in the order of their arrival.
#pragma once

#include "node/gateway/amqp/v1/encoding.hpp"
#include "node/gateway/amqp/v1/login.hpp"
#include "node/gateway/amqp/v1/terminus.hpp"

#include <proton/connection_driver.h>

namespace boato::gateway::amqp::v1 {

class Connection final : public Session, public std::enable_shared_from_this<Connection> {
 public:
  Connection(Broker& broker, std::shared_ptr<Client> client);
  ~Connection() override { pn_connection_driver_destroy(&driver_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  std::size_t on_bytes(std::string_view input) override;
  void on_partial_record() override { has_partial_input_ = true; }
  void on_writable() override { wake_links(); }
  void on_second() override;
  void on_stop() override;
  void on_closed() override;

 private:
  struct Attached {
    std::shared_ptr<Terminus> terminus;
    std::shared_ptr<Endpoint> endpoint{};  // null until the terminus is resolved
  };

  void begin(bool with_sasl);
  // 0: the frame is incomplete, or was refused.
  [[nodiscard]] std::size_t check_frame(std::string_view input);
  void take_frame(std::string_view frame);
  void feed(std::string_view frame);
  void process();
  void process_soon();
  void flush();
  void on_event(pn_event_t* event);
  void open();
  void attach(pn_link_t* link);
  void on_resolved(pn_link_t* link, const Outcome<>& resolved);
  void refuse(pn_link_t* link, const Refusal& why);
  void unsubscribe(pn_link_t* link, const std::string& queue);
  void detach(pn_link_t* link, bool closes);
  void end(pn_session_t* session);
  void close();
  void fail(const Refusal& why);
  void wake_links();

  Caller caller_;
  EngineMemory engine_{caller_.memory};
  pn_connection_driver_t driver_{};
  std::string_view payload_;  // of the frame whose events are being processed
  std::shared_ptr<Login> login_;
  bool has_begun_ = false, logged_in_ = false, expects_header_ = true, process_due_ = false;
  bool has_partial_input_ = false;  // since the last tick
  std::string failure_;             // for the log
  std::map<pn_link_t*, Attached> links_;
  Caller::Hold hold_;
  Loop::Handle ticks_;
};

}  // namespace boato::gateway::amqp::v1
