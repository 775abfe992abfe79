// SPDX-License-Identifier: Apache-2.0
// Which events of one topic happened before which: Lamport's relation, kept with vector clocks by the
// all-knowing ghost, and so by other means than peers use. An event comes after those before it in its
// stream, after all that was handed out to its publisher before it, and after whatever those come after.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

namespace boato::sim {

class HappenedBefore {
 public:
  // The next event of a stream, by a peer.
  void published(std::uint32_t peer, std::uint32_t stream);
  // An event is handed out to a session of a peer. False: something that comes after it was before.
  [[nodiscard]] bool delivered(std::uint32_t peer, std::uint32_t session, std::uint32_t stream,
                               std::uint64_t seq);
  // It is seen before its turn: whatever the peer publishes from now on comes after it.
  void glimpsed(std::uint32_t peer, std::uint32_t stream, std::uint64_t seq);
  // The peer's process ended, and with it what it had seen.
  void ended(std::uint32_t peer) { seen_.erase(peer); }

 private:
  using Clock = std::vector<std::uint32_t>;  // by place: the highest number that happened before, or is seen
  std::uint32_t place_of(std::uint32_t stream);
  static void join(Clock& clock, const Clock& other);
  static void see(Clock& clock, std::uint32_t place, std::uint64_t seq);

  // Looked up only, never walked.
  std::unordered_map<std::uint32_t, std::uint32_t> places_;
  std::unordered_map<std::uint32_t, Clock> seen_;    // by peer
  std::unordered_map<std::uint32_t, Clock> before_;  // by session: what its events came after
  std::vector<std::vector<Clock>> clocks_;           // of events, by place and number
};

}  // namespace boato::sim
