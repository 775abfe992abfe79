// SPDX-License-Identifier: Apache-2.0
// The wildcard subscriptions of this peer. Equal subscriptions share one counted entry.
#pragma once

#include <boato/result.hpp>

#include "overlay/core/base/peer_context.hpp"
#include "overlay/order/strength.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class PatternSet {
 public:
  struct Match {
    bool wanted = false;
    // The start of the oldest pattern that precedes the topic. That pattern gets all its events.
    Time owed_since = never;
    bool order_too_weak = false;  // a pattern matches the name but requests a stronger order
  };

  explicit PatternSet(PeerContext& peer) : peer_{peer} {}

  // True: the entry is new. Errors: bad_name, too_large.
  Result<bool, Errc> add(Time now, std::string_view text, std::optional<Order> order);
  // True: the last use of the entry has ended.
  bool remove(std::string_view text, std::optional<Order> order);
  [[nodiscard]] bool empty() const { return patterns_.empty(); }
  [[nodiscard]] std::size_t size() const { return patterns_.size(); }
  // The oldest distinct patterns.
  [[nodiscard]] std::vector<std::string> texts(std::size_t most) const;

  // `offered` is the order of the topic that carries the events of `named`. `arrived` is when this peer
  // learned of the record, if that was after a pattern began.
  [[nodiscard]] Match match(Time now, const TopicRecord& named, Order offered,
                            std::optional<Time> arrived) const;
  // Whether a pattern matches the topic or a topic of its domain.
  [[nodiscard]] bool wants(const TopicState& topic) const;
  // The orders that the patterns request explicitly from a topic.
  [[nodiscard]] OrderSet orders_for(const TopicState& topic) const;

 private:
  struct Pattern {
    std::string text;
    std::optional<Order> order;  // none: the order of each topic's contract
    std::uint32_t uses = 0;
    bool began_ready = false;  // The peer had bootstrapped.
    Time since{};
  };

  [[nodiscard]] std::vector<Pattern>::iterator find(std::string_view text, std::optional<Order> order);
  [[nodiscard]] bool matches(const Pattern& pattern, const TopicState& topic) const;

  PeerContext& peer_;
  std::vector<Pattern> patterns_;
};

}  // namespace boato
