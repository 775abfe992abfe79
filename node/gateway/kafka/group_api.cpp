// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/group_api.hpp"

#include "node/gateway/kafka/catalog.hpp"

#include <random>
#include <set>

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t group_name_bytes_max = 1024, offset_metadata_bytes_max = 4096;

Code check_group(const Call& call, std::string_view name) {
  if (call.client->user().read.empty()) return Code::group_authorization_failed;
  return name.empty() || name.size() > group_name_bytes_max ? Code::invalid_group_id : Code::none;
}

using FoundGroup = Result<ConsumerGroup*, Code>;

Joiner joiner_of(const Call& call) {
  const std::string client{call.header.client_id.substr(0, 128)}, address = call.client->remote_address();
  std::random_device random;
  std::string id = client + '-';
  for (int i = 0; i < 3; ++i) id += std::to_string(random());
  return {id, client, '/' + address.substr(0, address.rfind(':')),
          [connection = call.client] { return connection->closed() || connection->hung_up(); }};
}

Code check_offset(const User& user, const OffsetCommitRequest::Part& part) {
  if (!user.may_read(part.topic)) return Code::topic_authorization_failed;
  if (!is_legal_topic(part.topic) || part.index < 0 || part.index >= partitions_max)
    return Code::unknown_topic_or_partition;
  return part.metadata.size() > offset_metadata_bytes_max ? Code::offset_metadata_too_large : Code::none;
}

}  // namespace

Async<std::string> GroupApi::find_coordinator(const Call& call, const FindCoordinatorRequest& request,
                                              Brokers brokers, ReplicaWatch& nodes) {
  co_await nodes.refresh();
  std::vector<FoundCoordinator> found;
  for (const std::string_view key : request.keys) {
    Broker broker = brokers.coordinator(key);
    broker.id = nodes.shown_id(broker.id);
    Refusal refusal{check_group(call, key)};
    if (!request.for_group)
      refusal = {Code::transactional_id_authorization_failed, "transactions are not offered"};
    else if (refusal.code == Code::none && broker.host.empty())
      refusal = {Code::coordinator_not_available, "the group's coordinator has no listener of this kind"};
    found.push_back({key, refusal, refusal.code == Code::none ? broker : Broker{}});
  }
  co_return find_coordinator_response(call.header, found);
}

void GroupApi::with_group(const Call& call, std::string_view name, Coordinator::Use use) {
  if (const Code code = check_group(call, name); code != Code::none) return use(code);
  coordinator_.with_group(name, std::move(use));
}

// In this class, `call` keeps the request alive for the callbacks.
void GroupApi::join(const CallPtr& call, const JoinGroupRequest& request) {
  with_group(*call, request.sender.group, [this, call, &request](const FoundGroup& group) {
    if (!group || !coordinator_.reserve(call->frame.size()))
      return call->answer(
          join_group_response(call->header, {group ? Code::coordinator_not_available : group.error()}, {}));
    (*group)->join(
        request, joiner_of(*call), coordinator_.now(), [this, call, &request](const Joined& joined) {
          coordinator_.answer_later(call, join_group_response(call->header, joined, request.protocol_type),
                                    join_group_response(call->header, {Code::not_coordinator}, {}));
        });
  });
}

void GroupApi::sync(const CallPtr& call, const SyncGroupRequest& request) {
  with_group(*call, request.sender.group, [this, call, &request](const FoundGroup& group) {
    if (!group || !coordinator_.reserve(call->frame.size()))
      return call->answer(
          sync_group_response(call->header, {group ? Code::coordinator_not_available : group.error()}));
    (*group)->sync(request, coordinator_.now(),
                   [this, call, own = *group](Code code, std::string_view assignment) {
                     const Synced synced{code, own->protocol_type(), own->protocol(), assignment};
                     coordinator_.answer_later(call, sync_group_response(call->header, synced),
                                               sync_group_response(call->header, {Code::not_coordinator}));
                   });
  });
}

