// SPDX-License-Identifier: Apache-2.0
// Dials the addresses of seeds that are down and of neighbours that have departed. The dial of a seed accepts
// whichever peer answers. That of a neighbour accepts only the neighbour, because its address may now belong
// to another overlay.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class Redialer {
 public:
  enum class Target : std::uint8_t {
    neighbour,  // eight times within 20 s
    seedless,   // a neighbour that cannot find the overlay by itself: every second for 15 minutes
    seed,       // every second until it answers
  };

  // `peer` is zero if it is unknown. An address that is already watched keeps the more persistent schedule.
  void watch(Time now, Target target, const PeerId& peer, const wire::AddressList& addresses);
  void forget(const Address& address);
  [[nodiscard]] bool watches(const Address& address) const;
  // True: the link leads to a watched peer or address, which is no longer dialled.
  bool on_link_up(const LinkInfo& link);
  void on_dial_failed(const DialWish& dial);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

 private:
  struct Entry {
    Target target{};
    PeerId peer;
    wire::AddressList addresses;
    Time due{};
    Time dialing_until{};  // zero: no dial is under way
    std::uint32_t attempts = 0;

    // Zero: whichever peer answers.
    [[nodiscard]] PeerId expected() const;
  };

  [[nodiscard]] Time due_at(const Entry& entry) const;

  std::vector<Entry> entries_;
  Time next_dial_{};
};

// Whether the link was dialled to this address, or its peer advertises the address.
[[nodiscard]] bool leads_to(const LinkInfo& link, const Address& address);

}  // namespace boato
