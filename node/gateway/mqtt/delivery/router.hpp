// SPDX-License-Identifier: Apache-2.0
// Hands each message to the matching subscriptions of this gateway's clients.
#pragma once

#include "node/gateway/common/service.hpp"
#include "node/gateway/mqtt/delivery/filter_tree.hpp"
#include "node/gateway/mqtt/events/feed.hpp"
#include "node/gateway/mqtt/kept/kept_log.hpp"
#include "node/gateway/mqtt/live/fences.hpp"
#include "node/gateway/mqtt/state/record.hpp"

namespace boato::gateway::mqtt {

class Subscriber;

// One subscription of a connected client.
struct Route {
  Filter filter;
  Subscriber* subscriber = nullptr;
  std::shared_ptr<FilterTree> tree{};    // null if it is shared
  std::shared_ptr<void> interest{};      // of LiveFeed::want()
  std::shared_ptr<const Fence> fence{};  // null: it takes nothing from mqtt/live yet
};

class Router {
 public:
  using Selected = Result<std::shared_ptr<FilterTree>>;

  Router(Context& context, KeptLog& kept) : context_{context}, kept_{kept} {}

  // For the subscriptions without a predicate.
  [[nodiscard]] const std::shared_ptr<FilterTree>& tree() const { return tree_; }
  // Gives a tree that gets the events which satisfy the predicate. Errors: bad_predicate, too_large.
  void select(const std::string& where, std::function<void(const Selected&)> done);

  // The message is not in mqtt/kept. It waits for the events of that log that came before it.
  void route(const MessagePtr& message);
  // An item of mqtt/live or of a native topic. It counts a gap as dropped messages.
  void on_item(const Item& item) { on_item(*tree_, item); }
  // The message is null if the event has no valid name.
  void on_kept(std::uint64_t number, const MessagePtr& message) { route(*tree_, message, number); }

 private:
  struct Selection {
    FilterTree tree;
    std::vector<std::unique_ptr<Feed>> feeds;
  };
  void on_item(const FilterTree& tree, const Item& item);
  void route(const FilterTree& tree, const MessagePtr& message, std::uint64_t number);

  Context& context_;
  KeptLog& kept_;
  std::shared_ptr<FilterTree> tree_ = std::make_shared<FilterTree>();
  std::map<std::string, std::weak_ptr<FilterTree>> selections_;
  std::vector<const Route*> found_;
  std::size_t delayed_bytes_ = 0;  // of the messages that wait for mqtt/kept
};

}  // namespace boato::gateway::mqtt
