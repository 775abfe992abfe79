// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/aiming.hpp"

#include "node/host/api/topic_calls.hpp"
#include "node/host/host.hpp"
#include "node/host/topics/peer_common.hpp"
#include "overlay/interest/predicate.hpp"
#include "overlay/roster/roster.hpp"

namespace boato {
namespace {

enum class Found : std::uint8_t { members, nobody, no_roster };

Error no_such(const TopicHandle& topic, const std::string& who) {
  return {Errc::no_such, who + ": boato peers --topic " + topic.name + " lists the members"};
}

}  // namespace

Result<Bytes> aim(const TopicHandle& topic, const Target& to, const wire::EventView& event,
                  TargetRoom& room) {
  if (to.kind() == Target::Kind::everyone) return Bytes{};
  std::string where;
  if (!to.where().empty()) {
    const auto predicate = Predicate::parse(to.where());
    if (!predicate) return Error{Errc::bad_predicate, to_text(predicate.error(), to.where())};
    where = predicate->text();
    if (where.size() > wire::target_where_bytes_max)
      return Error{Errc::too_large, "the member predicate has " + std::to_string(where.size()) +
                                        " bytes in canonical form, at most " +
                                        std::to_string(wire::target_where_bytes_max) + " are allowed"};
  }
  if (topic.peer->is_leaf)
    if (const auto known = await_call(*topic.peer, learn_all_members(*topic.peer, topic.tag)); !known)
      return known.error();
  std::vector<PeerId> keys;
  const auto found = topic.peer->inbox.call([&] {
    PeerCore& core = topic.peer->host->core();
    const Roster* roster = core.roster(topic.tag);
    if (!roster) return Found::no_roster;
    if (to.kind() == Target::Kind::members)
      return core.meant(topic.tag, where, event) > 0 ? Found::members : Found::nobody;
    if (to.kind() == Target::Kind::any) {
      keys = core.pick(topic.tag, to.pick(), where, event);
    } else if (const MemberRecord* member = roster->find(to.id()); member && member->subscribes()) {
      keys.push_back(to.id());
    }
    return keys.empty() ? Found::nobody : Found::members;
  });
  if (!found) return Error{Errc::closed, "the peer is closed"};
  if (*found == Found::no_roster)
    return Error{Errc::not_allowed, "a guest does not know the members of " + topic.name +
                                        ": publish through a node ('boato node'), or subscribe to it first"};
  if (*found == Found::nobody && to.kind() == Target::Kind::peer)
    return no_such(topic, to_text(to.id()) + " does not subscribe to " + topic.name);
  if (*found == Found::nobody)
    return no_such(topic, "no member of " + topic.name + " accepts this event" +
                              (where.empty() ? "" : " and matches " + where));
  return keys.empty() ? wire::encode_target(where, room) : wire::encode_target(keys, room);
}

}  // namespace boato
