// SPDX-License-Identifier: Apache-2.0
// Shows the console's users the messages that they may read: a topic's history and live events, and the
// messages of a queue. It takes no message and moves no cursor. One thread may use it.
#pragma once

#include <boato/peer.hpp>

#include "node/gateway/common/users.hpp"
#include "node/http/slow_answer.hpp"

#include <chrono>
#include <deque>
#include <map>
#include <memory>

namespace boato {

class MessageBrowser {
 public:
  using Reader = std::shared_ptr<const gateway::User>;

  explicit MessageBrowser(Peer& peer) : peer_{peer} {}

  // `reader` is null for a client that may read nothing.
  [[nodiscard]] HttpAnswer stored(const HttpRequest& request, const Reader& reader);
  [[nodiscard]] HttpAnswer tail(const HttpRequest& request, const Reader& reader);
  // Cancels the live subscriptions that nobody has polled lately. True: some are left.
  bool end_idle_tails();

 private:
  using Clock = std::chrono::steady_clock;
  struct Tail {
    Subscription subscription;
    std::deque<Json> newest{};
    std::uint64_t seen = 0;  // all items so far
    Clock::time_point polled{};
  };

  Peer& peer_;
  std::map<std::pair<std::string, std::string>, Tail> tails_;  // by topic and filter
  SlowAnswers reads_;
};

}  // namespace boato
