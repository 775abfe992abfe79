// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/aiming.hpp"

#include "node/engine/api/topic_calls.hpp"
#include "node/engine/topics/peer_common.hpp"
#include "overlay/interest/predicate.hpp"
#include "overlay/roster/roster.hpp"

namespace boato {
namespace {

enum class Found : std::uint8_t { members, nobody, no_roster };

Error no_such(const TopicHandle& topic, const std::string& who) {
  return {Errc::no_such, who + ": boato peers --topic " + topic.name + " lists the members"};
}

ApiCall<void> with_all_members(const TopicHandle& topic, std::function<void()> look) {
  Result<void> known;
  if (topic.peer->is_leaf) known = co_await learn_all_members(*topic.peer, topic.tag);
  if (known) look();
  co_return known;
}

}  // namespace

Result<Bytes> aim(const TopicHandle& topic, const Target& to, const wire::EventView& event, TargetRoom& room,
                  const PublishWaits& waits) {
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
  std::vector<PeerId> keys;
  std::optional<Found> found;
  const auto find = [&] {
    PeerCore& core = topic.peer->engine->core();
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
  };
  if (!waits.for_call) {
    Engine& engine = *topic.peer->engine;
    if (topic.peer->is_leaf && !engine.core().knows_all_members(engine.now(), topic.tag))
      return Errc::would_block;
    found = find();
  } else if (const auto asked = waits.for_call(*topic.peer, with_all_members(topic, [&] { found = find(); }));
             !asked) {
    return asked.error();
  }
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
