// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/group.hpp"

#include <boato/group.hpp>

#include "node/host/api/peer_impl.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/membership/directory.hpp"

#include <algorithm>
#include <atomic>

namespace boato {

struct GroupState {
  std::string name;
  Topic topic;
  Subscription subscription{};
  std::atomic<bool> member{false};
  std::shared_ptr<HostCommon> common{};
  Host* host = nullptr;  // for tasks on the loop thread, which run only while it exists
};

namespace {

Error not_a_member(const GroupState& state) {
  return {Errc::not_allowed, "this handle is not a member of the group " + state.name};
}

Error group_destroyed(const GroupState& state) {
  return {Errc::no_such, "the group " + state.name + " was destroyed, or this peer is closed"};
}

Result<std::vector<NamedMember>> members_of(const GroupState& state) {
  if (hides_members(state.topic.name(), state.topic.contract()))
    return Error{Errc::not_allowed, "the members of the group " + state.name + " are hidden"};
  std::vector<Member> roster = state.topic.members();
  if (roster.empty()) return group_destroyed(state);  // the roster of an open topic has this peer
  std::vector<NamedMember> members;
  for (Member& member : roster)
    if (member.receives) members.push_back({std::move(member), {}});
  std::ranges::sort(members, {}, &Member::id);
  return members;
}

// Returns the members that are still without a name.
std::vector<PeerId> add_known_names(const GroupState& state, std::vector<NamedMember>& members) {
  std::vector<PeerId> unnamed;
  state.common->inbox.call([&] {
    const NameCache& names = state.host->observers().names();
    for (NamedMember& member : members) {
      member.name = member.id == state.common->id ? state.common->name : names.find(member.id);
      if (member.name.empty()) unnamed.push_back(member.id);
    }
  });
  return unnamed;
}

Error moved_group() { return {Errc::closed, "this group handle was moved from"}; }

}  // namespace

Result<void> Peer::create_group(std::string_view name, GroupOptions options) {
  return await_call(*impl_->common, create_group_call(*impl_->common, std::string{name}, std::move(options)));
}

Result<void> Peer::destroy_group(std::string_view name) {
  return await_call(*impl_->common, destroy_group_call(*impl_->common, std::string{name}));
}

Result<Group> Peer::group(std::string_view name) {
  auto opened = await_call(*impl_->common, open_group_call(*impl_->common, std::string{name}));
  if (!opened) return opened.error();
  auto state = std::make_shared<GroupState>();
  state->name = name;
  state->common = impl_->common;
  state->host = impl_->host.get();
  state->topic = std::move(*opened);
  return Group{std::move(state)};
}

Result<Group> Peer::join_group(std::string_view name, Duration within) {
  auto joined = group(name);
  if (!joined) return joined;
  auto subscription = await_call(*impl_->common, join_group_call(*impl_->common, std::string{name}, within));
  if (!subscription) return subscription.error();
  joined->state_->subscription = std::move(*subscription);
  joined->state_->member = true;
  return joined;
}

Result<Publication> Group::send(Bytes payload, const PublishOptions& options) {
  if (!state_) return moved_group();
  auto sent = state_->topic.publish(payload, options);
  if (!sent && sent.error().code == Errc::closed && state_->topic.members().empty())
    return group_destroyed(*state_);
  return sent;
}

Result<Item> Group::receive(Duration within) {
  if (!state_) return moved_group();
  if (!state_->member) return not_a_member(*state_);
  auto items = state_->subscription.poll(within, 1);
  if (!items) return state_->member ? items.error() : not_a_member(*state_);
  if (items->empty())
    return Error{Errc::timeout, "no message of the group " + state_->name + " came in time"};
  return std::move(items->front());
}

Result<std::vector<PeerId>> Group::members() const {
  if (!state_) return moved_group();
  const auto members = members_of(*state_);
  if (!members) return members.error();
  std::vector<PeerId> ids;
  for (const NamedMember& member : *members) ids.push_back(member.id);
  return ids;
}

Result<std::vector<NamedMember>> Group::describe_members(Duration within) const {
  if (!state_) return moved_group();
  auto members = members_of(*state_);
  if (!members) return members;
  const std::vector<PeerId> unnamed = add_known_names(*state_, *members);
  if (unnamed.empty() || within <= Duration{0}) return members;
  const auto answered = std::make_shared<Answer<std::vector<Topology>>>();
  const bool is_posted = state_->common->inbox.post([state = state_, unnamed, within, answered] {
    const TopicRecord* record = state->host->core().directory().find(group_topic(state->name));
    state->host->inspector().start_survey(state->host->now(), within, unnamed,
                                          record ? record->tag : TopicTag{}, answered);
  });
  if (is_posted && !await_answer(*answered).empty()) add_known_names(*state_, *members);
  return members;
}

Result<void> Group::leave() {
  if (!state_) return moved_group();
  if (!state_->member.exchange(false)) return not_a_member(*state_);
  state_->subscription.cancel();
  return {};
}

}  // namespace boato
