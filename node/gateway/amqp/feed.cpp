// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/feed.hpp"

namespace boato::gateway::amqp {
namespace {

// A consumer without acknowledgements has so many messages on their way.
constexpr std::uint32_t no_ack_window = 2000;
constexpr std::size_t first_batch = 16, batch_max = 4096, size_period = 256;

std::int64_t credit_of(const Consumer& consumer) {
  if (consumer.no_ack) return no_ack_window;
  return consumer.prefetch == 0 ? 2 * std::int64_t{Feed::unlimited} : consumer.prefetch;
}

}  // namespace

void Feed::add(const ConsumerPtr& consumer) {
  if (options_.single_consumer && !empty()) return standby_.push_back(consumer);
  ++tiers_[consumer->priority].consumers;
  without_ack_ += consumer->no_ack ? 1U : 0U;
  add_credit(*consumer, credit_of(*consumer));
  line_up(consumer);
}

void Feed::remove(const ConsumerPtr& consumer) {
  consumer->cancelled = true;
  if (std::erase(standby_, consumer) > 0) return;
  without_ack_ -= consumer->no_ack ? 1U : 0U;
  add_credit(*consumer, consumer->unacked - credit_of(*consumer));
  Tier& tier = tiers_.at(consumer->priority);
  if (tier.line.size() > 2 * --tier.consumers)
    std::erase_if(tier.line, [](const ConsumerPtr& waiting) { return waiting->cancelled; });
  if (tier.consumers == 0) tiers_.erase(consumer->priority);
  if (standby_.empty()) return;
  add(standby_.front());
  standby_.pop_front();
}

void Feed::add_credit(const Consumer& consumer, std::int64_t change) {
  credit_ += change;
  Tier& tier = tiers_.at(consumer.priority);
  if (tier.credit == 0) with_credit_.insert(consumer.priority);
  tier.credit += change;
  if (tier.credit == 0) with_credit_.erase(consumer.priority);
}

void Feed::line_up(const ConsumerPtr& consumer) {
  if (consumer->has_credit() && !std::exchange(consumer->in_line, true))
    tiers_.at(consumer->priority).line.push_back(consumer);
}

void Feed::on_settled(const ConsumerPtr& consumer) {
  --consumer->unacked;
  --unsettled_;
  if (!consumer->cancelled) add_credit(*consumer, 1);
  line_up(consumer);
}

std::size_t Feed::wanted(std::size_t room) const {
  return std::min(static_cast<std::size_t>(credit_), without_ack_ > 0 ? unlimited : room);
}

// Consumers whose messages pile up in the buffer are not ready, whatever their credit.
std::size_t Feed::rank(std::size_t room) {
  if (empty()) return 0;
  const std::size_t most = wanted(room);
  Ranking::Standing standing{tiers_.begin()->first, tiers_.rbegin()->first};
  if (most > 0 && buffer_.empty() && !paused_) standing.ready = *with_credit_.rbegin();
  options_.ranking->report(this, standing, on_ready_);
  if (most == 0 || standing.lowest >= options_.ranking->floor()) return most;
  const Ranking::Priority top = *with_credit_.rbegin();
  return top < options_.ranking->floor() ? 0
                                         : std::min(most, static_cast<std::size_t>(tiers_.at(top).credit));
}

// The end moves only when half of the batch has come, or when far less fits now.
std::uint64_t Feed::batch_end() const {
  const std::size_t largest = std::max(largest_, largest_before_);
  const std::size_t free = options_.buffered - std::min(options_.buffered, buffered_);
  const std::size_t fitting =
      largest == 0 ? (options_.drops_waiting ? batch_max : first_batch)
                   : std::clamp<std::size_t>(free / largest, buffer_.empty() ? 1 : 0, batch_max);
  const std::uint64_t end = std::max(limits_.count.value_or(0), received_), awaited = end - received_;
  return 2 * awaited <= fitting || awaited > 2 * fitting ? received_ + fitting : end;
}

void Feed::refill(std::size_t room) {
  TapLimits limits{static_cast<std::uint32_t>(std::min(unsettled_ + rank(room), unlimited))};
  if (limits.window > standing_window_max) limits.count = batch_end();
  if (!tap_)
    tap_ = open_({limits, [this](DeliveryPtr delivery) { on_delivery(std::move(delivery)); }, on_deleted_});
  else if (limits != limits_)
    tap_->set_limits(limits);
  limits_ = limits;
  const bool is_full = options_.memory != nullptr && options_.memory->is_full(options_.memory->waiting);
  if (const bool pause = is_full || (paused_ ? !buffer_.empty() : buffered_ > options_.pause_at);
      pause != paused_)
    tap_->set_paused(paused_ = pause);
}

void Feed::set_buffered(std::size_t size) {
  const std::size_t before = std::exchange(buffered_, size);
  if (options_.memory == nullptr) return;
  options_.memory->waiting.remove(before);
  options_.memory->waiting.add(size);
}

void Feed::on_delivery(DeliveryPtr delivery) {
  if (++received_ % size_period == 0) largest_before_ = std::exchange(largest_, 0);
  largest_ = std::max(largest_, delivery->size() + 1);
  set_buffered(buffered_ + delivery->size());
  buffer_.push_back(std::move(delivery));
  on_ready_();
}

std::pair<DeliveryPtr, ConsumerPtr> Feed::next(std::size_t room) {
  if (buffer_.empty() || with_credit_.empty()) return {};
  std::list<ConsumerPtr>& line = tiers_.at(*with_credit_.rbegin()).line;
  while (line.front()->cancelled) line.pop_front();
  if (room == 0 && !line.front()->no_ack) return {};
  std::pair turn{std::move(buffer_.front()), std::move(line.front())};
  buffer_.pop_front();
  line.pop_front();
  set_buffered(buffered_ - turn.first->size());
  turn.second->in_line = false;
  if (!turn.second->no_ack) {
    ++turn.second->unacked;
    ++unsettled_;
    add_credit(*turn.second, -1);
  }
  line_up(turn.second);
  return turn;
}

void Feed::give_back_surplus(std::size_t room, const Done& done) {
  for (refill(room); has_surplus(room); buffer_.pop_back()) {
    set_buffered(buffered_ - buffer_.back()->size());
    buffer_.back()->release(done);
  }
}

void Feed::close(const Done& done) {
  tap_.reset();
  set_buffered(0);
  for (const DeliveryPtr& delivery : std::exchange(buffer_, {})) delivery->release(done);
}

}  // namespace boato::gateway::amqp
