// SPDX-License-Identifier: Apache-2.0
// The state of one voter, for status output.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/sequencer/config.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace boato {

struct OrderVoterView {
  std::uint64_t generation = 0;  // 0: the log has not been created
  std::uint64_t round = 0;       // of the epoch
  std::uint64_t turn = 0;
  std::optional<PeerId> holder;       // the leader
  std::uint64_t end = 0, commit = 0;  // the last log positions that are stored with payload, and committed
  std::uint64_t number = 0;           // the last committed sequence number
  std::uint64_t configuration = 0;    // the last committed one
  std::size_t reachable = 0;          // voters, this one included
  std::size_t needed = 0;
  std::size_t seated =
      0;                // reachable voters that have a voter slot; one that lost its state must wait for it
  Rotation rotation{};  // how this voter passes leadership on
  std::optional<Time> waits_since;  // an entry waits for its commit and makes no progress
  bool forked = false;  // one log position has two contents, so this voter has stopped for an operator
};

}  // namespace boato
