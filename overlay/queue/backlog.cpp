// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/backlog.hpp"

#include "overlay/queue/mutants.hpp"

namespace boato::queue {

void Countdown::write(Writer& out) const {
  out.numbers(position, time_us);
  out.duration(duration);
}

Countdown Countdown::read(Reader& in) { return {in.number(), in.number(), in.duration()}; }

std::optional<std::uint64_t> Backlog::take(const MessageTable& messages) {
  if (!urgent_.empty()) return urgent_.extract(urgent_.begin()).value().second;
  if (!returned_.empty()) return returned_.extract(returned_.begin()).value();
  while (parked_.size() < parked_max) {
    const auto number = messages.next(cursor_);
    if (!number) break;
    cursor_ = *number + 1;
    if (delayed_.contains(*number) || priorities_.contains(*number)) continue;
    if (claim_key(messages.find(*number).value_or(Stored{}).key, *number)) return number;
  }
  return std::nullopt;
}

void Backlog::give_back(std::uint64_t number) {
  if (const auto at = priorities_.find(number); at != priorities_.end())
    urgent_.emplace(at->second, number);
  else
    returned_.insert(number);
}

void Backlog::prefer(std::uint64_t number, std::uint8_t priority) {
  priorities_.emplace_hint(priorities_.end(), number, -priority);
  if (!delayed_.contains(number)) give_back(number);
}

bool Backlog::claim_key(std::uint64_t key, std::uint64_t number) {
  if (key == 0 || busy_.try_emplace(key, number).first->second == number ||
      BOATO_MUTANT(mutant::busy_key_is_leased))
    return true;
  parked_.emplace(key, number);
  return false;
}

void Backlog::end_delay(std::uint64_t number, std::uint64_t position, std::uint64_t key) {
  const auto at = delayed_.find(number);
  if (at == delayed_.end() || at->second.position != position) return;
  delayed_.erase(at);
  if (priorities_.contains(number) || (number < cursor_ && claim_key(key, number))) give_back(number);
}

void Backlog::remove(std::uint64_t number, std::uint64_t key) {
  if (const auto priority = priorities_.extract(number)) urgent_.erase({priority.mapped(), number});
  returned_.erase(number);
  delayed_.erase(number);
  parked_.erase({key, number});
  const auto busy = busy_.find(key);
  if (busy == busy_.end() || busy->second != number) return;
  const auto next = parked_.lower_bound({key, 0});
  if (next == parked_.end() || next->first != key) {
    busy_.erase(busy);
    return;
  }
  busy->second = next->second;
  returned_.insert(next->second);
  parked_.erase(next);
}

void Backlog::write(Writer& out) const {
  const bool omits = BOATO_MUTANT(mutant::snapshot_omits_returned);
  out.numbers(cursor_, omits ? 0 : returned_.size());
  if (!omits)
    for (const std::uint64_t number : returned_) out.number(number);
  out.number(delayed_.size());
  for (const auto& [number, countdown] : delayed_) {
    out.number(number);
    countdown.write(out);
  }
  out.number(busy_.size());
  for (const auto& [key, number] : busy_) out.numbers(key, number);
  out.number(parked_.size());
  for (const auto& [key, number] : parked_) out.numbers(key, number);
}

void Backlog::write_priorities(Writer& out) const {
  out.number(priorities_.size());
  for (const auto& [number, priority] : priorities_)
    out.numbers(number, -priority, urgent_.contains({priority, number}));
}

void Backlog::read_priorities(Reader& in) {
  for (auto left = in.count(); left > 0; --left) {
    const std::uint64_t number = in.number();
    priorities_[number] = -static_cast<int>(in.at_most(UINT8_MAX));
    if (in.flag()) give_back(number);
  }
}

void Backlog::read(Reader& in) {
  const auto read_pair = [&] { return std::pair<std::uint64_t, std::uint64_t>{in.number(), in.number()}; };
  cursor_ = in.number();
  for (auto left = in.count(); left > 0; --left) returned_.insert(in.number());
  for (auto left = in.count(); left > 0; --left) delayed_.insert({in.number(), Countdown::read(in)});
  for (auto left = in.count(); left > 0; --left) busy_.insert(read_pair());
  for (auto left = in.count(); left > 0; --left) parked_.insert(read_pair());
}

}  // namespace boato::queue
