// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/consumer_group.hpp"

#include <set>

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t group_members_max = 4096, member_protocols_max = 32;
constexpr std::int32_t session_ms_min = 1000, session_ms_max = 30 * 60 * 1000;
constexpr std::int8_t members_format = 1;

// The metadata of a consumer begin with a version and its topics. The rest differs after a restart.
std::set<std::string_view> subscribed_topics(std::string_view metadata) {
  std::set<std::string_view> topics;
  Reader in{metadata};
  in.int16();
  in.array([&] { topics.insert(in.string()); });
  return topics;
}

}  // namespace

const std::string* ConsumerGroup::GroupMember::metadata(std::string_view protocol) const {
  for (const auto& [name, data] : protocols)
    if (name == protocol) return &data;
  return nullptr;
}

void ConsumerGroup::join(const JoinGroupRequest& request, const Joiner& joiner, Time now, OnJoined done) {
  const Sender& sender = request.sender;
  if (request.session_ms < session_ms_min || request.session_ms > session_ms_max)
    return done({Code::invalid_session_timeout});
  const bool is_promised = sender.instance.empty() && promised_.contains(sender.member);
  const bool known = !sender.member.empty() && !is_promised;
  if (const Code code = known ? identify(sender) : Code::none; code != Code::none) return done({code});
  if (!is_compatible(request)) return done({Code::inconsistent_group_protocol});
  if (const auto former = find_instance(sender.instance); !known && former != members_.end()) {
    if (state_ == State::stable && wants_the_same(former->second, request))
      return replace(former, request, joiner, now, done);
    remove(former, Code::fenced_instance_id);
  }
  if (!known && members_.size() >= group_members_max) return done({Code::group_max_size_reached});
  if (sender.member.empty() && request.asks_for_id) {
    promise(joiner.id, now + std::chrono::milliseconds{request.session_ms});
    return done({.code = Code::member_id_required, .member = joiner.id});
  }

  const std::string id = sender.member.empty() ? joiner.id : std::string{sender.member};
  promised_.erase(id);
  GroupMember& member = members_[id];
  if (member.on_joined) member.on_joined({Code::rebalance_in_progress});
  member.on_joined = std::move(done);
  if (!known || member.has_hung_up) member.has_hung_up = joiner.has_hung_up;
  update(member, request, joiner);
  protocol_type_ = request.protocol_type;
  rebalance(now);
}

// A client whose ID is forgotten gets UNKNOWN_MEMBER_ID, and asks for another one.
void ConsumerGroup::promise(const std::string& id, Time until) {
  if (promised_.size() >= group_members_max)
    promised_.erase(std::ranges::min_element(promised_, {}, [](const auto& entry) { return entry.second; }));
  promised_[id] = until;
}

void ConsumerGroup::list_members(Joined& joined) const {
  for (const auto& [id, member] : members_)
    if (const std::string* metadata = member.metadata(protocol_))
      joined.members.push_back({id, member.instance, *metadata});
}

bool ConsumerGroup::wants_the_same(const GroupMember& member, const JoinGroupRequest& request) const {
  const auto offered = std::ranges::find(request.protocols, protocol_, &NamedBlob::name);
  const std::string* before = member.metadata(protocol_);
  if (offered == request.protocols.end() || before == nullptr) return false;
  return protocol_type_ == "consumer" ? subscribed_topics(*before) == subscribed_topics(offered->data)
                                      : *before == offered->data;
}

// A restarted static member takes over its predecessor's assignment. A leader must compute no new one, but
// it needs the members' subscriptions to watch their topics. Before version 9, it cannot be told that. The
// answer then names the former leader.
void ConsumerGroup::replace(Members::iterator former, const JoinGroupRequest& request, const Joiner& joiner,
                            Time now, const OnJoined& done) {
  const std::string leader = leader_;
  if (former->first == leader) leader_ = joiner.id;
  auto member = members_.extract(former);
  member.key() = joiner.id;
  update(member.mapped(), request, joiner);
  member.mapped().heard = now;
  members_.insert(std::move(member));
  changed_ = true;
  Joined joined{Code::none, generation_, protocol_, leader, joiner.id};
  if (leader_ == joiner.id && request.may_skip_assignment) {
    joined.leader = leader_;
    joined.skip_assignment = true;
    list_members(joined);
  }
  done(joined);
}

void ConsumerGroup::update(GroupMember& member, const JoinGroupRequest& request, const Joiner& joiner) {
  member.instance = request.sender.instance;
  member.client = joiner.client;
  member.host = joiner.host;
  member.session = std::chrono::milliseconds{request.session_ms};
  member.rebalance = std::chrono::milliseconds{std::max(request.rebalance_ms, 0)};
  member.protocols.clear();
  for (const NamedBlob& protocol : request.protocols)
    member.protocols.emplace_back(protocol.name, protocol.data);
}

