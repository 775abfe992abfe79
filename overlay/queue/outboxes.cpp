// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/outboxes.hpp"

#include <array>

namespace boato::queue {

std::string_view to_string(Cause cause) {
  static constexpr std::array<std::string_view, 5> names{"", "expired", "nacked", "gone", "ttl"};
  return names.at(static_cast<std::size_t>(cause));
}

void Outboxes::add(std::string_view target, const Forward& forward) {
  auto at = outboxes_.find(target);
  if (at == outboxes_.end()) at = outboxes_.emplace(target, Outbox{}).first;
  at->second.entries.push_back(forward);
  offsets_.emplace(forward.at.position, forward.at.offset);
}

void Outboxes::remove_upto(std::string_view target, std::uint64_t upto) {
  const auto at = outboxes_.find(target);
  if (at == outboxes_.end()) return;
  for (Outbox& outbox = at->second; !outbox.entries.empty() && outbox.first <= upto; ++outbox.first) {
    offsets_.erase(offsets_.find(outbox.entries.front().at.position));
    outbox.entries.pop_front();
  }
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
      add(target, {Location::read(in), in.number(), in.number(), in.choice(Cause::ttl)});
  }
}

}  // namespace boato::queue
