// SPDX-License-Identifier: Apache-2.0
#include <boato/group.hpp>

#include "node/host/api/peer_impl.hpp"
#include "node/util/printable.hpp"
#include "node/util/units.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>

namespace boato {

struct GroupState {
  std::string name;
  Topic topic;
  Subscription subscription{};
  std::atomic<bool> member{false};
};

namespace {

Result<void> check_group_name(std::string_view name) {
  if (is_topic_name(group_topic(name))) return {};
  return Error{Errc::bad_name,
               "'" + printable(name) +
                   "' is not a valid group name: a name has 1 to 14 levels separated by '/', at "
                   "most 243 bytes, and no '+' or '#'"};
}

Error not_a_member(const GroupState& state) {
  return {Errc::not_allowed, "this handle is not a member of the group " + state.name};
}

Error group_destroyed(const GroupState& state) {
  return {Errc::no_such, "the group " + state.name + " was destroyed, or this peer is closed"};
}

Error moved_group() { return {Errc::closed, "this group handle was moved from"}; }

Result<void> await_ready(Subscription& subscription, Duration within) {
  const auto deadline = std::chrono::steady_clock::now() + bounded(within);
  // Messages that arrive before `ready` were sent before the join is complete.
  for (auto now = std::chrono::steady_clock::now(); now < deadline; now = std::chrono::steady_clock::now()) {
    const auto items = subscription.poll(std::chrono::ceil<Duration>(deadline - now), 1);
    if (!items) return items.error();
    const Status* status = items->empty() ? nullptr : std::get_if<Status>(&items->front());
    if (status && status->kind == Status::Kind::ready) return {};
  }
  return Error{Errc::timeout, "no member of the group answered in time"};
}

}  // namespace

std::string group_topic(std::string_view name) { return std::string{group_topics}.append(name); }

Result<void> Peer::create_group(std::string_view name, GroupOptions options) {
  if (const auto valid = check_group_name(name); !valid) return valid.error();
  if (!options.contract.domain.empty()) return Error{Errc::not_allowed, "a group cannot belong to a domain"};
  if (options.hide_members) options.contract.note.insert(0, hidden_members_note);
  const auto created = topic(group_topic(name), std::move(options.contract));
  if (created) return {};
  if (created.error().code != Errc::conflict) return created.error();
  return Error{Errc::conflict,
               "the group " + std::string{name} + " already exists with other options: destroy it first"};
}

Result<void> Peer::destroy_group(std::string_view name) {
  if (const auto valid = check_group_name(name); !valid) return valid.error();
  auto removed = remove_topic(group_topic(name));
  if (removed || removed.error().code != Errc::no_such) return removed;
  return Error{Errc::no_such, "there is no group " + std::string{name}};
}

Result<Group> Peer::group(std::string_view name) {
  if (const auto valid = check_group_name(name); !valid) return valid.error();
  auto opened = topic(group_topic(name));
  if (!opened) return opened.error();
  auto state = std::make_shared<GroupState>();
  state->name = name;
  state->topic = std::move(*opened);
  return Group{std::move(state)};
}

Result<Group> Peer::join_group(std::string_view name, Duration within) {
  auto joined = group(name);
  if (!joined) return joined;
  auto subscription = subscribe(group_topic(name));
  if (!subscription) return subscription.error();
  if (const auto ready = await_ready(*subscription, within); !ready) return ready.error();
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
  if (hides_members(state_->topic.name(), state_->topic.contract()))
    return Error{Errc::not_allowed, "the members of the group " + state_->name + " are hidden"};
  const std::vector<Member> roster = state_->topic.members();
  if (roster.empty()) return group_destroyed(*state_);  // the roster of an open topic has this peer
  std::vector<PeerId> ids;
  for (const Member& member : roster)
    if (member.receives) ids.push_back(member.id);
  std::ranges::sort(ids);
  return ids;
}

Result<void> Group::leave() {
  if (!state_) return moved_group();
  if (!state_->member.exchange(false)) return not_a_member(*state_);
  state_->subscription.cancel();
  return {};
}

}  // namespace boato
