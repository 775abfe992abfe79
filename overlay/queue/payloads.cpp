// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/payloads.hpp"

namespace boato::queue {
namespace {

// A small batch can keep a whole slab alive.
constexpr std::size_t cached_batches_max = 1024;
constexpr std::size_t read_batches_max = 128;
constexpr std::uint64_t read_ahead = 4096;
constexpr std::size_t reads_max = 8;
constexpr Duration read_retry = std::chrono::milliseconds{250};

}  // namespace

std::optional<Message> Payloads::find(Time now, const Location& at, std::uint64_t number) {
  const auto found = batches_.lower_bound({at.stream, at.seq});
  if (found == batches_.end() || found->first.first != at.stream || found->second.first > at.seq) {
    note_miss(now, {at.stream, at.seq});
    request(now, {at.stream, at.seq});
    return std::nullopt;
  }
  if (miss_.first != never && miss_.key == Key{at.stream, at.seq}) miss_ = {};
  Batch& batch = found->second;
  if (batch.events.empty())
    for (Bytes rest = wire::events_of(batch.bytes.bytes()); !rest.empty();
         rest = rest.subspan(batch.events.back().size()))
      batch.events.push_back(rest.first(wire::event_bytes(rest)));
  return message_at(batch.events.at(static_cast<std::size_t>(at.seq.raw() - batch.first.raw())), at, number);
}

void Payloads::note_miss(Time now, const Key& key) {
  const Duration patience = context_.config.salvage_after;
  if (miss_.first == never || now - miss_.last > patience) miss_ = {key, now, now};
  if (miss_.key != key) return;
  miss_.last = now;
  if (now - miss_.first < patience) return;
  starved_ = true;
  miss_ = {};
}

void Payloads::request(Time now, const Key& key) {
  std::erase_if(requests_, [&](const auto& request) { return request.second <= now; });
  const auto& [stream, seq] = key;
  if (requests_.size() >= reads_max || !requests_.emplace(stream, now + read_retry).second) return;
  context_.core.local_replicas().read(
      context_.tag, {stream.publisher, stream.incarnation, Seq{seq.raw() - 1}, Seq{seq.raw() + read_ahead}});
}

void Payloads::add(const EventRef& batch) {
  const auto parsed = wire::parse_batch(batch.bytes(), wire::payload_bytes_limit);
  if (!parsed) return;
  const Key key{{parsed->publisher, parsed->incarnation}, parsed->last()};
  if (!batches_.try_emplace(key, Batch{batch, parsed->first, {}}).second) return;
  order_.push_back(key);
  bytes_ += batch.size();
}

// If the event is not in the answer, its request stays, so that the next one waits.
void Payloads::on_read(const StoredEvents& answer) {
  for (std::size_t i = 0; i < answer.batches.size() && i < read_batches_max; ++i) add(answer.batches[i]);
  if (!answer.batches.empty() && wire::first_of(answer.batches.front().bytes()) <= next(answer.asked.from))
    requests_.erase({answer.asked.publisher, answer.asked.incarnation});
}

void Payloads::trim(bool all) {
  while (all ? !order_.empty()
             : order_.size() > 1 && (bytes_ > bytes_max || order_.size() > cached_batches_max)) {
    bytes_ -= batches_.extract(order_.front()).mapped().bytes.size();
    order_.pop_front();
  }
}

}  // namespace boato::queue
