// SPDX-License-Identifier: Apache-2.0
// The messages that spread a new network key. They travel in the control flow, in overlays with an authority,
// and only to peers with flag_ranks. No frame holds a key in the clear.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"
#include "overlay/wire/statement.hpp"

namespace boato::wire {

using KeyHash = Id32<struct KeyHashTag>;        // of a network key; all zero: there is no such key
using SealingKey = Id32<struct SealingKeyTag>;  // an X25519 public key that lasts for one run of its peer

// The body of a StatementType::key_rotation. The statement's version is the time of signing in microseconds.
struct KeyRotation {
  KeyHash previous, key;
  bool is_finished = false;  // The issuer no longer accepts the previous key.
  static constexpr auto fields =
      Fields<&KeyRotation::previous, &KeyRotation::key, &KeyRotation::is_finished>{};
};

// A peer sends it on each new link, and whenever its keys change.
// Receiver: send NETWORK_KEY_OFFER when you know a rotation that concerns these keys, now or later.
struct NetworkKeyRequest {
  static constexpr Kind kind = Kind::network_key_request;
  KeyHash key, previous;
  SealingKey seal_to;
  static constexpr auto fields =
      Fields<&NetworkKeyRequest::key, &NetworkKeyRequest::previous, &NetworkKeyRequest::seal_to>{};
};

struct NetworkKeyOffer {
  static constexpr Kind kind = Kind::network_key_offer;
  Bytes statement;
  Bytes grant;       // of the statement's issuer, because a leaf may not hold it
  Bytes sealed_key;  // a sealed box of libsodium; empty if the receiver has the key
  static constexpr auto fields =
      Fields<&NetworkKeyOffer::statement, &NetworkKeyOffer::grant, &NetworkKeyOffer::sealed_key>{};
};

}  // namespace boato::wire
