// SPDX-License-Identifier: Apache-2.0
// The signed record that this peer presents in a handshake.
#pragma once

#include "overlay/base/address_kinds.hpp"
#include "overlay/effects/peer_record.hpp"

#include <vector>

namespace boato {

class OwnPeerRecord {
 public:
  void sign(const Self& self) {
    ++version_;
    for_this_host_ = sign_peer_record(self, self.addresses, version_);
    for_other_hosts_ = sign_peer_record(self, without_loopback(self.addresses), version_);
    anonymous_ = sign_anonymous_record(self);
  }
  [[nodiscard]] Bytes get(bool other_host) const { return other_host ? for_other_hosts_ : for_this_host_; }
  [[nodiscard]] Bytes anonymous() const { return anonymous_; }

 private:
  std::uint64_t version_ = 0;
  std::vector<std::byte> for_this_host_, for_other_hosts_, anonymous_;
};

}  // namespace boato
