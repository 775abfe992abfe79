// SPDX-License-Identifier: Apache-2.0
// The one way in which the protocol reports that events may be missing, whose numbers no peer can name.
// The application gets a gap with a period and the cause.
#pragma once

#include "overlay/effects/effects.hpp"

#include <cstdint>
#include <string_view>

namespace boato {

// docs/guarantees.md explains each cause under the name that to_string() gives it.
enum class LossCause : std::uint8_t {
  absence,
  late_start,
  publisher_gone,
  lost_cause,
  other_log,
  other_declaration,
  forgotten_streams,
};

[[nodiscard]] constexpr std::string_view to_string(LossCause cause) {
  switch (cause) {
    case LossCause::absence: return "absence";
    case LossCause::late_start: return "late_start";
    case LossCause::publisher_gone: return "publisher_gone";
    case LossCause::lost_cause: return "lost_cause";
    case LossCause::other_log: return "other_log";
    case LossCause::other_declaration: return "other_declaration";
    case LossCause::forgotten_streams: return "forgotten_streams";
  }
  return {};
}

struct UnknownLoss {
  LossCause cause{};
  TopicTag topic;              // Zero: any topic of any pattern.
  std::uint64_t since_us = 0;  // by the wall clock
  ReaderId reader{};           // Zero: the live subscriptions.
  PeerId origin{};             // the creator of the other declaration, or the publisher of the lost cause

  void report(Effects& fx) const {
    fx.tell({TopicNotice::Kind::absent, topic, origin, since_us, std::string{to_string(cause)}, reader});
  }
};

}  // namespace boato
