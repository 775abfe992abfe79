// SPDX-License-Identifier: Apache-2.0
// Decides which links are replaced by a fresh handshake: old ones, and those whose network key is gone.
// It names one link at a time, so that a peer never loses all its links at once.
#pragma once

#include "node/host/config/settings.hpp"
#include "node/host/net/connection.hpp"
#include "overlay/base/bytes.hpp"

#include <optional>

namespace boato {

class LinkRenewal {
 public:
  LinkRenewal(const Settings& settings, const LinkSetup& setup) : settings_{settings}, setup_{setup} {}

  // Names the current or the previous network key without revealing it. It is 0 if there is no such key.
  [[nodiscard]] std::uint64_t key_print(bool previous) const {
    const std::optional<Key32>& key = previous ? setup_.previous_key : setup_.network_key;
    if (!key) return 0;
    const Key32 print = setup_.crypto->keyed_hash(*key, bytes("boato/1 renewal"));
    return get_be<std::uint64_t>(std::as_bytes(std::span{print}).data());
  }
  void on_keys_changed() {
    current_ = key_print(false);
    previous_ = key_print(true);
  }

  // The end that dialled renews a link first, because the other end may be unable to dial.
  [[nodiscard]] bool take_turn(Time now, const Connection& link) {
    if (now < next_turn_) return false;
    const unsigned slack = link.link->role() == Link::Role::initiator ? 1 : 2;
    const LinkCounters& traffic = link.link->counters();
    const bool worn = (now - link.up_at) / slack >= settings_.link_age_max ||
                      (traffic.wire_bytes_in + traffic.wire_bytes_out) / slack >= settings_.link_bytes_max;
    if (!worn && (link.key_print == current_ || link.key_print == previous_)) return false;
    next_turn_ = now + std::chrono::milliseconds{100};
    return true;
  }

 private:
  const Settings& settings_;
  const LinkSetup& setup_;
  std::uint64_t current_ = key_print(false), previous_ = key_print(true);
  Time next_turn_{};
};

}  // namespace boato
