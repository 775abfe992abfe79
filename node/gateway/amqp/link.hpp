// SPDX-License-Identifier: Apache-2.0
// What the channels of one connection share: its output, its backpressure and its unfinished work.
#pragma once

#include "node/gateway/amqp/broker.hpp"

namespace boato::gateway::amqp {

// Wraps a callback for an object that may be gone when it is called. `function` gets the object first.
template <class T, class F>
[[nodiscard]] auto while_alive(T* object, F function) {
  return [weak = object->weak_from_this(), function = std::move(function)](auto&&... arguments) {
    if (const auto self = weak.lock()) function(*self, std::forward<decltype(arguments)>(arguments)...);
  };
}

class Link {
 public:
  // The connection is not read while one exists. It must not outlive the link.
  using Hold = std::shared_ptr<void>;
  // Work that after_pending() waits for, until all copies are destroyed. Any thread may destroy one.
  using Pending = std::shared_ptr<void>;
  enum class Right : std::uint8_t { read, write, any, both };

  Link(Broker& shared, std::shared_ptr<Client> client);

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

  [[nodiscard]] Hold hold();
  // Empty unless a hold exists.
  [[nodiscard]] std::optional<Clock::time_point> held_since() const {
    return holds_ > 0 ? std::optional{held_since_} : std::nullopt;
  }
  [[nodiscard]] bool blocked() const { return blocked_; }
  [[nodiscard]] Pending pending();
  // A callback that does nothing but to be pending.
  [[nodiscard]] Done pending_done();
  // Runs the task when the work that is pending now is done. The caller holds the connection meanwhile.
  void after_pending(Loop::Task task);

  // A connection has all rights to its own exclusive queues, and to the server-named ones that it has
  // declared.
  [[nodiscard]] Outcome<> check_queue(Right right, std::string_view name) const;
  [[nodiscard]] Outcome<> check_exchange(Right right, std::string_view name) const;
  [[nodiscard]] Client& client() const { return *client_; }
  // True once after each output.
  [[nodiscard]] bool take_activity() { return std::exchange(has_sent_, false); }

  Broker& broker;
  const std::uint64_t id;
  // The start of the names that the server gives to this connection's queues.
  const std::string name_stem;
  std::size_t frame_max;
  bool hears_blocked = false, hears_cancel = false;  // the client's capabilities
  std::size_t incomplete_bytes = 0, unacked_bytes = 0;

 private:
  struct Epoch;

  void send_frames(std::uint16_t channel, amqp_method_number_t method, void* fields, const Message* content);
  [[nodiscard]] Outcome<> check(Right right, std::string_view kind, std::string_view name) const;

  const std::shared_ptr<Client> client_;
  std::shared_ptr<Epoch> epoch_;
  std::size_t holds_ = 0;
  Clock::time_point held_since_;
  bool blocked_ = false, has_sent_ = false;
};

// A channel as its parts see it.
struct ChannelPort {
  Link& link;
  std::uint16_t number = 0;
  // Closes the channel, or the connection if the code demands it.
  std::function<void(const Refusal&)> fail;
};

}  // namespace boato::gateway::amqp
