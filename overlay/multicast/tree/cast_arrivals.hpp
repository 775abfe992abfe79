// SPDX-License-Identifier: Apache-2.0
// The numbers of the CASTs that have arrived on one link and are not acknowledged yet.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/wire/event_messages.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class CastArrivals {
 public:
  explicit CastArrivals(bool interleaves) : interleaves_{interleaves} {}

  [[nodiscard]] bool interleaves() const { return interleaves_; }
  // False: a TAKEN has listed this number as missing, so the sender has given its part to another member.
  [[nodiscard]] bool expects(std::uint64_t number) const { return number > acknowledged_; }
  void add(std::uint64_t number);
  // One message can name no further run.
  [[nodiscard]] bool is_full() const { return runs_.size() + 1 >= wire::cast_runs_max; }
  // `declined` is a CAST that this peer has dropped, or 0.
  void acknowledge(LinkId link, std::uint64_t declined, Effects& fx);

 private:
  std::vector<wire::CastRun> runs_;  // They rise, and do not touch.
  std::uint64_t acknowledged_ = 0;   // It stays 0 on a link that interleaves topics.
  bool interleaves_;
};

}  // namespace boato
