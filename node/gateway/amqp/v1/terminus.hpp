// SPDX-License-Identifier: Apache-2.0
// Finds or creates what a link attaches to, and answers with the terminus that the gateway has set up.
#pragma once

#include "node/gateway/amqp/v1/address.hpp"
#include "node/gateway/amqp/v1/endpoint.hpp"
#include "node/gateway/amqp/v1/selection.hpp"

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

  // Of a target. Empty: it is the anonymous relay.
  [[nodiscard]] const std::optional<Address>& address() const { return address_; }
  // These two are of a source.
  [[nodiscard]] const StorePtr& store() const { return store_; }
  [[nodiscard]] const std::optional<Selector>& selector() const { return selector_; }

 private:
  template <class T>
  [[nodiscard]] Reply<T> then(void (Terminus::*step)(const T&));
  [[nodiscard]] Outcome<> read_selector();
  [[nodiscard]] Outcome<> check_rights() const;
  void find_queue();
  void create_own_queue();
  void on_own_queue(const StorePtr& store);
  void on_queue(const StorePtr& store);

  Caller& caller_;
  pn_link_t* const link_;
  const bool is_source_ = pn_link_is_sender(link_);
  Reply<> reply_;
  std::optional<Address> address_;
  std::optional<Selector> selector_;
  std::string own_queue_;
  StorePtr store_;
};

}  // namespace boato::gateway::amqp::v1
