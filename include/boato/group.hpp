// SPDX-License-Identifier: Apache-2.0
// Groups: a named set of peers that is addressed as one. A sender need not be a member. See
// Peer::create_group, Peer::group and Peer::join_group.
#pragma once

#include <boato/event.hpp>
#include <boato/result.hpp>
#include <boato/topic.hpp>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct GroupOptions {
  Contract contract{};  // without a domain
  // Refuses members() and suppresses membership events. Peers still know each other: it is not a secret.
  bool hide_members = false;
};

// A member of a group, with the attributes that it has set.
struct NamedMember : Member {
  std::string name;  // Empty if the member did not answer in time.
};

// The topic that carries a group's messages: "boato/group/NAME".
[[nodiscard]] std::string group_topic(std::string_view name);

// A handle. Its copies share one membership, which ends with the last copy. It may outlive its Peer. Any
// method may be called from any thread.
class Group {
 public:
  // Like Topic::publish. Errors also: no_such (the group was destroyed).
  Result<Publication> send(Bytes payload, const PublishOptions& options = {});
  // Waits for the next message, gap or status. Membership changes are Status::member_joined and
  // Status::member_left. Errors: not_allowed (not a member), timeout, closed (the group was destroyed).
  Result<Item> receive(Duration within);
  // The members as this peer knows them, sorted. Errors: not_allowed (they are hidden), no_such.
  [[nodiscard]] Result<std::vector<PeerId>> members() const;
  // The same members with their names and attributes. A new member finds the earlier ones here. The call asks
  // the overlay for the names that this peer does not know, for at most twice `within`.
  [[nodiscard]] Result<std::vector<NamedMember>> describe_members(Duration within = std::chrono::seconds{
                                                                      1}) const;
  // Ends the membership, and discards the messages that were not received. send() still works. Errors:
  // not_allowed (not a member).
  Result<void> leave();

 private:
  friend class Peer;
  explicit Group(std::shared_ptr<struct GroupState> state) : state_{std::move(state)} {}
  std::shared_ptr<struct GroupState> state_;
};

}  // namespace boato
