// SPDX-License-Identifier: Apache-2.0
// Finds out whether the overlay has lost its memory between the start of this peer and its first contact.
//
// A subscription can be ready before its peer has reached a seed. Nodes that run and end in that time leave
// no trace, so the peer asks its neighbours whether one of them has run throughout.
#pragma once

#include "overlay/core/topics/topic_manager.hpp"
#include "overlay/wire/node_messages.hpp"

namespace boato {

class FirstContact {
 public:
  FirstContact(PeerContext& peer, const TopicTable& topics, const TopicManager& manager)
      : peer_{peer}, topics_{topics}, manager_{manager} {}

  // A node that remembers other nodes does not ask, because its register shows their restarts.
  void start(Time now, bool remembers_nodes);
  void on_dial_failed(const DialWish& dial);
  // Call it after each step.
  void update(Time now);
  // Call it every second.
  void sweep(Time now);
  void on_answer() { stage_ = Stage::judged; }

  [[nodiscard]] bool is_judged() const { return stage_ == Stage::judged || !peer_.membership.has_seeds(); }
  [[nodiscard]] Time time() const { return time_; }
  [[nodiscard]] bool had_subscribers() const { return had_subscribers_; }

 private:
  enum class Stage : std::uint8_t { unlinked, linked, asking, judged };

  [[nodiscard]] bool has_subscribers() const;

  PeerContext& peer_;
  const TopicTable& topics_;
  const TopicManager& manager_;
  Stage stage_ = Stage::judged;
  Time started_at_{}, time_{};
  std::size_t questions_ = 0;
  bool saw_refusal_ = false, saw_silence_ = false, had_subscribers_ = false;
};

}  // namespace boato
