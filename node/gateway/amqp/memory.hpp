// SPDX-License-Identifier: Apache-2.0
// Counts the memory that connections hold besides their socket buffers.
#pragma once

#include "node/gateway/common/client.hpp"

#include <set>
#include <utility>

namespace boato::gateway::amqp {

class MemoryAccount;

// All connections of the gateway.
struct MemoryBudget {
  std::size_t bytes_max = 0;
  std::size_t state = 0, buffers = 0, unacked = 0, waiting = 0;
  std::set<const MemoryAccount*> accounts{};
};

// The bytes of one kind in one connection. They are also part of a total.
class Meter {
 public:
  explicit Meter(std::size_t& total) : total_{total} {}
  ~Meter() { total_ -= bytes_; }
  Meter(const Meter&) = delete;
  Meter& operator=(const Meter&) = delete;

  void add(std::size_t size) {
    bytes_ += size;
    total_ += size;
  }
  void remove(std::size_t size) {
    bytes_ -= size;
    total_ -= size;
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t total() const { return total_; }

 private:
  std::size_t& total_;
  std::size_t bytes_ = 0;
};

class MemoryAccount {
 public:
  MemoryAccount(MemoryBudget& budget, Client& client);
  ~MemoryAccount() { budget_.accounts.erase(this); }
  MemoryAccount(const MemoryAccount&) = delete;
  MemoryAccount& operator=(const MemoryAccount&) = delete;

  // Whether the state may grow by so many bytes.
  [[nodiscard]] bool has_room_for(std::size_t size) const;
  // For `unacked` and `waiting`: the connection gets no further messages until this meter falls.
  [[nodiscard]] bool is_full(const Meter& meter) const;
  // If all connections together exceed the budget, it closes those that hold the most.
  void enforce_budget() const;

  Meter state;             // channels, consumers, transactions, sessions and links
  Meter buffers;           // incomplete messages, and Proton's deliveries
  Meter unacked, waiting;  // messages that were sent, and those that wait for that

 private:
  void close_largest(Meter MemoryAccount::*kind, std::size_t excess) const;

  MemoryBudget& budget_;
  Client& client_;
};

}  // namespace boato::gateway::amqp
