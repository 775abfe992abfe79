// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/last_value_service.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/preview.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace boato {
namespace {

constexpr Duration last_values_within = std::chrono::seconds{3};
constexpr Duration last_values_harvest_every = std::chrono::milliseconds{100};
constexpr Duration last_values_sweep_every = std::chrono::seconds{10};
constexpr std::size_t last_values_members_max = 64;
constexpr std::uint64_t last_values_queries_max = 65536;

}  // namespace

std::uint64_t LastValueService::collect(Time now, TopicTag topic) {
  Query query{topic, now + last_values_within};
  std::vector<const MemberRecord*> members;
  if (const Roster* roster = core_.roster(topic))
    for (const RingMember& member : roster->routers())
      if (member.record->id != core_.self().id && !roster->suspected(member.record->id))
        members.push_back(member.record);
  // A subscriber without a filter has the values of all publishers.
  std::ranges::stable_partition(members,
                                [](const MemberRecord* m) { return m->interest == Interest::everything; });
  if (members.size() > last_values_members_max && members.front()->interest != Interest::everything)
    incomplete_.insert(last_query_ + 1);
  members.resize(std::min(members.size(), last_values_members_max));
  std::vector<std::vector<std::byte>> unlinked;  // a dial may change the roster
  for (const MemberRecord* member : members) {
    query.awaited.emplace(member->id, std::nullopt);
    if (!outbox_.find(member->id))
      unlinked.emplace_back(member->statement().begin(), member->statement().end());
  }
  for (const auto& statement : unlinked) core_.dial_member(now, statement);
  queries_.emplace(++last_query_, std::move(query));
  return last_query_;
}

std::vector<LastValueStore::Values> LastValueService::values(TopicTag topic) {
  harvest();
  forget_unsigned_if_signed(topic);
  return store_.values(topic);
}

void LastValueService::forget_unsigned_if_signed(TopicTag topic) {
  if (const TopicRecord* record = core_.directory().find(topic);
      !record || !wire::is_unsigned(record->contract))
    store_.evict_unsigned(topic);
}

void LastValueService::harvest() {
  const CacheId newest = core_.cache().newest();
  const CacheId from = std::exchange(harvested_, newest);
  if (from == newest) return;
  const auto topics = core_.unreliable_topics();
  if (topics.empty()) return;
  // Newest first, so that superseded batches are never copied.
  core_.cache().each_after(from, [&](const CachedBatch& cached) {
    const auto topic = topics.find(cached.topic);
    if (topic == topics.end()) return;
    const auto batch = wire::parse_batch(cached.bytes.bytes(), wire::payload_bytes_limit);
    if (batch && !wire::is_preview(*batch)) store_.add(topic->second, *batch, cached.bytes.bytes());
  });
}

bool LastValueService::on_message(const DirectMessage& message) {
  const auto from = outbox_.sender_of(message);
  if (!from) return true;
  Bytes batch;
  if (wire::LastValue value; wire::decode(message.body.bytes(), value, &batch)) {
    if (wire::LastValuesEvicted end;
        queries_.contains(value.query) && wire::decode(message.body.bytes(), end))
      incomplete_.insert(value.query);
    on_value(from->id, value.query, batch);
    return true;
  }
  wire::LastValueQuery query;
  if (!wire::decode(message.body.bytes(), query)) return false;
  const wire::LastValue answer{query.query};
  for (const LastValueStore::Values& kept : values(message.topic))
    if (core_.may_read(from->id, message.topic, kept.batch))
      outbox_.send(*from, message.topic, wire::Service::last_values, answer, kept.batch);
  if (store_.has_evicted(message.topic))
    outbox_.send(*from, message.topic, wire::Service::last_values, wire::LastValuesEvicted{query.query});
  else
    outbox_.send(*from, message.topic, wire::Service::last_values, answer);
  answering_ = true;
  return true;
}

void LastValueService::on_value(const PeerId& from, std::uint64_t query, Bytes batch) {
  const auto at = queries_.find(query);
  if (at == queries_.end() || !at->second.awaited.contains(from)) return;
  if (batch.empty()) return static_cast<void>(at->second.awaited.erase(from));
  const TopicRecord* topic = core_.directory().find(at->second.topic);
  forget_unsigned_if_signed(at->second.topic);
  const auto parsed = wire::parse_batch(batch, wire::payload_bytes_limit);
  const Self& self = core_.self();
  if (parsed && parsed->is_unsigned() && from != parsed->publisher &&
      !core_.may_read(from, at->second.topic, batch))
    return;
  if (topic && parsed && store_.has_news(topic->tag, *parsed) && core_.may_publish(*topic, *parsed) &&
      wire::is_authentic(*self.crypto, self.network, topic->id, topic->contract.signing, *parsed))
    store_.add(topic->tag, *parsed, batch);
}

void LastValueService::advance(std::uint64_t number, Query& query) {
  for (auto at = query.awaited.begin(); at != query.awaited.end();) {
    auto& [id, asked] = *at;
    const auto link = outbox_.find(id);
    const bool hopeless = link ? !outbox_.understands(*link) : asked || core_.dial_failed(id);
    if (!hopeless && link && link != asked) {
      outbox_.send(*link, query.topic, wire::Service::last_values, wire::LastValueQuery{number});
      asked = link;
    }
    at = hopeless ? query.awaited.erase(at) : std::next(at);
  }
}

bool LastValueService::step(Time now) {
  if (now >= harvest_at_) {
    harvest_at_ = now + last_values_harvest_every;
    harvest();
  }
  if (now >= sweep_at_ && !store_.empty()) {
    sweep_at_ = now + last_values_sweep_every;
    std::set<TopicTag> open;
    for (const auto& [slot, tag] : core_.unreliable_topics()) open.insert(tag);
    store_.forget_if([&](TopicTag tag) { return !open.contains(tag); });
  }
  if (queries_.empty() && !answering_) return false;
  for (auto& [number, query] : queries_) {
    advance(number, query);
    if (now >= query.until && !query.awaited.empty()) incomplete_.insert(number);
  }
  std::erase_if(incomplete_,
                [&](std::uint64_t number) { return number + last_values_queries_max < last_query_; });
  std::erase_if(queries_,
                [&](const auto& entry) { return entry.second.awaited.empty() || now >= entry.second.until; });
  outbox_.flush(now);
  answering_ = outbox_.next_deadline() != never;
  return true;
}

}  // namespace boato
