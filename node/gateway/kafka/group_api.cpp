// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/group_api.hpp"

#include "node/gateway/kafka/catalog.hpp"

#include <random>
#include <set>

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t group_name_bytes_max = 1024, offset_metadata_bytes_max = 4096;

ConsumerGroup::Time group_time() { return std::chrono::steady_clock::now(); }

Code check_group(const Call& call, std::string_view name) {
  if (call.client->user().read.empty()) return Code::group_authorization_failed;
  return name.empty() || name.size() > group_name_bytes_max ? Code::invalid_group_id : Code::none;
}

std::string new_member_id(std::string_view client_id) {
  std::random_device random;
  std::string id = std::string{client_id.substr(0, 128)} + '-';
  for (int i = 0; i < 3; ++i) id += std::to_string(random());
  return id;
}

std::string join_response(const Call& call, const Joined& joined) {
  Writer out;
  out.throttle(call.since(2)).code(joined.code).int32(joined.generation);
  out.string(joined.protocol).string(joined.leader).string(joined.member).count(joined.members.size());
  for (const Joined::Entry& entry : joined.members) {
    out.string(entry.member);
    if (call.since(5)) out.string_or_null(entry.instance);
    out.blob(entry.metadata);
  }
  return out.take();
}

Code check_offset(const User& user, const OffsetCommitRequest::Part& part) {
  if (!user.may_read(part.topic)) return Code::topic_authorization_failed;
  if (!is_legal_topic(part.topic) || part.index < 0 || part.index >= partitions_max)
    return Code::unknown_topic_or_partition;
  return part.metadata.size() > offset_metadata_bytes_max ? Code::offset_metadata_too_large : Code::none;
}

std::string offsets_response(const Call& call, const OffsetFetchRequest& request, const GroupStore& store,
                             Code code) {
  const User& user = call.client->user();
  std::vector<CommittedOffset> offsets;
  if (request.all && code == Code::none) offsets = store.all(request.group);
  std::erase_if(offsets, [&](const CommittedOffset& offset) { return !user.may_read(offset.topic); });
  std::set<std::pair<std::string_view, std::int32_t>> asked;
  for (const PartitionName& part : request.parts) {
    if (!is_legal_topic(part.topic) || !asked.emplace(part.topic, part.index).second) continue;
    const bool shown = code == Code::none && user.may_read(part.topic);
    offsets.push_back(shown ? store.find(request.group, part)
                            : CommittedOffset{std::string{part.topic}, part.index});
  }
  Writer out;
  out.throttle(call.since(3)).by_topic(offsets, [&](std::size_t i) {
    out.int64(offsets[i].offset);
    if (call.since(5)) out.int32(-1);  // leader epoch
    out.string(offsets[i].metadata)
        .code(user.may_read(offsets[i].topic) ? code : Code::topic_authorization_failed);
  });
  if (call.since(2)) out.code(code);
  return out.take();
}

}  // namespace

GroupApi::GroupApi(Context& context, Table& table, GroupStore& store)
    : context_{context},
      table_{table},
      store_{store},
      memory_max_{context.settings.number("gateway.memory_max") / 4},
      ticks_{context.loop.every(std::chrono::milliseconds{250}, [this] { tick(); })} {}

void GroupApi::find_coordinator(const CallPtr& call, const FindCoordinatorRequest& request,
                                const Brokers& brokers) {
  Broker broker = brokers.coordinator(request.key);
  Refusal refusal{check_group(*call, request.key)};
  if (!request.for_group)
    refusal = {Code::transactional_id_authorization_failed, "transactions are not offered"};
  else if (refusal.code == Code::none && broker.host.empty())
    refusal = {Code::coordinator_not_available, "the group's coordinator has no listener of this kind"};
  if (refusal.code != Code::none) broker = {};
  Writer out;
  out.throttle(call->since(1)).code(refusal.code);
  if (call->since(1)) out.string_or_null(refusal.detail);
  call->answer(out.int32(broker.id).string(broker.host).int32(broker.port).take());
}

bool GroupApi::coordinates(std::string_view group) const {
  const Brokers brokers{table_.gateways(), context_.peer.id(), false, {}};
  return brokers.coordinator(group).id == brokers.own_id();
}

Result<ConsumerGroup*, Code> GroupApi::group_for(const Call& call, std::string_view name) {
  if (const Code code = check_group(call, name); code != Code::none) return code;
  if (!coordinates(name)) return Code::not_coordinator;
  return &groups_[std::string{name}];
}

