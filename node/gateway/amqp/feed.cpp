// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/feed.hpp"

namespace boato::gateway::amqp {
namespace {

// For consumers without a prefetch limit.
constexpr std::uint32_t default_window = 2000;

std::uint32_t credit_of(const Consumer& consumer) {
  return consumer.prefetch == 0 ? default_window : consumer.prefetch;
}

}  // namespace

void Feed::add(const ConsumerPtr& consumer) {
  ++consumers_;
  without_ack_ += consumer->no_ack ? 1U : 0U;
  credit_ += credit_of(*consumer);
  largest_prefetch_ = std::max(largest_prefetch_, consumer->prefetch);
  line_up(consumer);
}

void Feed::remove(const ConsumerPtr& consumer) {
  --consumers_;
  without_ack_ -= consumer->no_ack ? 1U : 0U;
  credit_ -= credit_of(*consumer);
  consumer->cancelled = true;
  if (line_.size() > 2 * consumers_)
    std::erase_if(line_, [](const ConsumerPtr& waiting) { return waiting->cancelled; });
}

void Feed::line_up(const ConsumerPtr& consumer) {
  if (consumer->has_credit() && !std::exchange(consumer->in_line, true)) line_.push_back(consumer);
}

void Feed::adjust(std::uint32_t channel_prefetch) {
  auto window = static_cast<std::uint32_t>(
      std::min<std::uint64_t>(credit_, std::max(default_window, largest_prefetch_)));
  if (channel_prefetch > 0 && without_ack_ == 0) window = std::min(window, channel_prefetch);
  if (std::exchange(window_, window) == window) return;
  tap_.reset();
  tap_ =
      store_->tap({window, [this](DeliveryPtr delivery) { on_delivery(std::move(delivery)); }, on_deleted_});
  if (paused_) tap_->set_paused(true);
}

void Feed::set_paused(bool paused) {
  if (std::exchange(paused_, paused) != paused) tap_->set_paused(paused);
}

void Feed::on_delivery(DeliveryPtr delivery) {
  buffered_ += delivery->size();
  buffer_.push_back(std::move(delivery));
  on_ready_();
}

std::pair<DeliveryPtr, ConsumerPtr> Feed::next(bool may_await_ack) {
  while (!line_.empty() && line_.front()->cancelled) line_.pop_front();
  if (buffer_.empty() || line_.empty() || (!may_await_ack && !line_.front()->no_ack)) return {};
  std::pair turn{std::move(buffer_.front()), std::move(line_.front())};
  buffer_.pop_front();
  line_.pop_front();
  buffered_ -= turn.first->size();
  turn.second->in_line = false;
  if (!turn.second->no_ack) ++turn.second->unacked;
  line_up(turn.second);
  return turn;
}

// The buffer exceeds the window only after the tap was replaced, because a new tap has its full credit.
void Feed::throttle() {
  if (buffer_.empty() || buffer_.size() > window_ || buffered_ > buffered_max_) set_paused(!buffer_.empty());
}

void Feed::close(const Done& done) {
  tap_.reset();
  for (const DeliveryPtr& delivery : std::exchange(buffer_, {})) delivery->release(done);
}

}  // namespace boato::gateway::amqp
