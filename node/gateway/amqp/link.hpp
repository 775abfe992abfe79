// SPDX-License-Identifier: Apache-2.0
// What the channels of one connection of AMQP 0-9-1 share.
#pragma once

#include "node/gateway/amqp/caller.hpp"

namespace boato::gateway::amqp {

class Link : public Caller {
 public:
  using Caller::Caller;

  template <class Fields>
  void send(std::uint16_t channel, amqp_method_number_t method, Fields fields,
            const Message* content = nullptr) {
    send_frames(channel, method, &fields, content);
  }
  void send_heartbeat();
  // Sends connection.close, and closes.
  void fail(const Refusal& why, amqp_method_number_t method = 0);
  // Tells a client that understands it that its publishes wait.
  void set_blocked(bool blocked);
  [[nodiscard]] bool blocked() const { return blocked_; }
  // The acknowledgement of a message from basic.get waits a moment, to share a round with the next basic.get.
  void ack_later(const DeliveryPtr& delivery);
  // Those of the named queue go on waiting.
  void send_late_acks(std::string_view except = {});
  [[nodiscard]] std::vector<DeliveryPtr> take_late_acks();
  // True once after each output.
  [[nodiscard]] bool take_activity() { return std::exchange(has_sent_, false); }

  std::size_t frame_max = Client::bytes_before_login_max / 2;
  bool hears_blocked = false, hears_cancel = false;  // the client's capabilities
  // The client expects the specification's meaning of basic.qos, unless the server is RabbitMQ.
  bool prefetch_is_for_channel = false;

 private:
  void send_frames(std::uint16_t channel, amqp_method_number_t method, void* fields, const Message* content);

  bool blocked_ = false, has_sent_ = false;
  std::vector<DeliveryPtr> late_acks_;
  Loop::Handle ack_timer_;
};

// A channel as its parts see it.
struct ChannelPort {
  Link& link;
  std::uint16_t number = 0;
  // Closes the channel, or the connection if the code demands it.
  std::function<void(const Refusal&)> fail;
};

}  // namespace boato::gateway::amqp
