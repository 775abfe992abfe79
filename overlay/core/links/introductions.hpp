// SPDX-License-Identifier: Apache-2.0
// Exchanges an INTRODUCTION on each link, and keeps what the other ends have said.
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/wire/address_messages.hpp"
#include "overlay/wire/records.hpp"

#include <optional>
#include <vector>

namespace boato {

class PeerContext;

// Both ends of the link understand the messages of address_messages.hpp.
[[nodiscard]] inline bool both_introduce(const Self& self, std::uint32_t flags) {
  return (self.flags & flags & wire::flag_introduces) != 0;
}

class Introductions {
 public:
  struct Heard {
    LinkId link;
    std::optional<Address> observed;  // this peer's end of the connection, as the other end sees it
    std::uint64_t payload_max = 0;
  };

  explicit Introductions(PeerContext& peer) : peer_{peer} {}

  void on_link_up(const LinkInfo& link) { introduce(link); }
  void on_addresses_changed();
  void on(const LinkInfo& from, const wire::Introduction& message);
  // It may include links that have ended.
  [[nodiscard]] const std::vector<Heard>& heard() const { return heard_; }

 private:
  void introduce(const LinkInfo& link);

  PeerContext& peer_;
  std::vector<Heard> heard_;
};

}  // namespace boato
