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

using FoundGroup = Result<ConsumerGroup*, Code>;

Joiner joiner_of(const Call& call) {
  const std::string client{call.header.client_id.substr(0, 128)}, address = call.client->remote_address();
  std::random_device random;
  std::string id = client + '-';
  for (int i = 0; i < 3; ++i) id += std::to_string(random());
  return {id, client, '/' + address.substr(0, address.rfind(':'))};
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

void GroupApi::with_group(const Call& call, std::string_view name, Coordinator::Use use) {
  if (const Code code = check_group(call, name); code != Code::none) return use(code);
  coordinator_.with_group(name, std::move(use));
}

// In this class, `call` keeps the request alive for the callbacks.
void GroupApi::join(const CallPtr& call, const JoinGroupRequest& request) {
  with_group(*call, request.sender.group, [this, call, &request](const FoundGroup& group) {
    if (!group || !coordinator_.reserve(call->frame.size()))
      return call->answer(join_response(*call, {group ? Code::coordinator_not_available : group.error()}));
    (*group)->join(request, joiner_of(*call), group_time(), [this, call](const Joined& joined) {
      coordinator_.answer_later(call, join_response(*call, joined));
    });
  });
}

void GroupApi::sync(const CallPtr& call, const SyncGroupRequest& request) {
  with_group(*call, request.sender.group, [this, call, &request](const FoundGroup& group) {
    const auto response = [call](Code code, std::string_view assignment) {
      return Writer{}.throttle(call->since(1)).code(code).blob(assignment).take();
    };
    if (!group || !coordinator_.reserve(call->frame.size()))
      return call->answer(response(group ? Code::coordinator_not_available : group.error(), {}));
    (*group)->sync(request, group_time(), [this, call, response](Code code, std::string_view assignment) {
      coordinator_.answer_later(call, response(code, assignment));
    });
  });
}

void GroupApi::heartbeat(const CallPtr& call, const HeartbeatRequest& request) {
  with_group(*call, request.sender.group, [call, &request](const FoundGroup& group) {
    const Code code = group ? (*group)->heartbeat(request.sender, group_time()) : group.error();
    call->answer(Writer{}.throttle(call->since(1)).code(code).take());
  });
}

void GroupApi::leave(const CallPtr& call, const LeaveGroupRequest& request) {
  with_group(*call, request.group, [this, call, &request](const FoundGroup& group) {
    Writer out;
    out.throttle(call->since(1));
    if (call->since(3)) out.code(group ? Code::none : group.error()).count(request.members.size());
    for (const Sender& member : request.members) {
      if (call->since(3)) out.string(member.member).string_or_null(member.instance);
      out.code(group ? (*group)->leave(member, group_time()) : group.error());
    }
    return group ? coordinator_.answer_later(call, out.take()) : call->answer(out.take());
  });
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
  with_group(*call, request.sender.group, [this, &request, offsets, answer](const FoundGroup& group) {
    const Code code = group ? (*group)->may_commit(request.sender, group_time()) : group.error();
    if (code != Code::none || offsets.empty()) return answer(code, -1);
    store_.commit(request.sender.group, request.sender.generation, offsets, answer);
  });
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

// Clients ask every broker, so each lists only its own groups.
Async<std::string> GroupApi::list(const Call& call) {
  const auto refreshed = co_await table_.await_refresh();
  std::vector<std::string> names = store_.names();
  std::erase_if(names, [&](const std::string& name) {
    return !refreshed || check_group(call, name) != Code::none || !coordinator_.coordinates(name);
  });
  Writer out;
  out.throttle(call.since(1))
      .code(refreshed ? Code::none : Code::coordinator_not_available)
      .count(names.size());
  for (const std::string& name : names) {
    ConsumerGroup stored;
    stored.restore(store_.members(name), 0, {});
    out.string(name).string(stored.protocol_type());
  }
  co_return out.take();
}

Async<Code> GroupApi::look_at(const Call& call, std::string_view name,
                              std::function<void(const ConsumerGroup&)> look) {
  co_return co_await loop_.call<Code>([&](const auto& done) {
    with_group(call, name, [&look, done](const FoundGroup& group) {
      if (group) look(**group);
      done(group ? Code::none : group.error());
    });
  });
}

Async<std::string> GroupApi::describe(const Call& call, const NamesRequest& request) {
  Writer out;
  out.throttle(call.since(1)).count(request.names.size());
  for (const std::string_view name : request.names) {
    Writer fields;
    const auto look = [&](const ConsumerGroup& group) {
      if (!group.unused() || store_.exists(name)) group.describe(call.since(4), fields);
    };
    const Code code = co_await look_at(call, name, look);
    const std::string described = fields.take();
    out.code(code).string(name).raw(described);
    if (described.empty()) out.string(code == Code::none ? "Dead" : "").string({}).string({}).count(0);
    if (call.since(3)) out.int32(operations_omitted);
  }
  co_return out.take();
}

Async<std::string> GroupApi::remove(const Call& call, const NamesRequest& request) {
  Writer out;
  out.throttle(true).count(request.names.size());
  for (const std::string_view name : request.names) {
    bool is_empty = false;
    const auto look = [&](const ConsumerGroup& group) { is_empty = group.unused(); };
    Code code = co_await look_at(call, name, look);
    const auto is_forbidden = [&](const CommittedOffset& offset) {
      return !call.client->user().may_read(offset.topic);
    };
    if (code == Code::none && !is_empty) code = Code::non_empty_group;
    if (code == Code::none && !store_.exists(name)) code = Code::group_id_not_found;
    if (code == Code::none && std::ranges::any_of(store_.all(name), is_forbidden))
      code = Code::group_authorization_failed;
    if (code == Code::none) {
      const auto erased = co_await store_.forget_group(std::string{name});
      if (!erased) code = Code::coordinator_not_available;
      coordinator_.forget(std::string{name});
    }
    out.string(name).code(code);
  }
  co_return out.take();
}

}  // namespace boato::gateway::kafka
