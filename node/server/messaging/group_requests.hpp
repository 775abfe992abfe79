// SPDX-License-Identifier: Apache-2.0
// The `group` requests of one client of the control socket. docs/control.md describes them.
#pragma once

#include "node/host/api/unread_events.hpp"
#include "node/server/base/send_answer.hpp"
#include "node/server/hub/hub.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace boato {

class GroupRequests {
 public:
  GroupRequests(Hub& hub, SendAnswer send, UnreadEvents& unread)
      : hub_{hub}, send_{std::move(send)}, unread_{unread} {}

  void on_request(std::int64_t id, const Json& request);
  // Ends the `join` with this id. False: there is none.
  bool cancel(std::int64_t id);
  // Passes messages on. Without room in the output, it only ends memberships.
  void turn(bool has_room);
  // Whether turn() must be called every few milliseconds.
  [[nodiscard]] bool polls() const { return !receives_.empty(); }
  void wake_fds(bool has_room, std::vector<int>& fds) const;

 private:
  struct Join {
    std::string name;
    std::shared_ptr<GroupMembership> membership;
    Subscription subscription;
  };
  struct Receive {
    std::int64_t id = 0;
    std::string name;
    std::chrono::steady_clock::time_point until;
  };

  // These return an error that is not sent yet.
  Result<void> create(std::int64_t id, const std::string& name, const Json& request);
  Result<void> join(std::int64_t id, const std::string& name);
  Result<void> leave(std::int64_t id, const std::string& name);
  Result<void> receive(std::int64_t id, const std::string& name, const Json& request);
  Result<void> list_members(std::int64_t id, const std::string& name);
  [[nodiscard]] Error not_joined(const std::string& name) const;
  // These return true when the request has had its last answer.
  bool pass_on(std::int64_t id, Join& join, bool has_room);
  bool try_receive(const Receive& receive);
  // `ready` gets the earlier members, and `member_joined` the new one's name and attributes.
  void add_members(const std::string& name, const Status& status, Json& item);

  Hub& hub_;
  SendAnswer send_;
  UnreadEvents& unread_;
  std::map<std::int64_t, Join> joins_;
  std::vector<Receive> receives_;
};

}  // namespace boato
