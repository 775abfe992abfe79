// SPDX-License-Identifier: Apache-2.0
// Messages about the two ends of one link: their addresses, settings and identities. All travel in the
// control flow, and only to peers with flag_introduces.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <cstdint>

namespace boato::wire {

// Sent when a link comes up, and again when the sender's addresses change.
struct Introduction {
  static constexpr Kind kind = Kind::introduction;
  AddressList addresses;  // replace those of the sender's peer record
  AddressList observed;   // the receiver's end of the connection as the sender sees it; empty if relayed
  std::uint64_t payload_max = 0;
  bool seedless = false;  // the sender has no seeds, so after a restart it waits for others to dial it
  static constexpr auto fields = Fields<&Introduction::addresses, &Introduction::observed,
                                        &Introduction::payload_max, &Introduction::seedless>{};
};

// Another running peer has the receiver's identity.
struct SharedIdentity {
  static constexpr Kind kind = Kind::shared_identity;
  AddressList other;  // the addresses of that peer
  static constexpr auto fields = Fields<&SharedIdentity::other>{};
};

// Receiver: dial each address of the sender, and answer ADDRESS_VERDICT.
struct AddressCheck {
  static constexpr Kind kind = Kind::address_check;
  std::uint32_t token = 0;
  static constexpr auto fields = Fields<&AddressCheck::token>{};
};

struct AddressVerdict {
  static constexpr Kind kind = Kind::address_verdict;
  std::uint32_t token = 0;
  AddressList tried;
  AddressList reached;  // the receiver itself answered there
  static constexpr auto fields =
      Fields<&AddressVerdict::token, &AddressVerdict::tried, &AddressVerdict::reached>{};
};

}  // namespace boato::wire
