// SPDX-License-Identifier: Apache-2.0
// One connection, in either version of AMQP: its virtual host, its rights, its backpressure and its
// unfinished work.
#pragma once

#include "node/gateway/amqp/broker.hpp"
#include "node/gateway/amqp/feed.hpp"

namespace boato::gateway::amqp {

// Wraps a callback for an object that may be gone when it is called. `function` gets the object first.
template <class T, class F>
[[nodiscard]] auto while_alive(T* object, F function) {
  return [weak = object->weak_from_this(), function = std::move(function)](auto&&... arguments) {
    if (const auto self = weak.lock()) function(*self, std::forward<decltype(arguments)>(arguments)...);
  };
}

class Caller {
 public:
  // The connection is not read while one exists. It must not outlive the caller.
  using Hold = std::shared_ptr<void>;
  // Work that after_pending() waits for, until all copies are destroyed. Any thread may destroy one.
  using Pending = std::shared_ptr<void>;
  enum class Right : std::uint8_t { read, write, any, both };

  Caller(Broker& shared, std::shared_ptr<Client> client);

  // Enters the host, when the gateway has read the table.
  void enter(std::string_view virtual_host, const Reply<>& reply);
  [[nodiscard]] const VirtualHost& host() const { return host_; }
  // A scoped name for a server-named queue of this connection.
  [[nodiscard]] std::string new_queue_name() const {
    return host_.scoped(name_stem_ + std::to_string(random_id()));
  }

  [[nodiscard]] Hold hold();
  // Empty unless a hold exists.
  [[nodiscard]] std::optional<Clock::time_point> held_since() const {
    return holds_ > 0 ? std::optional{held_since_} : std::nullopt;
  }
  [[nodiscard]] Pending pending();
  // A callback that does nothing but to be pending.
  [[nodiscard]] Done pending_done();
  // Runs the task when the work that is pending now is done. The connection must be held meanwhile.
  void after_pending(Loop::Task task);

  // The names are scoped. A connection has all rights to its own exclusive queues, and to the server-named
  // ones that it has declared.
  [[nodiscard]] Outcome<> check_queue(Right right, std::string_view name) const;
  [[nodiscard]] Outcome<> check_exchange(Right right, std::string_view name) const;
  // These names are not scoped. A topic of JMS without wildcards has the rights of a queue of its name.
  [[nodiscard]] Outcome<> check_address(Right right, std::string_view exchange, std::string_view key) const;
  [[nodiscard]] Outcome<> check_publishing(std::string_view exchange, std::string_view routing_key) const {
    return check_address(Right::write, exchange, routing_key);
  }
  // It must be called for each frame. A refusal ends the connection.
  [[nodiscard]] Outcome<> check_memory(std::size_t growth = 0) const;
  // For a consumer that the census has counted.
  [[nodiscard]] Feed::Options feed_options(const QueueRecord& queue);
  [[nodiscard]] Client& client() const { return *client_; }

  Broker& broker;
  const std::uint64_t id;
  MemoryAccount memory;
  std::size_t incomplete_bytes = 0;       // in AMQP 0-9-1, as their headers announce them
  std::set<std::string> no_local_queues;  // they do not get this connection's messages
  Loop::Task on_released;                 // the last hold has ended

 private:
  struct Epoch;

  [[nodiscard]] Outcome<> check(Right right, std::string_view kind, std::string_view name) const;

  const std::shared_ptr<Client> client_;
  const std::string name_stem_;
  VirtualHost host_;
  std::shared_ptr<Epoch> epoch_;
  std::size_t holds_ = 0;
  Clock::time_point held_since_;
};

// What an unacknowledged message counts towards MemoryAccount::unacked.
[[nodiscard]] inline std::size_t weight_of(const Delivery& delivery) {
  constexpr std::size_t overhead = 512;
  return delivery.size() + overhead;
}

}  // namespace boato::gateway::amqp