void GroupApi::join(const CallPtr& call, const JoinGroupRequest& request) {
  const auto answer = [call](const Joined& joined) { call->answer(join_response(*call, joined)); };
  const auto group = group_for(*call, request.sender.group);
  if (!group) return answer({group.error()});
  if (memory_ + call->frame.size() > memory_max_) return answer({Code::coordinator_not_available});
  memory_ += call->frame.size();
  (*group)->join(request, new_member_id(call->header.client_id), group_time(), answer);
  advance(request.sender.group, **group);
}

// The group stays in the map while its generation is being stored.
void GroupApi::advance(std::string_view name, ConsumerGroup& group) {
  if (!group.take_generation_request()) return;
  store_.next_generation(name, [&group](Code code, std::int32_t generation) {
    if (code != Code::none) group.dissolve(code);
    group.begin_generation(generation, group_time());
  });
}

void GroupApi::sync(const CallPtr& call, const SyncGroupRequest& request) {
  const auto answer = [call](Code code, std::string_view assignment) {
    call->answer(Writer{}.throttle(call->since(1)).code(code).blob(assignment).take());
  };
  const auto group = group_for(*call, request.sender.group);
  if (!group) return answer(group.error(), {});
  if (memory_ + call->frame.size() > memory_max_) return answer(Code::coordinator_not_available, {});
  memory_ += call->frame.size();
  (*group)->sync(request, group_time(), answer);
}

void GroupApi::heartbeat(const CallPtr& call, const HeartbeatRequest& request) {
  const auto group = group_for(*call, request.sender.group);
  const Code code = group ? (*group)->heartbeat(request.sender, group_time()) : group.error();
  call->answer(Writer{}.throttle(call->since(1)).code(code).take());
}

void GroupApi::leave(const CallPtr& call, const LeaveGroupRequest& request) {
  const auto group = group_for(*call, request.group);
  Writer out;
  out.throttle(call->since(1));
  if (call->since(3)) out.code(group ? Code::none : group.error()).count(request.members.size());
  for (const Sender& member : request.members) {
    if (call->since(3)) out.string(member.member).string_or_null(member.instance);
    out.code(group ? (*group)->leave(member, group_time()) : group.error());
  }
  call->answer(out.take());
  if (group) advance(request.group, **group);
}

void GroupApi::commit(const CallPtr& call, const OffsetCommitRequest& request) {
  std::vector<Code> codes;
  std::vector<CommittedOffset> offsets;
  for (const OffsetCommitRequest::Part& part : request.parts)
    if (codes.emplace_back(check_offset(call->client->user(), part)) == Code::none)
      offsets.push_back({std::string{part.topic}, part.index, part.offset, std::string{part.metadata}});
  const auto answer = [call, &request, codes](Code code, std::int32_t /*generation*/) {
    Writer out;
    out.throttle(call->since(3)).by_topic(request.parts, [&](std::size_t i) {
      out.code(codes[i] == Code::none ? code : codes[i]);
    });
    call->answer(out.take());
  };
  const auto group = group_for(*call, request.sender.group);
  const Code code = group ? (*group)->may_commit(request.sender, group_time()) : group.error();
  if (code != Code::none || offsets.empty()) return answer(code, -1);
  store_.commit(request.sender.group, request.sender.generation, offsets, answer);
}

// Any node answers, because the read is linearizable. Old clients retry NOT_COORDINATOR here, and no other
// error.
void GroupApi::fetch_offsets(const CallPtr& call, const OffsetFetchRequest& request) {
  if (const Code code = check_group(*call, request.group); code != Code::none)
    return call->answer(offsets_response(*call, request, store_, code));
  table_.refresh([this, call, &request](const Result<void>& refreshed) {
    call->answer(offsets_response(*call, request, store_, refreshed ? Code::none : Code::not_coordinator));
  });
}

void GroupApi::tick() {
  memory_ = 0;
  if (groups_.empty()) return;
  const Brokers brokers{table_.gateways(), context_.peer.id(), false, {}};
  for (auto& [name, group] : groups_) {
    if (brokers.coordinator(name).id != brokers.own_id()) group.dissolve(Code::not_coordinator);
    group.expire(group_time());
    advance(name, group);
    memory_ += name.size() + group.memory();
  }
  std::erase_if(groups_, [](const auto& entry) { return entry.second.unused(); });
}

}  // namespace boato::gateway::kafka
