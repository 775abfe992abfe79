// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/possible_holders.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/retirement.hpp"

#include <algorithm>

namespace boato {

Duration PossibleHolders::horizon() const {
  constexpr Duration longest = std::chrono::hours{24};  // The limit of wire::retention_in_caches.
  if (context_.retain_for == Duration{0}) return longest;
  return std::clamp(context_.retain_for, context_.config.search_least, longest);
}

bool PossibleHolders::may_retain(const PeerId& peer, Duration age) const {
  return context_.replicas && !context_.on_disk && context_.replicas->has(peer) &&
         (context_.retain_for == Duration{0} || age < context_.retain_for);
}

std::vector<PeerId> PossibleHolders::members() const {
  std::vector<PeerId> peers;
  for (const RingMember& member : context_.roster.routers()) peers.push_back(member.record->id);
  for (const Gone& gone : context_.roster.gone())
    if (!context_.roster.is_leaf(*gone.last) && !has_ended(gone.last->id)) peers.push_back(gone.last->id);
  std::erase(peers, context_.self.id);
  return peers;
}

std::optional<StreamKey> PossibleHolders::publisher_of(StreamTag stream) const {
  if (const auto index = context_.streams.find(stream); index && context_.streams[*index].named())
    return context_.streams[*index].key();
  for (const RingMember& member : context_.roster.all())
    if (const StreamKey key{member.record->id, member.record->incarnation};
        stream_tag_in(context_, key) == stream)
      return key;
  for (const Gone& gone : context_.roster.gone())
    if (const StreamKey key{gone.last->id, gone.last->incarnation}; stream_tag_in(context_, key) == stream)
      return key;
  return std::nullopt;
}

bool PossibleHolders::may_run(const StreamKey& process) const {
  // The events of a restarted publisher can arrive without its new entry.
  if (const MemberRecord* entry = entry_of(process.publisher);
      entry && entry->entry_version().precedence().rank < process.incarnation) {
    const LinkInfo* link = context_.links.find(process.publisher);
    return link ? link->incarnation == process.incarnation : !was_reported_ended(process.publisher);
  }
  const Gone* gone = context_.roster.find_gone(process.publisher);
  if (!gone) return publisher_is_present(context_.roster, context_.links, process);
  return gone->last->incarnation == process.incarnation && !has_ended(process.publisher);
}

bool PossibleHolders::has_ended(const PeerId& peer) const {
  if (context_.roster.find(peer)) return false;
  if (was_reported_ended(peer)) return true;
  const Gone* gone = context_.roster.find_gone(peer);
  const LinkInfo* link = context_.links.find(peer);
  return gone && ((gone->last->flags & wire::flag_leaving) != 0 ||
                  (link && link->incarnation > gone->last->incarnation));
}

const MemberRecord* PossibleHolders::entry_of(const PeerId& peer) const {
  if (const MemberRecord* member = context_.roster.find(peer)) return member;
  const Gone* gone = context_.roster.find_gone(peer);
  return gone ? gone->last : nullptr;
}

void PossibleHolders::on_ended(const PeerId& peer) {
  const auto is_unknown = [&](const PeerId& id) {
    return !entry_of(id) && !(context_.replicas && context_.replicas->has(id));
  };
  if (is_unknown(peer) || was_reported_ended(peer)) return;
  std::erase_if(ended_, [&](const auto& each) { return is_unknown(each.first); });
  const MemberRecord* entry = entry_of(peer);
  ended_[peer] = entry ? std::optional{entry->incarnation} : std::nullopt;
}

bool PossibleHolders::was_reported_ended(const PeerId& peer) const {
  const auto report = ended_.find(peer);
  if (report == ended_.end()) return false;
  const MemberRecord* entry = entry_of(peer);
  return !entry || entry->incarnation == report->second.value_or(entry->incarnation);
}

}  // namespace boato
