// SPDX-License-Identifier: Apache-2.0
#include <boato/storage.hpp>

#include "node/host/api/peer_impl.hpp"

namespace boato {

std::string_view to_string(StoreStatus::State state) {
  switch (state) {
    case StoreStatus::State::none: return "none";
    case StoreStatus::State::ok: return "ok";
    case StoreStatus::State::full: return "full";
    case StoreStatus::State::blocked: return "blocked";
    case StoreStatus::State::failed: return "failed";
  }
  return "";
}

StoreStatus store_status(Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox.call([&] { return impl.host->store_status(); }).value_or(StoreStatus{});
}

}  // namespace boato
