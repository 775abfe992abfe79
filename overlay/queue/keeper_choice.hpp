// SPDX-License-Identifier: Apache-2.0
// The client's end of a session. It picks a keeper, keeps the session alive, and moves on to the next keeper
// after silence, a refusal or a lost message. While nothing happens, its hellos become rare, and only the
// link shows that the keeper is alive.
#pragma once

#include "overlay/queue/context.hpp"
#include "overlay/queue/reports.hpp"

namespace boato::queue {

class KeeperChoice {
 public:
  explicit KeeperChoice(const Context& context) : context_{context} {}

  // Sends a Hello when one is due. `known` has the last lease and the place that a new session starts from.
  // `busy`: the client waits for something other than a message.
  void run(Time now, Hello known, bool busy);
  // False: the update is not the next one of the current session.
  [[nodiscard]] bool accept(Time now, const PeerId& from, const Update& update);
  void switch_keeper(Time now);
  // The client needs no session for now.
  void rest();

  [[nodiscard]] bool established() const { return keeper_ && counter_ > 0; }
  // The last update is as recent as in a busy session.
  [[nodiscard]] bool is_fresh(Time now) const {
    return every_ == context_.config.hello_every || now - heard_ <= context_.config.hello_every;
  }
  [[nodiscard]] bool awaits_answer() const { return asked_at_ != never; }
  [[nodiscard]] Time next_deadline() const { return hello_at_; }

 private:
  [[nodiscard]] std::optional<PeerId> choose() const;
  void end_rest();

  const Context& context_;
  std::optional<PeerId> keeper_;
  std::uint64_t session_ = 0, counter_ = 0;
  std::size_t turn_ = 0;   // counts the switches
  unsigned failures_ = 0;  // since the last update
  LinkId link_{};
  Duration every_ = context_.config.hello_every;
  Time heard_{}, said_hello_{}, hello_at_{};
  Time asked_at_ = never;  // the oldest hello without an answer
};

}  // namespace boato::queue
