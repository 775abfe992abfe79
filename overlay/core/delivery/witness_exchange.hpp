// SPDX-License-Identifier: Apache-2.0
// Asks other members whether they were present while this peer was absent, and answers such questions.
// A member that receives every event can repair what an ended publisher has sent. That it has returned to the
// roster does not show that it has those events, because it may have been out of touch as well.
#pragma once

#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/witness_messages.hpp"

#include <map>
#include <span>
#include <vector>

namespace boato {

class PeerContext;
class TopicState;

class WitnessExchange {
 public:
  explicit WitnessExchange(PeerContext& peer) : peer_{peer} {}

  struct Question {
    Time since;
    std::vector<StreamKey> ended;
    friend bool operator==(const Question&, const Question&) = default;
  };
  enum class Verdict : std::uint8_t { pending, witnessed, unwitnessed };
  // Call it every second until it has a verdict. The candidates are members of the topic.
  [[nodiscard]] Verdict ask(Time now, const TopicState& topic, Question question,
                            std::span<const PeerId> candidates);
  void on(const wire::WitnessAnswer& answer);
  // Answers that are on their way no longer count.
  void cancel(TopicTag topic) { inquiries_.erase(topic); }

  // `met`: the former members that this peer has been in touch with until their end.
  void answer(Time now, LinkId to, const TopicState& topic, const wire::WitnessQuery& query,
              std::span<const StreamKey> met);
  void note_gap(Time now, TopicTag topic) { last_gaps_[topic] = now; }

  template <class Predicate>
  void forget_if(const Predicate& has_ended) {
    const auto is_obsolete = [&](const auto& entry) { return has_ended(entry.first); };
    std::erase_if(inquiries_, is_obsolete);
    std::erase_if(last_gaps_, is_obsolete);
  }

 private:
  struct Inquiry {
    Time ends_at;
    Question question{};
    std::uint64_t number = 0;
    bool is_confirmed = false;
  };

  void send_queries(Time now, const TopicState& topic, const Inquiry& inquiry,
                    std::span<const PeerId> candidates);

  PeerContext& peer_;
  std::map<TopicTag, Inquiry> inquiries_;
  std::map<TopicTag, Time> last_gaps_;
  std::uint64_t last_number_ = 0;
};

}  // namespace boato
