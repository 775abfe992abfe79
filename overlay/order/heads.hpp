// SPDX-License-Identifier: Apache-2.0
// What the next event that this peer publishes comes after: the last events handed out here that none of the
// others handed out comes after. These nearest causes are enough, because each names its own: Prakash, Raynal
// and Singhal 1997. A vector clock would cost one entry for each publisher in every event.
// Departs: what is `forget_after` old counts as delivered, or lost, everywhere, so that a topic of many
// publishers that read nothing does not leave one entry of each for ever. Topics on disk give old events to
// late readers, so there nothing is forgotten. In unreliable topics an event may be lost with the names of
// its own causes, so all are named again, for a while.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/wire/causes.hpp"
#include "overlay/wire/contract.hpp"

#include <optional>
#include <span>
#include <vector>

namespace boato {

class Heads {
 public:
  // Twice as long as caches hold an event (EventCacheConfig::age_max, and the topic's retention).
  [[nodiscard]] static Duration forget_after(const Contract& contract) {
    return 2 * (std::chrono::seconds{60} + wire::retention_in_caches(contract));
  }

  static constexpr Duration repeat_for = std::chrono::seconds{10};  // unreliable topics

  explicit Heads(const Contract& contract)
      : repeats_{contract.reliability == Reliability::unreliable},
        forget_after_{contract.durability == Durability::memory ? forget_after(contract) : Duration::max()} {}

  // The stream was handed out up to `last`, of a batch with these causes (encoded).
  void saw(Time now, StreamTag stream, Seq last, Bytes causes);
  // An event of ours, `last` in stream `own`, comes after all of them.
  void published(Time now, StreamTag own, Seq last);
  // By rising tag, without our own stream, whose order is known; causes_max at most, the latest. Valid until
  // the next call.
  [[nodiscard]] std::span<const wire::Cause> of_next(Time now, StreamTag own);
  [[nodiscard]] bool empty() const { return heads_.empty(); }

 private:
  struct Head {
    wire::Cause cause;
    Time at{};
    // A later event has named it. Otherwise it is a nearest cause, and outlasts `repeat_for`, because a
    // delayed copy of it must not be delivered after the next event.
    bool is_repeat = false;
  };
  void raise(Time now, const wire::Cause& cause, bool is_repeat = false);

  std::vector<Head> heads_;  // by tag
  std::vector<wire::Cause> next_;
  bool repeats_;
  Duration forget_after_;
};

}  // namespace boato
