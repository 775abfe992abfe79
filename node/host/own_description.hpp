// SPDX-License-Identifier: Apache-2.0
// What a peer says of itself. It owns the memory that `Self` views. Loop thread only.
#pragma once

#include "node/host/host_parts.hpp"
#include "overlay/base/network_id.hpp"
#include "overlay/effects/self.hpp"

namespace boato {

// What a peer says of itself, as it travels. Errors: too_large, bad_name.
[[nodiscard]] Result<void> encode_own(const std::vector<Attribute>& attributes, std::vector<std::byte>& out);

class OwnDescription {
 public:
  OwnDescription(Time now, const HostParts& parts);
  OwnDescription(const OwnDescription&) = delete;
  OwnDescription& operator=(const OwnDescription&) = delete;
  ~OwnDescription() = default;

  [[nodiscard]] const Self& self() const { return self_; }
  [[nodiscard]] const std::vector<Address>& addresses() const { return addresses_; }

  void add_flags(std::uint32_t flags) { self_.flags |= flags; }
  void follow_wall_clock(Time now);
  void print_keys(const LinkSetup& link);
  void set_addresses(const wire::AddressList& addresses);
  Result<void> set_attribute(const Attribute& attribute);

 private:
  std::vector<std::byte> attributes_;
  std::vector<Address> addresses_;
  std::string key_prints_;
  Self self_;
};

}  // namespace boato
