// SPDX-License-Identifier: Apache-2.0
// Finds or creates what a link attaches to, and answers with the terminus that the gateway has set up.
#pragma once

#include "node/gateway/amqp/v1/address.hpp"
#include "node/gateway/amqp/v1/endpoint.hpp"
#include "node/gateway/amqp/v1/source_options.hpp"
#include "node/gateway/amqp/v1/subscriptions.hpp"

namespace boato::gateway::amqp::v1 {

// The gateway's terminus of one link. A queue that it has created for the link is deleted with it.
class Terminus : public std::enable_shared_from_this<Terminus> {
 public:
  Terminus(Caller& caller, pn_link_t* link) : caller_{caller}, link_{link} {}
  ~Terminus();
  Terminus(const Terminus&) = delete;
  Terminus& operator=(const Terminus&) = delete;

  // The reply runs unless this object is destroyed first. The census then counts the consumer of a source.
  void resolve(Reply<> reply);
  [[nodiscard]] Outcome<> check_rights() const;
  // The queue of a durable subscription, which ends when the client closes the link. Otherwise it is empty.
  [[nodiscard]] std::string durable_queue() const {
    return subscription_ && subscription_->is_durable ? subscription_->queue : "";
  }

  // Of a target. Empty: it is the anonymous relay.
  [[nodiscard]] const std::optional<Address>& address() const { return address_; }
  // These two are of a source.
  [[nodiscard]] const StorePtr& store() const { return store_; }
  [[nodiscard]] const SourceOptions& options() const { return options_; }

 private:
  template <class T>
  [[nodiscard]] Reply<T> then(void (Terminus::*step)(const T&));
  [[nodiscard]] Reply<> then(void (Terminus::*step)());
  [[nodiscard]] pn_terminus_t* own() const {
    return is_source_ ? pn_link_source(link_) : pn_link_target(link_);
  }
  [[nodiscard]] Binding binding_to(const std::string& queue) const;
  void resolve_target();
  void resolve_source();
  void find_queue();
  void create_own_queue();
  void on_own_queue(const StorePtr& store);
  void find_subscription();
  [[nodiscard]] Outcome<> resume(const Binding& binding);
  void create_subscription();
  void bind(const StorePtr& store);
  void count_consumer();
  void on_queue(const StorePtr& store);

  Caller& caller_;
  pn_link_t* const link_;
  const bool is_source_ = pn_link_is_sender(link_);
  Reply<> reply_;
  std::optional<Address> address_;
  SourceOptions options_;
  std::optional<NamedSubscription> subscription_;
  std::string own_queue_;
  StorePtr store_;
};

}  // namespace boato::gateway::amqp::v1
