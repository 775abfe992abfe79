// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/history_scan.hpp"

#include "node/host/api/peer_impl.hpp"

namespace boato {
namespace {

Result<void> read_purged(Peer& peer, Subscription& subscription, std::uint64_t& purged) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto found = impl.common->inbox.call([&] {
    return impl.host->engine().topics().subscriptions().purged_in(SubscriptionAccess::state(subscription));
  });
  if (!found) return Error{Errc::closed, "the peer is closed"};
  purged = *found;
  return {};
}

}  // namespace

Result<void> scan_history(Peer& peer, std::string_view topic, const HistoryScan& scan,
                          const std::function<Result<void>(const Item&)>& on_item) {
  using Clock = std::chrono::steady_clock;
  auto subscription = peer.subscribe(
      topic, {.from = scan.from, .also_for_others = true, .from_minority = scan.from_minority});
  if (!subscription) return subscription.error();
  for (auto item_by = Clock::now() + scan.stall_max; Clock::now() < std::min(scan.until, item_by);) {
    const auto items = subscription->poll(std::chrono::milliseconds{200});
    if (!items) return items.error();
    for (const Item& item : *items) {
      const Status* status = std::get_if<Status>(&item);
      if (status && status->kind == Status::Kind::live)
        return scan.purged ? read_purged(peer, *subscription, *scan.purged) : Result<void>{};
      if (status && status->kind == Status::Kind::no_quorum && scan.from_minority) continue;
      if (auto taken = status ? error_of_scan(*status) : on_item(item); !taken) return taken;
    }
    if (!items->empty()) item_by = Clock::now() + scan.stall_max;
  }
  return Error{Errc::timeout,
               "the replicas did not send the full history of " + std::string{topic} + " in time"};
}

std::uint64_t count_unreadable(const Item& item) {
  const auto* gap = std::get_if<Gap>(&item);
  if (!gap || !is_loss(*gap) || gap->reason == Gap::Reason::expired) return 0;
  return gap->between ? 1 : gap->last - gap->first + 1;
}

}  // namespace boato
