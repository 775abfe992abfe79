// SPDX-License-Identifier: Apache-2.0
// Finds out on request which nodes this peer can dial directly. Links alone do not show that, because each
// peer keeps only a few. A successful test leaves an ordinary link, which ends when it is idle. Loop thread
// only.
#pragma once

#include "node/host/inspect/load_report.hpp"
#include "node/host/net/network.hpp"

#include <map>

namespace boato {

class DialTests {
 public:
  static constexpr Duration dial_within = std::chrono::seconds{2};
  static constexpr std::size_t nodes_max = 64;  // of one question

  DialTests(const PeerCore& core, Network& network) : core_{core}, network_{network} {}

  [[nodiscard]] report::Dials answer(Time now, const report::DialQuestion& question);

 private:
  struct Test {
    Time began{};
    bool reached = false;
  };

  const PeerCore& core_;
  Network& network_;
  std::map<PeerId, Test> tests_;
};

}  // namespace boato
