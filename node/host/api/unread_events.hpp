// SPDX-License-Identifier: Apache-2.0
// The events that a node has written for a client of its socket, and that the client has not read yet.
// Without this, a frozen program would seem to consume whatever fits into the socket's buffer. Any thread.
#pragma once

#include <boato/subscription.hpp>

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <span>

namespace boato {

class UnreadEvents : public std::enable_shared_from_this<UnreadEvents> {
 public:
  // The caller must call close() before it closes the socket.
  explicit UnreadEvents(int socket) : socket_{socket} {}

  // Traces of the subscription will ask this object. `id` tells the client's subscriptions apart.
  void watch(Subscription& subscription, std::int64_t id);
  // These items will be appended to the output.
  void add(std::int64_t id, std::span<const Item> items);
  // The output, which has this many unsent bytes, now contains all added items.
  void on_output(std::size_t unsent);
  void on_sent(std::size_t bytes);
  void close();

 private:
  static constexpr std::uint64_t not_in_output = UINT64_MAX;
  struct Run {
    std::int64_t subscription = 0;
    std::uint64_t stream = 0, first = 0, count = 0;  // as in CarriedEvent
    std::uint64_t end = not_in_output;               // its position among all bytes for the client
  };

  void forget_read();  // needs the mutex

  std::mutex mutex_;
  int socket_;
  std::uint64_t sent_ = 0;
  std::deque<Run> runs_;
};

}  // namespace boato
