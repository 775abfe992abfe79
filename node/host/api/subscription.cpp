// SPDX-License-Identifier: Apache-2.0
#include <boato/subscription.hpp>

#include "node/host/delivery/subscription_state.hpp"
#include "node/host/topics/peer_common.hpp"

namespace boato {

Subscription SubscriptionAccess::make(std::shared_ptr<ItemSource> source) {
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
  std::swap(state_, other.state_);
  return *this;
}

Subscription::~Subscription() { cancel(); }

Result<std::vector<Item>> Subscription::poll(Duration within, std::size_t items_max) {
  if (!state_) return Error{Errc::closed, "this subscription was moved from, or never initialised"};
  return state_->poll(within, items_max);
}

int Subscription::poll_fd() const { return state_ ? state_->poll_fd() : -1; }

Result<void> Subscription::commit(Duration within) {
  if (!state_) return Error{Errc::closed, "this subscription was moved from, or never initialised"};
  return state_->commit(std::nullopt, within);
}

Result<void> Subscription::commit(const EventId& upto, Duration within) {
  if (!state_) return Error{Errc::closed, "this subscription was moved from, or never initialised"};
  return state_->commit(upto, within);
}

Result<void> Subscription::commit(std::string_view topic, const EventId& upto, Duration within) {
  return state_ ? state_->commit_in(topic, upto, within) : commit(upto, within);
}

Result<void> Subscription::seek(Start to, Duration within) {
  if (!state_) return Error{Errc::closed, "this subscription was moved from, or never initialised"};
  return state_->seek(to, within);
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
