// SPDX-License-Identifier: Apache-2.0
// What other peers have said about the moment at which a subscription was called. Loop thread only.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>

namespace boato {

struct StartEvidence {
  // The events up to `least` are older than the call. None above `most` had been stored.
  struct Bounds {
    Seq least, most;
    bool is_first_hand = false;  // The publisher has said so.
  };

  std::map<StreamTag, Bounds> streams;
  std::optional<std::uint64_t> number;  // The sequence numbers up to here are older than the call.
  bool is_number_final = false;         // A quorum has dated every event, so no higher number is old.
  bool is_complete = false;             // A stream that is not listed had not begun.
  std::uint64_t revision = 0;           // It rises with each answer.
  std::set<PeerId> awaited;             // Events of these publishers wait for the evidence.

  // Null: it is too early to say.
  [[nodiscard]] std::optional<Bounds> of(StreamTag stream) const {
    const auto found = streams.find(stream);
    if (found == streams.end()) return is_complete ? std::optional{Bounds{}} : std::nullopt;
    return is_complete || found->second.is_first_hand ? std::optional{found->second} : std::nullopt;
  }
};

}  // namespace boato
