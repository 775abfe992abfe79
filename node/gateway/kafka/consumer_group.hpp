// SPDX-License-Identifier: Apache-2.0
// The members of one consumer group and its rebalances. It does no I/O.
#pragma once

#include "node/gateway/kafka/responses.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <utility>

namespace boato::gateway::kafka {

// Who joins. A new member gets the ID.
struct Joiner {
  std::string id, client, host;
  std::function<bool()> has_hung_up;
};

// Its callbacks must not call the group.
class ConsumerGroup {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using OnJoined = std::function<void(const Joined&)>;
  using OnSynced = std::function<void(Code, std::string_view assignment)>;

  // Continues from what encode() has returned at another coordinator. The sessions begin anew. If the group
  // has had another generation since, it rebalances.
  void restore(std::string_view encoded, std::int32_t generation, Time now);
  [[nodiscard]] std::string encode() const;
  // True once after each change that the next coordinator must know.
  [[nodiscard]] bool take_change() { return std::exchange(changed_, false); }

  void join(const JoinGroupRequest& request, const Joiner& joiner, Time now, OnJoined done);
  void sync(const SyncGroupRequest& request, Time now, OnSynced done);
  [[nodiscard]] Code heartbeat(const Sender& sender, Time now);
  [[nodiscard]] Code leave(const Sender& sender, Time now);
  [[nodiscard]] Code may_commit(const Sender& sender, Time now);
  // Removes the members whose session or rebalance timeout has passed, and new ones that have hung up.
  void expire(Time now);
  // Removes all members, and answers those that wait.
  void dissolve(Code code);

  // True once in a rebalance, when all members have joined. The owner then stores a new generation, and calls
  // begin_generation(). If that has failed, it dissolves the group first.
  [[nodiscard]] bool take_generation_request();
  void begin_generation(std::int32_t generation, Time now);

  [[nodiscard]] GroupDescription describe(std::string_view name) const;
  [[nodiscard]] std::size_t size() const { return members_.size(); }
  [[nodiscard]] const std::string& protocol() const { return protocol_; }
  [[nodiscard]] std::int32_t generation() const { return generation_; }
  [[nodiscard]] const std::string& protocol_type() const { return protocol_type_; }
  [[nodiscard]] bool unused() const { return members_.empty() && state_ != State::storing; }
  [[nodiscard]] bool expects_members() const { return !promised_.empty(); }
  [[nodiscard]] std::size_t memory() const;

 private:
  enum class State : std::uint8_t { stable, joining, storing, syncing };
  struct GroupMember {
    std::string instance, assignment, client, host;
    std::vector<std::pair<std::string, std::string>> protocols;  // names and metadata, by preference
    std::chrono::milliseconds session{}, rebalance{};
    Time heard;
    OnJoined on_joined;
    OnSynced on_synced;
    std::function<bool()> has_hung_up;  // null from its first generation on

    [[nodiscard]] const std::string* metadata(std::string_view protocol) const;
  };
  using Members = std::map<std::string, GroupMember, std::less<>>;

  [[nodiscard]] Members::iterator find_instance(std::string_view instance);
  [[nodiscard]] Code identify(const Sender& sender);
  [[nodiscard]] Code check_generation(const Sender& sender, Time now);
  [[nodiscard]] bool is_compatible(const JoinGroupRequest& request) const;
  [[nodiscard]] bool wants_the_same(const GroupMember& member, const JoinGroupRequest& request) const;
  void replace(Members::iterator former, const JoinGroupRequest& request, const Joiner& joiner, Time now,
               const OnJoined& done);
  void promise(const std::string& id, Time until);
  void list_members(Joined& joined) const;
  static void update(GroupMember& member, const JoinGroupRequest& request, const Joiner& joiner);
  [[nodiscard]] std::string choose_protocol() const;
  Members::iterator remove(Members::iterator member, Code code);
  void rebalance(Time now);

  State state_ = State::stable;
  std::int32_t generation_ = 0;
  bool changed_ = false;
  std::string protocol_type_, protocol_, leader_;
  Members members_;
  std::map<std::string, Time, std::less<>> promised_;  // IDs with which a client may join until then
  Time phase_began_;
};

}  // namespace boato::gateway::kafka
