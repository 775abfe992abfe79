// SPDX-License-Identifier: Apache-2.0
#include "overlay/effects/link_table.hpp"

#include "overlay/base/check.hpp"

#include <algorithm>

namespace boato {

std::size_t LinkTable::index_of(LinkId id) const {
  // A search would wait for one cache line after the other, and they are few.
  for (std::size_t at = 0; at < ids_.size(); at += 64 / sizeof(LinkId)) __builtin_prefetch(&ids_[at]);
  // A lower bound without branches, half of which would be mispredicted (Khuong and Morin, JEA 2017).
  if (ids_.empty()) return 0;
  std::size_t at = 0;
  for (std::size_t left = ids_.size(); left > 1; left -= left / 2)
    at += ids_[at + left / 2].raw() < id.raw() ? left / 2 : 0;
  return at + (ids_[at] < id ? 1 : 0);
}

const LinkInfo* LinkTable::find(LinkId id) const {
  const std::size_t at = index_of(id);
  return at < ids_.size() && ids_[at] == id ? &links_[at] : nullptr;
}

LinkInfo* LinkTable::edit(LinkId id) {
  const std::size_t at = index_of(id);
  return at < ids_.size() && ids_[at] == id ? &links_[at] : nullptr;
}

const LinkInfo* LinkTable::find(const PeerId& peer) const {
  const std::uint64_t place = ring_place(peer);
  for (auto at = std::ranges::lower_bound(by_place_, place, {}, &Placed::place);
       at != by_place_.end() && at->place == place; ++at)
    if (const LinkInfo* link = find(at->link); link->peer == peer) return link;
  return nullptr;
}

bool LinkTable::is_sending(TopicTag topic, const LinkInfo& to) const {
  return std::ranges::any_of(
      links_, [&](const LinkInfo& link) { return link.carries(topic) && to.shares_way_with(link); });
}

bool LinkTable::is_receiving(TopicTag topic) const {
  return std::ranges::any_of(links_, [&](const LinkInfo& link) { return link.transfer.brings(topic); });
}

bool LinkTable::is_behind_slow_relay() const {
  const auto is_slow_relay = [](const LinkInfo& link) {
    return (link.congested || link.peer_congested) && leads_to_relay(link);
  };
  const auto is_relayed = [](const LinkInfo& link) { return link.relays > 0; };
  return std::ranges::any_of(links_, is_slow_relay) &&
         (std::ranges::any_of(links_, is_relayed) ||
          std::ranges::none_of(links_, &LinkInfo::was_accepted_directly));
}

bool LinkTable::is_congested() const {
  const auto counts = [](const LinkInfo& link) { return link.congested && !link.leads_to_leaf(); };
  return 2 * static_cast<std::size_t>(std::ranges::count_if(links_, counts)) > without_leaves() ||
         is_behind_slow_relay();
}

LinkInfo& LinkTable::add(const LinkUp& up, Time now) {
  BOATO_CHECK(!find(up.peer));
  ++revision_;
  const std::uint64_t place = ring_place(up.peer);
  by_place_.insert(std::ranges::lower_bound(by_place_, place, {}, &Placed::place), {place, up.link});
  const auto at = static_cast<std::ptrdiff_t>(index_of(up.link));
  ids_.insert(ids_.begin() + at, up.link);
  LinkInfo info{up.link, up.peer, up.incarnation, up.dialed, up.tag, up.flags, up.addresses, now, now};
  info.other_host = up.other_host;
  info.remote = up.remote;
  info.relays = up.relays;
  info.is_keyless = up.is_keyless;
  keyless_ += up.is_keyless ? 1 : 0;
  leaves_ += info.leads_to_leaf() ? 1 : 0;
  return *links_.insert(links_.begin() + at, info);
}

void LinkTable::remove(LinkId id) {
  const std::size_t at = index_of(id);
  BOATO_CHECK(at < ids_.size() && ids_[at] == id);
  ++revision_;
  keyless_ -= links_[at].is_keyless ? 1 : 0;
  leaves_ -= links_[at].leads_to_leaf() ? 1 : 0;
  std::erase_if(by_place_, [&](const Placed& p) { return p.link == id; });
  ids_.erase(ids_.begin() + static_cast<std::ptrdiff_t>(at));
  links_.erase(links_.begin() + static_cast<std::ptrdiff_t>(at));
}

void LinkTable::set_parent(LinkId id) {
  parent_ = id;
  for (LinkInfo& link : links_) link.is_parent = link.id == id;
}

}  // namespace boato
