// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/lookup.hpp"

#include "node/engine/api/name_calls.hpp"
#include "node/engine/api/name_checks.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "node/host/api/peer_impl.hpp"
#include "overlay/base/text.hpp"
#include "overlay/fleet/node_register.hpp"

#include <string>

namespace boato {

std::optional<TopicInfo> find_topic(const Peer& peer, std::string_view name) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox.call([&] { return impl.host->inspector().topic(name); }).value_or(std::nullopt);
}

bool is_known_name(const Peer& peer, std::string_view name) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox.call([&] { return matches_known_topic(impl.host->core(), name); })
      .value_or(false);
}

std::string registered_name(const Peer& peer, const PeerId& id) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto name = impl.common->inbox.call([&] {
    const NodeEntry* node = impl.host->core().nodes().find(id);
    return node ? node->name : impl.host->observers().devices().name_of(id);
  });
  return name.value_or("");
}

PartitionLayout find_partitions(const Peer& peer, const std::string& name, Duration within) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  const auto layout = await_call(common, look_up_partitions(common, name, within));
  return layout ? *layout : PartitionLayout{};
}

Result<void> fetch_record(const Peer& peer, std::string_view name, LookupFor purpose) {
  const bool to_administer = purpose == LookupFor::administration;
  constexpr Duration within = std::chrono::seconds{8};
  PeerCommon& common = *PeerAccess::impl(peer).common;
  if (!is_topic_pattern(name) || (!common.is_leaf && is_known_name(peer, name))) return {};
  const auto layout = await_call(common, look_up_partitions(common, std::string{name}, within));
  // A peer that the overlay has shut out is out of touch too, and that cause tells the user more.
  if (const auto allowed = common.rights.check(Right::administer, name); !layout && to_administer && !allowed)
    return allowed.error();
  if (!layout) return layout.error();
  if (layout->split) return {};
  const auto found = await_call(common, look_up_topic(common, std::string{name}, within));
  return found ? Result<void>{} : found.error();
}

}  // namespace boato
