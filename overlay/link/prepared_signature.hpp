// SPDX-License-Identifier: Apache-2.0
// An Ed25519 signature in two steps. The slow step, the commitment R = rB, does not depend on the message, so
// it can be done in advance if r is random instead of derived from the message. Verification is unchanged.
#pragma once

#include "overlay/base/crypto.hpp"

namespace boato {

// Two signatures with one r reveal the secret key. So this class cannot be copied, and signs once.
class PreparedSignature {
 public:
  PreparedSignature() = default;
  ~PreparedSignature();
  PreparedSignature(const PreparedSignature&) = delete;
  PreparedSignature& operator=(const PreparedSignature&) = delete;

  // `entropy` is fresh and secret.
  void prepare(const Hash64& entropy);
  [[nodiscard]] bool ready() const { return ready_; }
  // Needs ready(), and ends it.
  void sign(const SignSecret& secret, Bytes message, Signature& out);

 private:
  Key32 nonce_{}, commitment_{};
  bool ready_ = false;
};

}  // namespace boato
