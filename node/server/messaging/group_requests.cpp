// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/group_requests.hpp"

#include "node/format/item_json.hpp"
#include "node/host/api/lookup.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/base/topic_lookup.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <thread>

namespace boato {
namespace {

constexpr std::size_t group_items_per_turn = 16, group_receives_max = 1024;

Json left_status(const std::string& name) {
  Status status;
  status.kind = Status::Kind::closed;
  status.topic = group_topic(name);
  status.detail = "this node has left the group " + name;
  return to_json(status);
}

Json member_json(const NamedMember& member) {
  Json attributes = Json::object();
  for (const Attribute& each : member.attributes) attributes[std::string{each.name}] = to_json(each.value);
  return Json{{"id", to_text(member.id)}, {"name", member.name}, {"attrs", std::move(attributes)}};
}

}  // namespace

void GroupRequests::on_request(std::int64_t id, const Json& request) {
  const std::string name = text_in(request, "group");
  Result<void> result;
  if (flag_in(request, "create")) {
    result = create(id, name, request);
  } else if (flag_in(request, "destroy")) {
    result = hub_.peer().destroy_group(name);
    if (result) send_(id, {}, true);
  } else if (flag_in(request, "join")) {
    result = join(id, name);
  } else if (flag_in(request, "leave")) {
    result = leave(id, name);
  } else if (flag_in(request, "receive")) {
    result = receive(id, name, request);
  } else if (flag_in(request, "members")) {
    result = list_members(id, name);
  } else {
    result =
        Error{Errc::bad_config, "'group' needs one of create, destroy, join, leave, receive and members"};
  }
  if (!result) send_(id, to_json(result.error(), "error"), true);
}

Result<void> GroupRequests::create(std::int64_t id, const std::string& name, const Json& request) {
  if (const auto checked = check_composed(hub_.peer(), group_topic(name)); !checked) return checked.error();
  const Json fields = request.value("contract", Json::object());
  const auto contract = contract_from(fields);
  if (!contract) return contract.error();
  const GroupOptions options{declared_by(*contract, fields), flag_in(request, "hidden")};
  if (const auto created = hub_.peer().create_group(name, options); !created) return created.error();
  send_(id,
        Json{{"t", "group"},
             {"group", name},
             {"hidden", options.hide_members},
             {"contract", to_json(options.contract)}},
        true);
  return {};
}

Result<void> GroupRequests::join(std::int64_t id, const std::string& name) {
  if (joins_.contains(id)) return Error{Errc::conflict, "a subscription with this id already exists"};
  if (!find_topic(hub_.peer(), group_topic(name)))
    if (const auto group = hub_.peer().group(name); !group) return group.error();
  auto membership = hub_.groups().join(hub_.peer(), name);
  if (!membership) return membership.error();
  auto subscription = hub_.peer().subscribe(group_topic(name));
  if (!subscription) return subscription.error();
  unread_.watch(*subscription, id);
  joins_.emplace(id, Join{name, std::move(*membership), std::move(*subscription)});
  return {};
}

Error GroupRequests::not_joined(const std::string& name) const {
  if (!find_topic(hub_.peer(), group_topic(name)))
    if (const auto group = hub_.peer().group(name); !group) return group.error();
  return {Errc::not_allowed, "this peer is not a member of the group " + name + ": a node is one while " +
                                 "'boato group join' runs there"};
}

Result<void> GroupRequests::leave(std::int64_t id, const std::string& name) {
  auto membership = hub_.groups().find(name);
  if (!membership) return not_joined(name);
  membership->leave();
  const std::weak_ptr<GroupMembership> ending = std::exchange(membership, nullptr);
  turn(false);
  // The sessions of the other clients end their subscriptions, unless they are in a long request.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{5};
  while (!ending.expired() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  if (!ending.expired()) return Error{Errc::timeout, "a client of this node has not left the group yet"};
  send_(id, {}, true);
  return {};
}

Result<void> GroupRequests::receive(std::int64_t id, const std::string& name, const Json& request) {
  if (receives_.size() >= group_receives_max)
    return Error{Errc::too_large, "a client can have 1024 unanswered 'receive' requests"};
  const Duration within = request.contains("within_us")
                              ? Duration{static_cast<Duration::rep>(number_in(request, "within_us"))}
                              : Duration::max();
  const Receive wanted{id, name, std::chrono::steady_clock::now() + bounded(within)};
  if (!receives_.empty() || !try_receive(wanted)) receives_.push_back(wanted);
  return {};
}

bool GroupRequests::try_receive(const Receive& receive) {
  const auto membership = hub_.groups().find(receive.name);
  const auto received = membership ? membership->receive() : std::nullopt;
  if (membership && !received && std::chrono::steady_clock::now() < receive.until) return false;
  if (!received) {
    const Error timeout{Errc::timeout, "no message of the group " + receive.name + " came in time"};
    send_(receive.id, to_json(membership ? timeout : not_joined(receive.name), "error"), true);
    return true;
  }
  if (received->overflowed > 0)
    send_(receive.id,
          Json{{"t", "gap"},
               {"topic", group_topic(receive.name)},
               {"count", received->overflowed},
               {"reason", "overflow"}},
          false);
  send_(receive.id, to_json(received->message), true);
  return true;
}

// Roster changes are collected for 50 ms before they spread. The list must stand still for longer, so that it
// includes a join or leave that has just returned at another node.
Result<void> GroupRequests::list_members(std::int64_t id, const std::string& name) {
  constexpr auto stable_for = std::chrono::milliseconds{200};
  constexpr int samples_max = 5;
  const auto group = hub_.peer().group(name);
  if (!group) return group.error();
  auto members = group->members();
  for (int sample = 1; members && sample < samples_max; ++sample) {
    std::this_thread::sleep_for(stable_for);
    const auto before = std::exchange(members, group->members());
    if (members && *members == *before) break;
  }
  if (!members) return members.error();
  const auto described = group->describe_members();
  if (!described) return described.error();
  for (const NamedMember& member : *described) {
    Json item{{"t", "member"},
              {"id", to_text(member.id)},
              {"group", name},
              {"self", member.id == hub_.peer().id()}};
    item.update(member_json(member));
    send_(id, item, false);
  }
  send_(id, {}, true);
  return {};
}

bool GroupRequests::cancel(std::int64_t id) {
  if (joins_.erase(id) == 0) return false;
  send_(id, {}, true);
  return true;
}

// The client's messages wait meanwhile, so the names get little time.
void GroupRequests::add_members(const std::string& name, const Status& status, Json& item) {
  constexpr Duration names_within = std::chrono::milliseconds{300};
  hub_.names().add_name(item, "peer", "peer_name");
  if (status.kind != Status::Kind::ready && status.kind != Status::Kind::member_joined) return;
  const auto group = hub_.peer().group(name);
  const auto members = group ? group->describe_members(names_within) : group.error();
  if (!members) return;
  if (status.kind == Status::Kind::ready) item["members"] = Json::array();
  for (const NamedMember& member : *members) {
    if (status.kind == Status::Kind::ready && member.id != hub_.peer().id())
      item["members"].push_back(member_json(member));
    if (member.id != status.peer) continue;
    item["peer_attrs"] = member_json(member)["attrs"];
    if (!member.name.empty()) item["peer_name"] = member.name;
  }
}

bool GroupRequests::pass_on(std::int64_t id, Join& join, bool has_room) {
  const bool left = join.membership->left();
  if (!left && !has_room) return false;
  const auto items = join.subscription.poll(Duration{0}, left ? SIZE_MAX : group_items_per_turn);
  if (!items) {
    send_(id, to_json(items.error(), "error"), true);
    return true;
  }
  unread_.add(id, *items);
  for (const Item& item : *items) {
    const auto* status = std::get_if<Status>(&item);
    const bool destroyed = status && status->kind == Status::Kind::closed;
    Json json = std::visit([](const auto& held) { return to_json(held); }, item);
    if (const auto info = std::holds_alternative<Gap>(item) ? find_topic(hub_.peer(), group_topic(join.name))
                                                            : std::nullopt)
      json["reliability"] = to_json(info->contract)["reliability"];
    if (status) add_members(join.name, *status, json);
    if (destroyed) join.membership->leave();
    send_(id, json, destroyed);
    if (destroyed) return true;
  }
  if (left) send_(id, left_status(join.name), true);
  return left;
}

void GroupRequests::turn(bool has_room) {
  for (auto at = joins_.begin(); at != joins_.end();)
    at = pass_on(at->first, at->second, has_room) ? joins_.erase(at) : std::next(at);
  if (has_room) std::erase_if(receives_, [&](const Receive& receive) { return try_receive(receive); });
}

void GroupRequests::wake_fds(bool has_room, std::vector<int>& fds) const {
  for (const auto& [id, join] : joins_) {
    fds.push_back(join.membership->left_fd());
    if (has_room) fds.push_back(join.subscription.poll_fd());
  }
}

}  // namespace boato
