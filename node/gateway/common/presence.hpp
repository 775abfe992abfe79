// SPDX-License-Identifier: Apache-2.0
// Knows the other live gateways of one protocol, and how far each has applied the table.
// They meet in the topic "boato/PROTOCOL/gateways", whose events are table versions. Loop thread only.
#pragma once

#include "node/gateway/common/running_gateways.hpp"
#include "node/gateway/common/service.hpp"

#include <list>
#include <optional>

namespace boato::gateway {

class Presence {
 public:
  // It waits for the peer. Errors: those of Peer::topic and Peer::subscribe.
  [[nodiscard]] static Result<std::unique_ptr<Presence>> join(Context& context, std::string_view protocol);

  // The gateways with their peers' attributes, this one included. It may be a second behind.
  [[nodiscard]] const std::vector<Member>& gateways() const { return running_.listed(); }
  // It also counts a gateway that has written to the table, and is not in that list yet.
  [[nodiscard]] bool is_running(const PeerId& gateway) const { return running_.contains(gateway); }
  void on_write(const PeerId& writer) { running_.on_write(writer); }
  // This gateway has the lowest ID, so it does the work that one gateway does for all.
  [[nodiscard]] bool is_first() const;
  // It is called when another gateway has announced a version.
  void on_announcement(Loop::Task task) { on_announcement_ = std::move(task); }
  void announce(std::uint64_t version);
  // `done` runs when each other gateway has announced the version or has left. Errors: timeout.
  void await(std::uint64_t version, std::function<void(const Result<void>&)> done);
  // A waiter has waited for a second, so an announcement may be lost.
  [[nodiscard]] bool is_overdue() const { return !waiters_.empty() && waiters_.front().seconds > 1; }

  // A note is the last announcement again, with attributes. Gateways of older releases ignore those.
  void send_note(std::vector<Attribute> attributes);
  void on_note(std::function<void(const Event&)> handler) { on_note_ = std::move(handler); }

 private:
  struct Waiter {
    std::uint64_t version = 0;
    std::function<void(const Result<void>&)> done;
    int seconds = 0;
  };

  explicit Presence(Context& context) : context_{context} {}
  void on_item(const Item& item);
  void on_second();
  void read_members();
  void release_waiters();

  Context& context_;
  Topic topic_;
  Subscription subscription_;
  RunningGateways running_;
  std::map<PeerId, std::uint64_t> versions_;
  std::list<Waiter> waiters_;
  std::uint64_t announced_ = 0;
  Loop::Task on_announcement_;
  std::function<void(const Event&)> on_note_;
  Loop::Handle seconds_;
};

}  // namespace boato::gateway
