// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/outboxes.hpp"

#include "overlay/queue/operations.hpp"

#include <array>

namespace boato::queue {

std::string_view to_string(Cause cause) {
  static constexpr std::array<std::string_view, 6> names{"", "expired", "nacked", "gone", "ttl", "full"};
  return names.at(static_cast<std::size_t>(cause));
}

std::optional<Message> message_at(Bytes event, const Location& at, std::uint64_t number) {
  std::optional<Message> message = message_in(event);
  if (message && message->id.seq == 0) {
    message->id = {at.stream.publisher, at.stream.incarnation.raw(), at.seq.raw()};
    message->number = number;
  }
  return message;
}

Message forwarded(Message message, const Forward& forward, std::string_view source, Buffer& memory) {
  if (forward.cause == Cause::none) return {message.event};  // it is a new message of the target
  memory = as_dead_letter(message, forward.tries, to_string(forward.cause));
  message.event = memory;
  if (message.topic.empty()) message.topic = source;
  return message;
}

void Outboxes::add(std::string_view target, const Forward& forward) {
  auto at = outboxes_.find(target);
  if (at == outboxes_.end()) at = outboxes_.emplace(target, Outbox{}).first;
  at->second.entries.push_back(forward);
  if (forward.at.position != 0) offsets_.emplace(forward.at.position, forward.at.offset);
}

void Outboxes::skip_to(std::string_view target, std::uint64_t number) {
  Outbox& outbox = outboxes_[std::string{target}];
  if (outbox.entries.empty()) outbox.first = std::max(outbox.first, number);
  while (outbox.first + outbox.entries.size() < number) outbox.entries.emplace_back();
}

void Outboxes::remove_upto(std::string_view target, std::uint64_t upto) {
  if (const auto at = outboxes_.find(target); at != outboxes_.end()) remove_upto(at->second, upto);
}

void Outboxes::remove_upto(Outbox& outbox, std::uint64_t upto) {
  for (; !outbox.entries.empty(); outbox.entries.pop_front(), ++outbox.first) {
    const std::uint64_t position = outbox.entries.front().at.position;
    if (position == 0) continue;
    if (outbox.first > upto) return;
    offsets_.erase(offsets_.find(position));
  }
}

std::size_t Outboxes::give_up(std::uint64_t first, std::uint64_t last) {
  const auto lost = [&](std::uint64_t position) { return first <= position && position <= last; };
  for (auto& [target, outbox] : outboxes_) {
    for (Forward& forward : outbox.entries)
      if (lost(forward.at.position)) forward = {};
    remove_upto(outbox, 0);
  }
  return std::erase_if(offsets_, [&](const auto& entry) { return lost(entry.first); });
}

bool Outboxes::has_entry_in(std::uint64_t first, std::uint64_t last) const {
  const auto at = offsets_.lower_bound(first);
  return at != offsets_.end() && at->first <= last;
}

std::optional<Location> Outboxes::oldest() const {
  if (offsets_.empty()) return std::nullopt;
  return Location{{}, {}, offsets_.begin()->first, offsets_.begin()->second};
}

void Outboxes::write(Writer& out) const {
  out.number(outboxes_.size());
  for (const auto& [target, outbox] : outboxes_) {
    out.text(target);
    out.numbers(outbox.first, outbox.entries.size());
    for (const Forward& forward : outbox.entries) {
      forward.at.write(out);
      out.numbers(forward.number, forward.tries, forward.cause);
    }
  }
}

void Outboxes::read(Reader& in) {
  for (auto targets = in.count(); targets > 0 && in.ok(); --targets) {
    const std::string target{in.text()};
    outboxes_[target].first = in.at_most(UINT64_MAX / 2);
    for (auto left = in.count(); left > 0 && in.ok(); --left)
      add(target, {Location::read(in), in.number(), in.number(), in.choice(Cause::full)});
  }
}

}  // namespace boato::queue
