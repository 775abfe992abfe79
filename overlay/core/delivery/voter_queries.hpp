// SPDX-License-Identifier: Apache-2.0
// Requests that a member sends to a voter when the order channel or the event cache lacks something, and the
// voter's answer.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/wire/order_messages.hpp"

#include <span>

namespace boato {

class VoterQueries {
 public:
  explicit VoterQueries(PeerContext& peer) : peer_{peer} {}

  // Total order: pulls a payload that left the event cache before its sequence number was due.
  void request_evicted(Time now, TopicState& topic);
  // Uniform delivery: asks how far the streams with waiting events are committed.
  void request_commit_state(Time now, TopicState& topic);
  void answer_commit_state(const LinkInfo& from, const TopicState& topic, const wire::Decided& request);
  // Reports the highest known generation until a voter confirms that the log has reached it.
  void report_generation(Time now, TopicState& topic);
  // Asks the linked voters, and dials another one. The answer is a START_TELL on the order channel.
  void request_newest_number(TopicState& topic);
  void on_generation(const LinkInfo& from, TopicState& topic, const wire::KnownGeneration& message);

 private:
  [[nodiscard]] const LinkInfo* pick_voter(const TopicState& topic);
  void dial_any(const TopicState& topic, std::span<const PeerId> voters);

  PeerContext& peer_;
};

}  // namespace boato