// All members must share a protocol.
bool ConsumerGroup::is_compatible(const JoinGroupRequest& request) const {
  if (request.protocol_type.empty() || request.protocols.size() > member_protocols_max) return false;
  return std::ranges::any_of(request.protocols, [&](const NamedBlob& protocol) {
    return std::ranges::all_of(members_, [&](const auto& entry) {
      return entry.first == request.sender.member ||
             (request.protocol_type == protocol_type_ && entry.second.metadata(protocol.name));
    });
  });
}

void ConsumerGroup::rebalance(Time now) {
  if (state_ == State::joining || state_ == State::storing) return;
  state_ = State::joining;
  phase_began_ = now;
  for (auto& [id, member] : members_) {
    if (!member.on_synced) continue;
    member.heard = now;
    std::exchange(member.on_synced, nullptr)(Code::rebalance_in_progress, {});
  }
}

bool ConsumerGroup::take_generation_request() {
  if (state_ != State::joining || members_.empty() ||
      !std::ranges::all_of(members_, [](const auto& entry) { return entry.second.on_joined != nullptr; }))
    return false;
  state_ = State::storing;
  return true;
}

// Each member votes for its first protocol that all members have.
std::string ConsumerGroup::choose_protocol() const {
  std::map<std::string_view, std::size_t> support, votes;
  for (const auto& [name, data] : members_.begin()->second.protocols)
    support[name] = static_cast<std::size_t>(
        std::ranges::count_if(members_, [wanted = std::string_view{name}](const auto& entry) {
          return entry.second.metadata(wanted) != nullptr;
        }));
  std::string_view best;
  std::size_t most = 0;
  for (const auto& [id, member] : members_) {
    for (const auto& [name, data] : member.protocols) {
      if (support[name] < members_.size()) continue;
      if (++votes[name] > most) {
        most = votes[name];
        best = name;
      }
      break;
    }
  }
  return std::string{best};
}

void ConsumerGroup::begin_generation(std::int32_t generation, Time now) {
  generation_ = generation;
  state_ = members_.empty() ? State::stable : State::syncing;
  phase_began_ = now;
  if (members_.empty()) return;
  if (!members_.contains(leader_)) leader_ = members_.begin()->first;
  protocol_ = choose_protocol();
  changed_ = true;
  for (auto& [id, member] : members_) {
    Joined joined{Code::none, generation_, protocol_, leader_, id};
    if (id == leader_) list_members(joined);
    member.has_hung_up = nullptr;
    member.heard = now;
    member.assignment.clear();
    std::exchange(member.on_joined, nullptr)(joined);
  }
}

void ConsumerGroup::sync(const SyncGroupRequest& request, Time now, OnSynced done) {
  if (const Code code = heartbeat(request.sender, now); code != Code::none) return done(code, {});
  if ((!request.protocol_type.empty() && request.protocol_type != protocol_type_) ||
      (!request.protocol.empty() && request.protocol != protocol_))
    return done(Code::inconsistent_group_protocol, {});
  GroupMember& sender = members_.find(request.sender.member)->second;
  if (state_ == State::stable) return done(Code::none, sender.assignment);
  if (sender.on_synced) sender.on_synced(Code::rebalance_in_progress, {});
  sender.on_synced = std::move(done);
  if (request.sender.member != leader_) return;
  for (const NamedBlob& assignment : request.assignments)
    if (const auto at = members_.find(assignment.name); at != members_.end())
      at->second.assignment = assignment.data;
  state_ = State::stable;
  changed_ = true;
  for (auto& [id, member] : members_) {
    if (!member.on_synced) continue;
    member.heard = now;
    std::exchange(member.on_synced, nullptr)(Code::none, member.assignment);
  }
}

ConsumerGroup::Members::iterator ConsumerGroup::find_instance(std::string_view instance) {
  if (instance.empty()) return members_.end();
  return std::ranges::find_if(members_, [&](const auto& entry) { return entry.second.instance == instance; });
}

Code ConsumerGroup::identify(const Sender& sender) {
  if (const auto holder = find_instance(sender.instance);
      holder != members_.end() && holder->first != sender.member)
    return Code::fenced_instance_id;
  return members_.contains(sender.member) ? Code::none : Code::unknown_member_id;
}

Code ConsumerGroup::check_generation(const Sender& sender, Time now) {
  if (const Code code = identify(sender); code != Code::none) return code;
  if (sender.generation != generation_) return Code::illegal_generation;
  members_.find(sender.member)->second.heard = now;
  return Code::none;
}

Code ConsumerGroup::heartbeat(const Sender& sender, Time now) {
  if (const Code code = check_generation(sender, now); code != Code::none) return code;
  return state_ == State::joining || state_ == State::storing ? Code::rebalance_in_progress : Code::none;
}

