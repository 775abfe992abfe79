// SPDX-License-Identifier: Apache-2.0
#include <boato/subscription.hpp>

#include "node/engine/delivery/subscription_state.hpp"
#include "node/engine/topics/peer_common.hpp"

namespace boato {

Subscription SubscriptionAccess::make(PeerCommon& peer, std::shared_ptr<ItemSource> source) {
  source->peer = peer.shared_from_this();
  Subscription subscription;
  subscription.state_ = std::move(source);
  return subscription;
}

ItemSource* SubscriptionAccess::source(const Subscription& subscription) { return subscription.state_.get(); }

SubscriptionState& SubscriptionAccess::state(const Subscription& subscription) {
  return dynamic_cast<SubscriptionState&>(*subscription.state_);
}

Subscription::Subscription(Subscription&&) noexcept = default;

Subscription& Subscription::operator=(Subscription&& other) noexcept {
  Subscription replaced{std::move(other)};
  std::swap(state_, replaced.state_);
  return *this;
}

Subscription::~Subscription() { cancel(); }

int Subscription::poll_fd() const {
  const auto flag = state_ ? state_->flag() : nullptr;
  return flag ? flag->descriptor() : -1;
}

void Subscription::pause() {
  if (state_) state_->pause();
}

void Subscription::resume() {
  if (state_) state_->resume();
}

void Subscription::cancel() {
  if (state_) state_->cancel();
}

}  // namespace boato