void GroupApi::heartbeat(const CallPtr& call, const HeartbeatRequest& request) {
  with_group(*call, request.sender.group, [this, call, &request](const FoundGroup& group) {
    const Code code = group ? (*group)->heartbeat(request.sender, coordinator_.now()) : group.error();
    call->answer(heartbeat_response(call->header, code));
  });
}

void GroupApi::leave(const CallPtr& call, const LeaveGroupRequest& request) {
  with_group(*call, request.group, [this, call, &request](const FoundGroup& group) {
    if (!group) return call->answer(leave_group_response(call->header, group.error(), {}));
    std::vector<std::pair<Sender, Code>> left;
    left.reserve(request.members.size());
    for (const Sender& member : request.members)
      left.emplace_back(member, (*group)->leave(member, coordinator_.now()));
    coordinator_.answer_later(call, leave_group_response(call->header, Code::none, left),
                              leave_group_response(call->header, Code::not_coordinator, {}));
  });
}

Async<Code> GroupApi::work_on(const Call& call, std::string_view name,
                              std::function<void(ConsumerGroup&, const GroupStore::Done&)> work) {
  co_return co_await context_.loop.call<Code>([&](const auto& done) {
    with_group(call, name, [&work, done](const FoundGroup& group) {
      if (group)
        work(**group, [done](Code code, std::int32_t) { done(code); });
      else
        done(group.error());
    });
  });
}

// A commit may pass this check while its topic is being deleted. The next creation erases that offset.
Async<std::vector<Code>> GroupApi::check_offsets(const Call& call, const OffsetCommitRequest& request) {
  std::vector<Code> codes;
  std::string topic;
  Result<TopicLayout> layout{Errc::no_such};
  for (const OffsetCommitRequest::Part& part : request.parts) {
    if (codes.emplace_back(check_offset(call.client->user(), part)) != Code::none ||
        part.topic == offsets_topic)
      continue;
    if (topic != part.topic) {
      topic = part.topic;
      layout = co_await ids_.find(topic);
    }
    if (!layout)
      codes.back() = topic_refusal(layout.error(), Code::coordinator_not_available).code;
    else if (part.index >= layout->partitions)
      codes.back() = Code::unknown_topic_or_partition;
  }
  co_return codes;
}

Async<std::string> GroupApi::commit(const Call& call, const OffsetCommitRequest& request) {
  if (request.retention_ms >= 0 && !std::exchange(warned_of_retention_, true))
    context_.log("warn", "kafka.difference",
                 "the retention time of OffsetCommit has no effect: offsets never expire");
  std::vector<Code> codes = co_await check_offsets(call, request);
  std::vector<CommittedOffset> offsets;
  for (std::size_t i = 0; i < codes.size(); ++i)
    if (const auto& part = request.parts[i]; codes[i] == Code::none)
      offsets.push_back({std::string{part.topic}, part.index, part.offset, std::string{part.metadata}});
  const auto write = [&](ConsumerGroup& group, const GroupStore::Done& done) {
    const Code code = group.may_commit(request.sender, coordinator_.now());
    if (code != Code::none || offsets.empty()) return done(code, -1);
    store_.commit(request.sender.group, request.sender.generation, offsets, done);
  };
  const Code written = co_await work_on(call, request.sender.group, write);
  std::ranges::replace(codes, Code::none, written);
  co_return offset_commit_response(call.header, request, codes);
}

Async<GroupOffsets> GroupApi::offsets_of(const Call& call, const OffsetFetchRequest::Group& group,
                                         Code code) {
  std::map<std::string, std::set<std::int32_t>> asked;
  for (const PartitionName& part : group.parts)
    if (is_legal_topic(part.topic)) asked[std::string{part.topic}].insert(part.index);
  if (group.all && code == Code::none)
    for (const CommittedOffset& offset : store_.all(group.name)) asked[offset.topic].insert(offset.index);
  GroupOffsets found{group.name, code};
  for (const auto& topic : asked) {
    const bool allowed = call.client->user().may_read(topic.first);
    if (allowed && found.code == Code::none && !ids_.id_of(topic.first).empty()) {
      const auto layout = co_await ids_.find(topic.first);  // It erases the offsets of a removed predecessor.
      if (!layout && layout.error().code == Errc::no_quorum) found.code = Code::not_coordinator;
    }
    for (const std::int32_t index : topic.second) {
      CommittedOffset offset{.topic = topic.first,
                             .index = index,
                             .code = allowed ? found.code : Code::topic_authorization_failed};
      if (offset.code == Code::none) offset = store_.find(group.name, {topic.first, index});
      if (!group.all || offset.offset != -1) found.offsets.push_back(std::move(offset));
    }
  }
  co_return found;
}

