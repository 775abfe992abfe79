// SPDX-License-Identifier: Apache-2.0
// The authority of a guarded world.
#pragma once

#include "overlay/access/access_table.hpp"
#include "overlay/effects/self.hpp"

#include <vector>

namespace boato::sim {

class Authority {
 public:
  explicit Authority(const Crypto& crypto) { crypto.sign_keypair(Key32{1}, id_, secret_); }

  [[nodiscard]] const PeerId& id() const { return id_; }

  // Signs a grant of all rights.
  [[nodiscard]] std::vector<std::byte> grant(const Self& peer) const {
    Rights rights{{}, UINT64_MAX};
    for (auto& patterns : rights.patterns) patterns = {"#"};
    return grant(peer, rights, 1);
  }
  [[nodiscard]] std::vector<std::byte> grant(const Self& peer, const Rights& rights,
                                             std::uint64_t version) const {
    return sign_rule(*peer.crypto, peer.network, secret_,
                     {peer.id, id_, wire::AccessVerb::grant, version, rights, {}});
  }

 private:
  PeerId id_;
  SignSecret secret_{};
};

}  // namespace boato::sim
