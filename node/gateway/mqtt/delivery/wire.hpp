// SPDX-License-Identifier: Apache-2.0
// Writes packets to one client, in its protocol version and within its limits.
#pragma once

#include "node/gateway/common/client.hpp"
#include "node/gateway/mqtt/protocol/encode.hpp"
#include "node/gateway/mqtt/state/record.hpp"

#include <deque>
#include <functional>
#include <map>

namespace boato::gateway::mqtt {

class Wire {
 public:
  static constexpr std::uint16_t aliases_max = 64;  // in each direction

  explicit Wire(std::shared_ptr<Client> client) : client_{std::move(client)} {}

  void configure(const Connect& connect);
  void accept(const Connack& connack);
  // Closes the connection. It first sends the reason in a CONNACK or DISCONNECT, if the protocol has a way.
  void refuse(const Fault& fault);
  // False: the packet exceeds the client's maximum packet size.
  [[nodiscard]] bool publish(const Delivery& delivery, bool duplicate);
  void acknowledge(Type type, const Ack& ack);
  void answer(Type type, std::uint16_t id, std::span<const Reason> results);

  void pong() { write({"\xD0\0", 2}); }

  // With QoS 2, a persistent session must be saved before its client learns of a step. await_save() holds
  // back all later packets. It calls the saver, which must save the session later and then call on_saved().
  void set_saver(std::function<void()> saver, bool is_persistent = true) {
    saver_ = std::move(saver);
    is_persistent_ = is_persistent;
  }
  void await_save() {
    if (is_persistent_) await_claim();
  }
  // The same for any session, before it is sent a shared message with QoS 2.
  void await_claim();
  // The save has begun, so it does not cover later steps.
  void on_saving() { save_is_due_ = false; }
  void on_saved();

  [[nodiscard]] bool congested() const;
  [[nodiscard]] Client& client() const { return *client_; }
  [[nodiscard]] Version version() const { return version_; }
  [[nodiscard]] bool accepted() const { return accepted_; }
  [[nodiscard]] std::size_t receive_max() const { return receive_max_; }

 private:
  void write(std::string_view data);

  std::shared_ptr<Client> client_;
  Version version_ = Version::unknown;
  bool accepted_ = false;
  std::size_t receive_max_ = UINT16_MAX, packet_max_ = SIZE_MAX, alias_max_ = 0;
  std::map<std::string, std::uint16_t, std::less<>> aliases_;
  std::string head_;  // it is reused to save an allocation per message
  std::function<void()> saver_;
  std::deque<std::string> held_;  // the output that waits for each save
  std::size_t held_bytes_ = 0;
  bool save_is_due_ = false, is_persistent_ = false;
};

}  // namespace boato::gateway::mqtt
