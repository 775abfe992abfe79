// SPDX-License-Identifier: Apache-2.0
// Finds out which linked peers can dial this peer, and answers the same question for them. The host makes the
// test connections. A peer only tests addresses that the asking peer advertises for itself.
#pragma once

#include "overlay/core/links/introductions.hpp"

#include <cstdint>
#include <utility>
#include <vector>

namespace boato {

class AddressChecks {
 public:
  // A peer wants to know at which of its addresses it answers.
  struct Request {
    LinkId link;
    PeerId peer;
    std::uint32_t token = 0;
    wire::AddressList addresses;
  };
  struct Verdict {
    PeerId peer;  // the peer that was asked
    bool answered = false;
    wire::AddressList tried{}, reached{};
  };

  static constexpr Duration check_within = std::chrono::seconds{4};

  explicit AddressChecks(PeerContext& peer) : peer_{peer} {}

  // Asks up to eight linked peers, unless a check has just begun.
  void start(Time now);
  void on(const LinkInfo& from, const wire::AddressVerdict& message);
  [[nodiscard]] const std::vector<Verdict>& verdicts() const { return verdicts_; }

  void on(const LinkInfo& from, const wire::AddressCheck& message);
  // The host must pass each of them to answer().
  [[nodiscard]] std::vector<Request> take_requests() { return std::exchange(requests_, {}); }
  [[nodiscard]] bool has_requests() const { return !requests_.empty(); }
  void answer(const Request& request, const wire::AddressList& reached);

 private:
  PeerContext& peer_;
  std::uint32_t token_ = 0;
  Time running_until_{};
  std::vector<Verdict> verdicts_;
  std::vector<Request> requests_;
  std::vector<LinkId> serving_;  // links with an unanswered request
};

}  // namespace boato