// A member commits before it joins again. A client without membership may commit only for an empty group.
Code ConsumerGroup::may_commit(const Sender& sender, Time now) {
  if (sender.generation < 0 && members_.empty()) return Code::none;
  if (const Code code = check_generation(sender, now); code != Code::none) return code;
  return state_ == State::storing || state_ == State::syncing ? Code::rebalance_in_progress : Code::none;
}

Code ConsumerGroup::leave(const Sender& sender, Time now) {
  if (promised_.erase(std::string{sender.member}) > 0) return Code::none;
  const bool by_instance = sender.member.empty();
  if (const Code code = by_instance ? Code::none : identify(sender); code != Code::none) return code;
  const auto member = by_instance ? find_instance(sender.instance) : members_.find(sender.member);
  if (member == members_.end()) return Code::unknown_member_id;
  remove(member, Code::unknown_member_id);
  rebalance(now);
  return Code::none;
}

ConsumerGroup::Members::iterator ConsumerGroup::remove(Members::iterator member, Code code) {
  if (member->second.on_joined) member->second.on_joined({code});
  if (member->second.on_synced) member->second.on_synced(code, {});
  changed_ = true;
  return members_.erase(member);
}

void ConsumerGroup::expire(Time now) {
  std::erase_if(promised_, [&](const auto& entry) { return now > entry.second; });
  const std::size_t before = members_.size();
  for (auto at = members_.begin(); at != members_.end();) {
    const GroupMember& member = at->second;
    // It would get partitions, and nobody would read them until its session ends.
    if (member.has_hung_up && member.has_hung_up()) {
      if (member.instance.empty()) promise(at->first, now + member.session);
      at = remove(at, Code::unknown_member_id);
      continue;
    }
    const bool awaited = state_ == State::joining || (state_ == State::syncing && at->first == leader_);
    const bool late =
        now > member.heard + member.session || (awaited && now > phase_began_ + member.rebalance);
    at = late && !member.on_joined && !member.on_synced ? remove(at, Code::unknown_member_id) : std::next(at);
  }
  if (members_.size() < before) rebalance(now);
}

void ConsumerGroup::dissolve(Code code) {
  while (!members_.empty()) remove(members_.begin(), code);
}

std::string ConsumerGroup::encode() const {
  Writer out;
  out.int8(members_format).int32(generation_).int8(state_ == State::stable ? 1 : 0);
  out.string(protocol_type_).string(protocol_).string(leader_).count(members_.size());
  for (const auto& [id, member] : members_) {
    out.string(id).string(member.instance).string(member.client).string(member.host).blob(member.assignment);
    out.int64(member.session.count()).int64(member.rebalance.count()).count(member.protocols.size());
    for (const auto& [name, data] : member.protocols) out.string(name).blob(data);
  }
  return out.take();
}

void ConsumerGroup::restore(std::string_view encoded, std::int32_t generation, Time now) {
  generation_ = generation;
  Reader in{encoded};
  if (in.int8() != members_format) return;
  const bool current = in.int32() == generation, stable = in.int8() != 0;
  protocol_type_ = in.string();
  protocol_ = in.string();
  leader_ = in.string();
  in.array([&] {
    GroupMember& member = members_[std::string{in.string()}];
    for (std::string* text : {&member.instance, &member.client, &member.host}) *text = in.string();
    member.assignment = in.blob();
    for (auto* timeout : {&member.session, &member.rebalance})
      *timeout = std::chrono::milliseconds{std::clamp<std::int64_t>(in.int64(), 0, INT32_MAX)};
    member.heard = now;
    in.array([&] {
      const std::string_view name = in.string();
      member.protocols.emplace_back(name, in.blob());
    });
  });
  if (!in.ok()) members_.clear();
  if (!current || !stable) rebalance(now);
}

GroupDescription ConsumerGroup::describe(std::string_view name) const {
  const bool stable = state_ == State::stable && !members_.empty();
  const char* unstable = state_ == State::syncing ? "CompletingRebalance" : "PreparingRebalance";
  const char* state = stable ? "Stable" : members_.empty() ? "Empty" : unstable;
  GroupDescription group{std::string{name}, Code::none, state, protocol_type_, stable ? protocol_ : ""};
  for (const auto& [id, member] : members_) {
    const std::string* metadata = stable ? member.metadata(protocol_) : nullptr;
    group.members.push_back({id, member.instance, member.client, member.host, metadata ? *metadata : "",
                             stable ? member.assignment : ""});
  }
  return group;
}

std::size_t ConsumerGroup::memory() const {
  std::size_t size = sizeof *this + protocol_type_.size();
  for (const auto& entry : promised_) size += sizeof entry + entry.first.size();
  for (const auto& [id, member] : members_) {
    size += sizeof member + id.size() + member.instance.size() + member.assignment.size();
    for (const auto& [name, data] : member.protocols) size += name.size() + data.size();
  }
  return size;
}

}  // namespace boato::gateway::kafka
