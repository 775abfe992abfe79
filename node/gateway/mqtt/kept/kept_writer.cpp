// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/kept/kept_writer.hpp"

#include "node/gateway/mqtt/events/events.hpp"

namespace boato::gateway::mqtt {

Result<void> KeptWriter::add(const Message& message, OnReceipt on_receipt) {
  constexpr std::size_t unwritten_bytes_max = std::size_t{4} << 20;
  if (bytes_ >= unwritten_bytes_max) return Errc::would_block;
  if (waiting_.empty()) loop_.defer([this] { flush(); });
  waiting_.push_back({&message, epochs_.current(), std::move(on_receipt)});
  bytes_ += message.size();
  return {};
}

std::size_t KeptWriter::next_group_size() const {
  constexpr std::size_t group_bytes_max = std::size_t{256} << 10, group_size_max = 256;
  std::size_t count = 0;
  for (std::size_t size = 0; const Entry& entry : waiting_) {
    if (size >= group_bytes_max || count == group_size_max || entry.epoch != waiting_.front().epoch) break;
    size += entry.message->size();
    ++count;
  }
  return count;
}

// After a group is refused, the messages go one by one, so that an invalid one fails alone.
void KeptWriter::flush() {
  for (bool singly = false; !waiting_.empty();) {
    std::size_t count = singly ? 1 : next_group_size();
    const Result<void> published = publish(count);
    if (!published && published.error().code == Errc::would_block) {
      retry_ = loop_.after(std::chrono::milliseconds{1}, [this] { flush(); });
      return;
    }
    if (!published && !std::exchange(singly, true)) continue;
    if (!published) waiting_.front().on_receipt(published.error());
    for (; count > 0; --count, waiting_.pop_front()) bytes_ -= waiting_.front().message->size();
  }
}

Result<void> KeptWriter::publish(std::size_t count) {
  if (kept_.topic() == nullptr) return Errc::closed;
  std::deque<MessageEvent> encoded;
  std::vector<BatchEvent> events;
  const auto callbacks = std::make_shared<std::vector<OnReceipt>>();
  for (std::size_t index = 0; index < count; ++index) {
    events.push_back(encoded.emplace_back(kept_topic, *waiting_[index].message).take());
    callbacks->push_back(waiting_[index].on_receipt);
  }
  PublishOptions options{.room_within = Duration{0}, .producer = epochs_.next_sequence()};
  options.on_receipt = [callbacks](const Result<Receipt>& last) {
    for (std::size_t later = callbacks->size(); const OnReceipt& callback : *callbacks) {
      Result<Receipt> receipt = last;
      if (receipt && receipt->number != 0) receipt->number -= --later;
      callback(receipt);
    }
  };
  if (waiting_.front().epoch != epochs_.current()) {
    options.on_receipt(Receipt{.id = {}, .duplicate = true});
    return {};
  }
  const auto published = kept_.topic()->publish_all(events, options);
  return published ? Result<void>{} : published.error();
}

}  // namespace boato::gateway::mqtt
