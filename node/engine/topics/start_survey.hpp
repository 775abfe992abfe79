// SPDX-License-Identifier: Apache-2.0
// Asks other peers how far the streams of a topic had come when a subscription was called, and answers such
// questions. Loop thread only.
//
// A question names the age of the call, so each peer needs only its own monotonic clock. It adds a margin for
// its own travel time, and an answer that has taken longer than that margin does not count. The moment that
// the witness examines therefore never lies after the call.
//
// With replicas, the witnesses are a quorum of them: one of these had every event that was stored. Otherwise
// they are the linked members. A publisher is a witness of its own stream.
#pragma once

#include "node/engine/base/ports.hpp"
#include "node/engine/delivery/start_evidence.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/queue/codec.hpp"

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

struct TopicRecord;

class StartSurvey {
 public:
  StartSurvey(PeerCore& core, const ClockPort& clock) : core_{core}, clock_{clock} {}

  // The survey runs until the evidence is complete, or the caller has released it. Subscriptions of about the
  // same moment share one.
  [[nodiscard]] std::shared_ptr<StartEvidence> open(Time now, TopicTag topic, Time called_at,
                                                    std::uint64_t called_us);
  void cancel(TopicTag topic);
  // True: the core may have new effects.
  bool step(Time now);
  [[nodiscard]] Time next_deadline() const { return due_; }
  // For the service `starts`. False: the message is malformed.
  bool on_message(Time now, const DirectMessage& message);

 private:
  struct Witness {
    Duration margin{0};
    Time ask_at{}, dial_at{};
    std::optional<Time> awaited_since{};  // Only answers to later questions count.
    bool has_answered = false, has_number = false;
    std::map<StreamTag, Seq> most{};  // by the answer of an intact replica
  };
  struct Survey {
    std::shared_ptr<StartEvidence> evidence;
    std::uint64_t called_us = 0;
    Time began_at{};
    std::map<PeerId, Witness> witnesses{};
    Time quorum_at = never;
    std::uint64_t configuration = 0;  // of the replicas among the witnesses
  };
  using Key = std::pair<TopicTag, Time>;
  // The part of a question that its answer repeats.
  struct Echo {
    std::uint64_t called_at = 0, asked_at = 0;
    Duration margin{0};
  };

  // `dials` adds the awaited publishers that have no link yet, in a topic without replicas.
  [[nodiscard]] std::vector<PeerId> witnesses_of(const TopicRecord& record, const StartEvidence& evidence,
                                                 bool dials) const;
  // True: the evidence is complete.
  bool advance(Time now, const Key& key, Survey& survey, const TopicRecord& record);
  // True: a quorum has answered, and some events are still of unknown age.
  static bool narrow_bounds(Survey& survey, const TopicRecord& record);
  void ask(Time now, const Key& key, const Survey& survey, const PeerId& peer, Witness& witness);
  void answer(Time now, const DirectMessage& question, const Echo& echo, Duration oldest, Duration newest);
  bool on_answer(Time now, const DirectMessage& message, const Echo& echo, queue::Reader& in);

  PeerCore& core_;
  const ClockPort& clock_;
  std::map<Key, Survey> surveys_;
  Time due_ = never;
};

}  // namespace boato
