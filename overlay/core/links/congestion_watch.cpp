// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/congestion_watch.hpp"

namespace boato {
namespace {

constexpr Duration congestion_lasts = std::chrono::seconds{30};

}  // namespace

void CongestionWatch::on_transfer(Time now, LinkId id, const LinkTransfer& transfer, Time heard_at) {
  LinkInfo* link = peer_.links.edit(id);
  if (!link) return;
  link->transfer = transfer;
  link->last_heard = std::max(link->last_heard, heard_at);
  // The sender's pings wait behind its data, so the receiver answers without them.
  if (transfer.is_receiving) peer_.membership.show_life(id, peer_.fx);
  if (!link->other_host || !(transfer.is_delayed || (transfer.is_receiving && link->peer_congested))) return;
  if (peer_.self.role != NodeRole::storage) all_until_ = now + congestion_lasts;
  for (const LinkInfo& other : peer_.links.all())
    if (other.shares_way_with(*link)) until_[other.id] = now + congestion_lasts;
  review(now);
}

void CongestionWatch::review(Time now) {
  std::erase_if(until_, [&](const auto& entry) { return entry.second <= now; });
  for (const LinkInfo& link : peer_.links.all()) {
    const bool is_congested = until_.contains(link.id) || (affects_all(now) && link.other_host);
    if (is_congested == link.congested) continue;
    peer_.links.edit(link.id)->congested = is_congested;
    peer_.membership.show_life(link.id, peer_.fx);
  }
}

}  // namespace boato
