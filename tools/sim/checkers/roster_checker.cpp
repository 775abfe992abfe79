// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/roster_checker.hpp"

#include "overlay/base/text.hpp"
#include "overlay/roster/roster.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

// Comparing all rosters costs n * n. In a larger topic, an equal digest stands for an equal roster.
constexpr std::size_t rosters_compared_max = 2000;

std::string abbreviated_list(const std::string& list) {
  constexpr std::size_t length_max = 60;
  if (list.empty()) return " none";
  return list.size() > length_max ? list.substr(0, length_max) + " ..." : list;
}

}  // namespace

void RosterChecker::check() const {
  // The topics of a domain share a tag and a roster, so only the first of them is checked.
  for (const SimTopic& topic : cluster_.topics)
    if (cluster_.topics.find(topic.tag) == &topic) check_topic(topic);
}

std::optional<bool> RosterChecker::expected_role(const SimPeer& peer, const SimTopic& topic) const {
  if (!peer.staying()) return std::nullopt;
  if (cluster_.replicas.stores(peer, topic)) return true;
  const auto shares_roster = [&](const SimTopic& other) { return other.created && other.tag == topic.tag; };
  for (const std::string& pattern : cluster_.subscriptions.patterns(peer.index()))
    for (const SimTopic& other : cluster_.topics)
      if (shares_roster(other) && pattern_takes(pattern, other.name)) return true;
  std::optional<bool> receives;
  for (const TopicUse& use : cluster_.subscriptions.topics(peer.index()))
    if (shares_roster(cluster_.topics[use.topic])) receives = receives.value_or(false) || use.subscribe;
  // A parent stays for the leaves that may return.
  const Roster* roster = peer.core().roster(topic.tag);
  const MemberRecord* own = roster ? roster->find(peer.id()) : nullptr;
  return own && (own->flags & wire::flag_parent) != 0 ? std::optional{true} : receives;
}

void RosterChecker::check_topic(const SimTopic& topic) const {
  Members expected;
  std::vector<const SimPeer*> members;
  for (const SimPeer& peer : cluster_.peers)
    if (const std::optional<bool> receives = expected_role(peer, topic)) {
      expected.emplace_back(peer.id(), *receives);
      members.push_back(&peer);
    }
  std::ranges::sort(expected);
  const auto digest = [&](const SimPeer* member) {
    const Roster* roster = member->core().roster(topic.tag);
    return roster ? roster->digest() : 0;
  };
  for (std::size_t i = 0; i < members.size(); ++i)
    if (i == 0 || members.size() <= rosters_compared_max || digest(members[i]) != digest(members[i - 1]))
      check_member(*members[i], topic, expected);
}

void RosterChecker::check_member(const SimPeer& member, const SimTopic& topic, Members expected) const {
  const PeerTable& peers = cluster_.peers;
  if (member.self().is_leaf())
    std::erase_if(expected, [&](const auto& entry) {
      return entry.first != member.id() && peers[peers.index_of(entry.first)].self().is_leaf();
    });
  const Roster* roster = member.core().roster(topic.tag);
  if (roster)
    for (const RingMember& entry : roster->all()) {
      const SimPeer* peer = peers.find_running(entry.record->id);
      if (peer && entry.record->incarnation != peer->self().incarnation)
        reporter_.violation("roster", member.index(),
                            "in " + topic.name + ": an entry of an earlier incarnation of peer " +
                                std::to_string(peer->index()));
    }
  Members listed = member.core().members(topic.tag);
  std::ranges::sort(listed);
  if (listed == expected) return;
  std::string missing, extra;
  for (const auto& entry : expected)
    if (!std::ranges::binary_search(listed, entry))
      missing += " " + std::to_string(peers.index_of(entry.first));
  for (const auto& entry : listed)
    if (!std::ranges::binary_search(expected, entry))
      extra += " " + std::to_string(peers.index_of(entry.first)) +
               (roster && roster->suspected(entry.first) ? " (suspected)" : "");
  reporter_.violation(
      "roster", member.index(),
      "in " + topic.name + ": missing" + abbreviated_list(missing) + ", too many" + abbreviated_list(extra));
}

}  // namespace boato::sim
