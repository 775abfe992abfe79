// SPDX-License-Identifier: Apache-2.0
// The client's end of a session. It picks a keeper, keeps the session alive, and moves on to the next keeper
// after silence, a refusal or a lost message.
#pragma once

#include "overlay/queue/context.hpp"
#include "overlay/queue/reports.hpp"

namespace boato::queue {

class KeeperChoice {
 public:
  explicit KeeperChoice(const Context& context) : context_{context} {}

  // Sends a Hello when one is due. `known` has the last lease and the place that a new session starts from.
  void run(Time now, Hello known);
  // False: the update is not the next one of the current session.
  [[nodiscard]] bool accept(Time now, const PeerId& from, const Update& update);
  void switch_keeper(Time now);
  // The client needs no session for now.
  void rest();

  [[nodiscard]] bool established() const { return keeper_ && counter_ > 0; }
  [[nodiscard]] Time next_deadline() const { return hello_at_; }

 private:
  [[nodiscard]] std::optional<PeerId> choose() const;

  const Context& context_;
  std::optional<PeerId> keeper_;
  std::uint64_t session_ = 0, counter_ = 0;
  std::size_t turn_ = 0;   // counts the switches
  unsigned failures_ = 0;  // since the last update
  Time heard_{}, hello_at_{};
};

}  // namespace boato::queue
