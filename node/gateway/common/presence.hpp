// SPDX-License-Identifier: Apache-2.0
// Knows the other live gateways of one protocol, and how far each has applied the table.
// They meet in the topic "boato/PROTOCOL/gateways", whose events are table versions. Loop thread only.
#pragma once

#include "node/gateway/common/service.hpp"

#include <list>
#include <optional>

namespace boato::gateway {

class Presence {
 public:
  // It waits for the peer. Errors: those of Peer::topic and Peer::subscribe.
  [[nodiscard]] static Result<std::unique_ptr<Presence>> join(Context& context, std::string_view protocol);

  // The gateways with their peers' attributes, this one included. It may be a second behind.
  [[nodiscard]] const std::vector<Member>& gateways() const { return gateways_; }
  // It is called when another gateway has announced a version.
  void on_announcement(Loop::Task task) { on_announcement_ = std::move(task); }
  void announce(std::uint64_t version);
  // `done` runs when all other gateways have announced the version, or after a second.
  void await(std::uint64_t version, Loop::Task done);

 private:
  struct Waiter {
    std::uint64_t version = 0;
    Loop::Task done;
    Loop::Handle timeout{};
  };

  explicit Presence(Context& context) : context_{context} {}
  void on_item(const Item& item);
  void read_members();
  void release_waiters();

  Context& context_;
  Topic topic_;
  Subscription subscription_;
  std::vector<Member> gateways_;
  std::map<PeerId, std::uint64_t> versions_;
  std::list<Waiter> waiters_;
  Loop::Task on_announcement_;
  Loop::Handle seconds_;
};

}  // namespace boato::gateway
