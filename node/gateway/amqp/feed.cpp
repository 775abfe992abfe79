// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/feed.hpp"

namespace boato::gateway::amqp {
namespace {

// For consumers without a prefetch limit.
constexpr std::uint32_t default_window = 2000;
constexpr std::uint32_t standing_window_max = 64, first_batch = 16;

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
  unacked_ -= consumer->unacked;
  consumer->cancelled = true;
  if (line_.size() > 2 * consumers_)
    std::erase_if(line_, [](const ConsumerPtr& waiting) { return waiting->cancelled; });
}

void Feed::line_up(const ConsumerPtr& consumer) {
  if (consumer->has_credit() && !std::exchange(consumer->in_line, true)) line_.push_back(consumer);
}

void Feed::on_settled(const ConsumerPtr& consumer) {
  --consumer->unacked;
  --unacked_;
  line_up(consumer);
}

void Feed::refill(std::uint32_t channel_prefetch) {
  if (const bool pause = paused_ ? !buffer_.empty() : buffered_ > budget_.pause_at; pause != paused_)
    tap_->set_paused(paused_ = pause);
  if (paused_) return;
  auto window = static_cast<std::uint32_t>(
      std::min<std::uint64_t>(credit_, std::max(default_window, largest_prefetch_)));
  if (channel_prefetch > 0 && without_ack_ == 0) window = std::min(window, channel_prefetch);
  if (window > standing_window_max) return request_batch(window);
  // A new tap has its full credit, whatever the old one has delivered.
  if (window != standing_ && buffer_.size() < window) open_tap(window, 0);
}

void Feed::request_batch(std::uint32_t window) {
  const std::size_t open = buffer_.size() + unacked_;
  if (awaited_ > 0 || open >= window || buffered_ > budget_.buffered / 2) return;
  const std::size_t fitting =
      largest_message_ == 0 ? first_batch : (budget_.buffered - buffered_) / largest_message_;
  const auto count = static_cast<std::uint32_t>(std::clamp<std::size_t>(fitting, 1, window - open));
  largest_message_ = 0;
  open_tap(count, count);
}

void Feed::open_tap(std::uint32_t window, std::uint32_t count) {
  standing_ = count == 0 ? window : 0;
  awaited_ = count;
  tap_.reset();
  tap_ = store_->tap(
      {window, count, [this](DeliveryPtr delivery) { on_delivery(std::move(delivery)); }, on_deleted_});
}

void Feed::on_delivery(DeliveryPtr delivery) {
  if (awaited_ > 0) --awaited_;
  largest_message_ = std::max(largest_message_, delivery->size() + 1);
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
  if (!turn.second->no_ack) {
    ++turn.second->unacked;
    ++unacked_;
  }
  line_up(turn.second);
  return turn;
}

void Feed::close(const Done& done) {
  tap_.reset();
  for (const DeliveryPtr& delivery : std::exchange(buffer_, {})) delivery->release(done);
}

}  // namespace boato::gateway::amqp
