// SPDX-License-Identifier: Apache-2.0
// Groups. Their messages are those of a topic, and joining is in subscription_exports.cpp.
#include "node/c/options.hpp"
#include "node/engine/api/group.hpp"
#include "node/engine/api/name_calls.hpp"
#include "node/engine/api/topic.hpp"
#include "node/wasm/calls/instance.hpp"
#include "overlay/base/system_topics.hpp"

#include <algorithm>

namespace boato::wasm {
namespace {

ApiCall<Topic> open_group(std::string name, std::optional<GroupOptions> creation) {
  if (creation) {
    const auto created = co_await create_group_call(peer(), name, *creation);
    if (!created) co_return created.error();
  }
  co_return co_await open_group_call(peer(), name);
}

// A member that does not tell its name within `names_within` has none.
ApiCall<std::vector<NamedMember>> describe_members(Topic topic, std::string group, Duration names_within) {
  Leaf& leaf = *instance().leaf;
  if (hides_members(topic.name(), topic.contract()))
    co_return Error{Errc::not_allowed, "the members of the group " + group + " are hidden"};
  auto roster = co_await common_members_call(topic);
  if (!roster) co_return roster.error();
  if (roster->empty())  // the roster of an open topic has this peer
    co_return Error{Errc::no_such, "the group " + group + " was destroyed, or this peer is closed"};
  std::vector<NamedMember> members;
  for (Member& member : *roster)
    if (member.receives) members.push_back({std::move(member), {}});
  std::ranges::sort(members, {}, &Member::id);

  // A peer's answer would describe more than its name, so the holder of a ticket may not ask.
  if (names_within == Duration{0} || leaf.setup().self.holds_ticket) co_return std::move(members);
  const ViewQuestion question{current(TopicAccess::handle(topic))->tag, {}, {}};
  const auto is_named = [&](const Member& member) { return !leaf.name_of(member.id).empty(); };
  for (const NamedMember& member : members)
    if (!is_named(member)) leaf.engine().core().ask_view(leaf.engine().now(), member.id, {}, 1, question);
  peer().waker->wake();
  co_await leaf.engine().calls().until([&] { return std::ranges::all_of(members, is_named); },
                                       deadline_after(peer(), names_within));
  for (NamedMember& member : members) member.name = leaf.name_of(member.id);
  co_return std::move(members);
}

}  // namespace

BOATO_EXPORT(groupOpen) void group_open(Call call) {
  Arguments in;
  std::string name = in.text();
  const auto declared = c::contract_options(in.options());
  if (!declared) return fail(call, declared.error());
  if (declared->partitions) return fail(call, {Errc::bad_config, "a group has no partitions"});
  if (const auto reached = check_reach(group_topic(name)); !reached) return answer(call, reached);
  const bool creates = in.flag(), is_hidden = in.flag();
  std::optional<GroupOptions> creation;
  if (creates || is_hidden || declared->contract)
    creation = GroupOptions{declared->contract.value_or(Contract{}), is_hidden};
  run(call, open_group(std::move(name), std::move(creation)));
}

BOATO_EXPORT(groupMembers) void group_members(Call call) {
  Arguments in;
  const Topic& topic = object<Topic>(in.handle());
  std::string name = in.text();
  run(call, describe_members(topic, std::move(name), in.seconds()));
}

}  // namespace boato::wasm
