// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/feed.hpp"

namespace boato::gateway::amqp {
namespace {

// A consumer without acknowledgements has so many messages on their way.
constexpr std::uint32_t no_ack_window = 2000;
constexpr std::size_t standing_window_max = 64, first_batch = 16, batch_max = 4096, size_period = 256;

std::uint64_t credit_of(const Consumer& consumer) {
  if (consumer.no_ack) return no_ack_window;
  return consumer.prefetch == 0 ? 2 * std::uint64_t{Feed::unlimited} : consumer.prefetch;
}

}  // namespace

void Feed::add(const ConsumerPtr& consumer) {
  if (options_.single_consumer && consumers_ > 0) return standby_.push_back(consumer);
  ++consumers_;
  without_ack_ += consumer->no_ack ? 1U : 0U;
  credit_ += credit_of(*consumer);
  line_up(consumer);
}

void Feed::remove(const ConsumerPtr& consumer) {
  consumer->cancelled = true;
  if (std::erase(standby_, consumer) > 0) return;
  --consumers_;
  without_ack_ -= consumer->no_ack ? 1U : 0U;
  credit_ -= credit_of(*consumer) - consumer->unacked;
  if (line_.size() > 2 * consumers_)
    std::erase_if(line_, [](const ConsumerPtr& waiting) { return waiting->cancelled; });
  if (standby_.empty()) return;
  add(standby_.front());
  standby_.pop_front();
}

void Feed::line_up(const ConsumerPtr& consumer) {
  if (consumer->has_credit() && !std::exchange(consumer->in_line, true)) line_.push_back(consumer);
}

void Feed::on_settled(const ConsumerPtr& consumer) {
  --consumer->unacked;
  --unsettled_;
  if (!consumer->cancelled) ++credit_;
  line_up(consumer);
}

std::size_t Feed::wanted(std::size_t room) const {
  return std::min<std::uint64_t>(credit_, without_ack_ > 0 ? unlimited : room);
}

// The end moves only when half of the batch has come, or when far less fits now.
std::uint64_t Feed::batch_end() const {
  const std::size_t largest = std::max(largest_, largest_before_);
  const std::size_t free = options_.buffered - std::min(options_.buffered, buffered_);
  const std::size_t fitting =
      largest == 0 ? first_batch
                   : std::clamp<std::size_t>(free / largest, buffer_.empty() ? 1 : 0, batch_max);
  const std::uint64_t end = std::max(limits_.count.value_or(0), received_), awaited = end - received_;
  return 2 * awaited <= fitting || awaited > 2 * fitting ? received_ + fitting : end;
}

void Feed::refill(std::size_t room) {
  if (const bool pause = paused_ ? !buffer_.empty() : buffered_ > options_.pause_at; pause != paused_)
    tap_->set_paused(paused_ = pause);
  TapLimits limits{static_cast<std::uint32_t>(std::min(unsettled_ + wanted(room), unlimited))};
  if (limits.window > standing_window_max) limits.count = batch_end();
  if (!tap_)
    tap_ = open_({limits, [this](DeliveryPtr delivery) { on_delivery(std::move(delivery)); }, on_deleted_});
  else if (limits != limits_)
    tap_->set_limits(limits);
  limits_ = limits;
}

void Feed::on_delivery(DeliveryPtr delivery) {
  if (++received_ % size_period == 0) largest_before_ = std::exchange(largest_, 0);
  largest_ = std::max(largest_, delivery->size() + 1);
  buffered_ += delivery->size();
  buffer_.push_back(std::move(delivery));
  on_ready_();
}

std::pair<DeliveryPtr, ConsumerPtr> Feed::next(std::size_t room) {
  while (!line_.empty() && line_.front()->cancelled) line_.pop_front();
  if (buffer_.empty() || line_.empty() || (room == 0 && !line_.front()->no_ack)) return {};
  std::pair turn{std::move(buffer_.front()), std::move(line_.front())};
  buffer_.pop_front();
  line_.pop_front();
  buffered_ -= turn.first->size();
  turn.second->in_line = false;
  if (!turn.second->no_ack) {
    ++turn.second->unacked;
    ++unsettled_;
    --credit_;
  }
  line_up(turn.second);
  return turn;
}

void Feed::give_back_surplus(std::size_t room, const Done& done) {
  for (refill(room); has_surplus(room); buffer_.pop_back()) {
    buffered_ -= buffer_.back()->size();
    buffer_.back()->release(done);
  }
}

void Feed::close(const Done& done) {
  tap_.reset();
  for (const DeliveryPtr& delivery : std::exchange(buffer_, {})) delivery->release(done);
}

}  // namespace boato::gateway::amqp
