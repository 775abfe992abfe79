// SPDX-License-Identifier: Apache-2.0
// What a queue remembers to recognise a repeated put: `once` keys, and the numbers of forwarded messages.
#pragma once

#include "overlay/queue/operations.hpp"

#include <deque>
#include <map>

namespace boato::queue {

class OnceKeys {
 public:
  struct First {
    std::uint64_t number = 0;
    EventId id;
  };

  [[nodiscard]] const First* find(const OnceKey& key) const;
  void add(const OnceKey& key, const First& first);
  void forget_upto(std::uint64_t number);
  [[nodiscard]] std::size_t size() const { return order_.size(); }
  // The numbers of the oldest and the newest message with a key. 0: there is none.
  [[nodiscard]] std::uint64_t oldest() const { return order_.empty() ? 0 : keys_.at(order_.front()).number; }
  [[nodiscard]] std::uint64_t newest() const { return order_.empty() ? 0 : keys_.at(order_.back()).number; }

  void write(Writer& out) const;
  void read(Reader& in);

 private:
  std::map<OnceKey, First> keys_;
  std::deque<OnceKey> order_;
};

// Forgetting can only cause a duplicate, never a loss.
class Origins {
 public:
  static constexpr std::size_t origins_max = 65536, ranges_max = 1024;

  [[nodiscard]] bool has(const Origin& origin) const;
  // `position` is that of the put in the log.
  void add(const Origin& origin, std::uint64_t position);
  [[nodiscard]] std::size_t entries() const { return origins_.size() + ranges_; }

  void write(Writer& out) const;
  void read(Reader& in);

 private:
  struct Seen {
    std::map<std::uint64_t, std::uint64_t> ranges;  // first and last; disjoint and not adjacent
    std::uint64_t newest_us = 0;
    std::uint64_t position = 0;
    [[nodiscard]] bool holds(std::uint64_t seq) const;
  };
  void forget_older_half();

  std::map<std::uint64_t, Seen> origins_;
  std::size_t ranges_ = 0;
};

}  // namespace boato::queue
