// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/publishing/receipts.hpp"

namespace boato::gateway::mqtt {

Receipts::Receipts(const Record& record)
    : upto_{record.published_upto}, ended_{record.offline_since.value_or(wall_now())}, complete_{!upto_} {
  for (const std::uint16_t id : record.received) confirmed_[id] = true;
}

void Receipts::confirm(std::uint16_t id, std::uint64_t number) {
  confirmed_[id] = true;
  if (upto_ && complete_) upto_ = std::max(*upto_, number);
}

Async<Result<void>> Receipts::recover(Context& context, KeptLog& kept, std::string client) {
  if (complete_) co_return {};
  const auto bounds = co_await context.calls.bounds(*kept.topic(), std::nullopt);
  if (!bounds) co_return bounds.error();
  constexpr auto clock_skew_max = std::chrono::minutes{10};
  std::uint64_t next = upto_.value_or(0) + 1;
  while (next <= bounds->last) {
    if (kept.topic() == nullptr) co_return Error{Errc::closed};
    const auto page =
        co_await context.loop.call<Result<KeptPagePtr>>([&](const auto& done) { kept.read(next, done); });
    if (!page) co_return page.error();
    const auto& entries = (*page)->entries;
    for (const auto& [number, time, message] : entries)
      if (number >= next && message && message->packet_id != 0 && message->client == client)
        confirm(message->packet_id, number);
    if ((*page)->next <= next) break;
    next = (*page)->next;
    if (!entries.empty() && entries.back().time > ended_ + clock_skew_max) break;
  }
  upto_ = next - 1;
  complete_ = true;
  co_return {};
}

void Receipts::save(Record& record, std::uint64_t latest) const {
  record.received.clear();
  for (const auto& [id, confirmed] : confirmed_)
    if (confirmed) record.received.push_back(id);
  record.published_upto = upto_;
  if (!upto_ || !complete_ || record.received.size() < confirmed_.size()) return;
  record.published_upto = std::max(*upto_, latest);
  if (record.offline_since) record.published_upto.reset();
}

}  // namespace boato::gateway::mqtt
