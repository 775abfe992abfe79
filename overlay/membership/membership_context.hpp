// SPDX-License-Identifier: Apache-2.0
// What all classes of Membership share.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/membership/config.hpp"
#include "overlay/wire/records.hpp"

#include <cstdint>

namespace boato {

class MembershipContext {
 public:
  MembershipContext(const MembershipConfig& settings, const Self& identity, const LinkTable& table,
                    Rng generator)
      : config{settings}, self{identity}, links{table}, rng_{generator} {}

  [[nodiscard]] bool is_guest() const { return (self.flags & wire::flag_guest) != 0; }
  // All classes draw from one generator. Another order of draws changes every simulator trace.
  [[nodiscard]] Rng& rng() { return rng_; }
  // A token matches an answer to its splice or probe.
  [[nodiscard]] std::uint32_t new_token() { return next_token_++; }

  const MembershipConfig config;
  const Self& self;
  const LinkTable& links;

 private:
  Rng rng_;
  std::uint32_t next_token_ = 1;
};

// Other peers are never sent to a guest or to a peer that accepts no connections.
[[nodiscard]] inline bool may_advertise(std::uint32_t peer_flags) {
  return (peer_flags & (wire::flag_guest | wire::flag_no_inbound)) == 0;
}

[[nodiscard]] inline bool may_advertise(const wire::PeerSample& sample) {
  return !sample.addresses.empty() && may_advertise(sample.flags);
}

[[nodiscard]] inline wire::PeerSample sample_of(const LinkInfo& link) {
  return {link.peer, link.incarnation, 0, link.flags, link.addresses};
}

[[nodiscard]] inline wire::PeerSample sample_of(const Self& self) {
  return {self.id, self.incarnation, 0, self.flags, self.addresses};
}

}  // namespace boato
