// SPDX-License-Identifier: Apache-2.0
// When VoterQueries next reports to a voter the highest log generation that this peer has heard of.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstdint>

namespace boato {

class GenerationReport {
 public:
  // The highest generation that another member has reported to this peer's voter.
  [[nodiscard]] std::uint64_t received() const { return received_; }
  // A higher generation than before is passed on at once.
  void receive(std::uint64_t generation) {
    if (generation <= received_) return;
    received_ = generation;
    send_at_ = {};
  }

  // The report is sent at once, unless a repetition is already planned.
  void request() {
    if (send_at_ == never) send_at_ = {};
  }
  void repeat_at(Time at) { send_at_ = at; }
  void cancel() { send_at_ = never; }
  [[nodiscard]] Time next_deadline() const { return send_at_; }

 private:
  std::uint64_t received_ = 0;
  Time send_at_ = never;
};

}  // namespace boato
