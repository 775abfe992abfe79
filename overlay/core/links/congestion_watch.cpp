// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/congestion_watch.hpp"

#include "overlay/core/links/relay_driver.hpp"
#include "overlay/effects/thin_path.hpp"

namespace boato {
namespace {

constexpr Duration congestion_lasts = std::chrono::seconds{30};
// Below so many nodes, false reports cause little traffic, and a quick detection of failures matters more.
constexpr std::size_t starving_nodes_least = 32;
constexpr Duration lateness_least = std::chrono::milliseconds{20};
constexpr Duration lateness_burst = std::chrono::seconds{4};

}  // namespace

void CongestionWatch::on_transfer(Time now, LinkId id, const LinkTransfer& transfer, Time heard_at) {
  LinkInfo* link = peer_.links.edit(id);
  if (!link) return;
  link->transfer = transfer;
  pass_to_relayed_links(*link);
  link->last_heard = std::max(link->last_heard, heard_at);
  // The sender's pings wait behind its data, so the receiver answers without them.
  if (transfer.is_receiving) peer_.membership.show_life(id, peer_.fx);
  if (!may_be_thin(*link) || !(transfer.is_delayed || (transfer.is_receiving && link->peer_congested)))
    return;
  if (peer_.self.role != NodeRole::storage) all_until_ = now + congestion_lasts;
  for (const LinkInfo& other : peer_.links.all())
    if (other.shares_way_with(*link) || !other.transfer.sent.empty())
      until_[other.id] = now + congestion_lasts;
  review(now);
}

// A carrier cannot see the topics inside its circuits. The other end of a relayed link does not see this hop,
// so it gets a PONG.
void CongestionWatch::pass_to_relayed_links(const LinkInfo& carrier) {
  LinkTransfer transfer;
  if (carrier.transfer.sent.has(TopicTag{})) transfer.sent = TopicMask::all();
  transfer.is_receiving = transfer.has_repairs = carrier.transfer.brings(TopicTag{});
  for (const LinkInfo& link : peer_.links.all()) {
    if (link.relays == 0 || link.transfer == transfer) continue;
    const std::vector<PeerId> relays = relays_.relays_of(link.id);
    if (relays.empty() || relays.front() != carrier.peer) continue;
    if (std::exchange(peer_.links.edit(link.id)->transfer, transfer).is_receiving != transfer.is_receiving)
      peer_.membership.show_life(link.id, peer_.fx);
  }
}

// A peer starves if it is late for more than a tenth of the time. A single pause is not enough.
void CongestionWatch::on_timer(Time now, Duration late) {
  if (late < lateness_least || peer_.nodes.present() < starving_nodes_least) return;
  late_until_ = std::clamp(late_until_, now, now + lateness_burst) + std::min(10 * late, lateness_burst);
  if (late_until_ <= now + lateness_burst) return;
  starved_until_ = now + congestion_lasts;
  review(now);
}

bool CongestionWatch::affects(Time now, const LinkInfo& link) const {
  return until_.contains(link.id) || now < starved_until_ || (now < all_until_ && link.other_host);
}

void CongestionWatch::review(Time now) {
  std::erase_if(until_, [&](const auto& entry) { return entry.second <= now; });
  for (const LinkInfo& link : peer_.links.all()) {
    const bool is_congested = affects(now, link);
    if (is_congested == link.congested) continue;
    peer_.links.edit(link.id)->congested = is_congested;
    peer_.membership.show_life(link.id, peer_.fx);
  }
  is_behind_slow_relay_ = peer_.links.is_behind_slow_relay();
}

}  // namespace boato