// Any node answers, because the read is linearizable. Old clients retry NOT_COORDINATOR here, and no other
// error.
Async<std::string> GroupApi::fetch_offsets(const Call& call, const OffsetFetchRequest& request) {
  const auto refreshed = co_await table_.await_refresh();
  std::vector<GroupOffsets> groups;
  std::set<std::string_view> answered;
  for (const OffsetFetchRequest::Group& group : request.groups) {
    if (!answered.insert(group.name).second) continue;
    Code code = check_group(call, group.name);
    if (code == Code::none && !refreshed) code = Code::not_coordinator;
    GroupOffsets found = co_await offsets_of(call, group, code);
    groups.push_back(std::move(found));
  }
  co_return offset_fetch_response(call.header, groups);
}

// Clients ask every broker, so each lists only its own groups.
Async<std::string> GroupApi::list(const Call& call, const NamesRequest& states) {
  const auto refreshed = co_await table_.await_refresh();
  if (!refreshed) co_return list_groups_response(call.header, Code::coordinator_not_available, {});
  std::vector<GroupDescription> groups;
  for (const std::string& name : store_.names()) {
    if (check_group(call, name) != Code::none || !coordinator_.coordinates(name)) continue;
    ConsumerGroup stored;
    const ConsumerGroup* loaded = coordinator_.find(name);
    if (!loaded) stored.restore(store_.members(name), store_.generation(name), {});
    GroupDescription group = (loaded ? *loaded : stored).describe(name);
    if (states.names.empty() || std::ranges::count(states.names, group.state) > 0)
      groups.push_back(std::move(group));
  }
  co_return list_groups_response(call.header, Code::none, groups);
}

Async<std::string> GroupApi::describe(const Call& call, const NamesRequest& request) {
  constexpr std::int32_t rights = operation::read | operation::describe | operation::remove;
  std::vector<GroupDescription> groups;
  for (const std::string_view name : request.names) {
    GroupDescription described{std::string{name}};
    const auto look = [&](const ConsumerGroup& group, const GroupStore::Done& done) {
      described.state = "Dead";
      if (!group.unused() || store_.exists(name)) described = group.describe(name);
      done(Code::none, -1);
    };
    const Code code = co_await work_on(call, name, look);
    groups.emplace_back(std::move(described)).code = code;
  }
  co_return describe_groups_response(call.header, groups, request.with_rights ? rights : operations_omitted);
}

Async<std::string> GroupApi::remove(const Call& call, const NamesRequest& request) {
  const auto is_forbidden = [&](const CommittedOffset& offset) {
    return !call.client->user().may_read(offset.topic);
  };
  std::vector<GroupDescription> groups;
  for (const std::string_view name : request.names) {
    const auto erase = [&](const ConsumerGroup& group, const GroupStore::Done& done) {
      if (!group.unused()) return done(Code::non_empty_group, -1);
      if (!store_.exists(name)) return done(Code::group_id_not_found, -1);
      if (std::ranges::any_of(store_.all(name), is_forbidden))
        return done(Code::group_authorization_failed, -1);
      store_.forget(name, done);
    };
    const Code code = co_await work_on(call, name, erase);
    groups.push_back({std::string{name}, code == Code::illegal_generation ? Code::non_empty_group : code});
  }
  co_return delete_groups_response(call.header, groups);
}

}  // namespace boato::gateway::kafka
