// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/delivery/share_queues.hpp"

#include "node/gateway/mqtt/live/interest.hpp"
#include "node/gateway/mqtt/protocol/names.hpp"

#include <openssl/rand.h>

#include <array>

namespace boato::gateway::mqtt {
namespace {

std::string share_key(const std::string& filter) { return "g/" + filter; }

// No filter has a control character.
std::string claim_prefix(const std::string& filter) { return "q/" + filter + '\t'; }
std::string claim_key(const std::string& filter, const Lease& lease) {
  const EventId id = lease.event().id();
  return claim_prefix(filter) + to_text(id.publisher) + ' ' + std::to_string(id.incarnation) + ' ' +
         std::to_string(id.seq);
}

Async<Result<Queue>> open_share_queue(AsyncPeer& peer, std::string name, bool is_new, QueueOptions options) {
  Result<Queue> queue{Errc::no_such};
  if (!is_new) queue = co_await peer.queue(name, std::nullopt);
  if (!queue && queue.error().code == Errc::no_such) queue = co_await peer.queue(name, std::move(options));
  if (!queue && queue.error().code == Errc::conflict) queue = co_await peer.queue(name, std::nullopt);
  co_return queue;
}

}  // namespace

std::string random_digits() {
  std::array<unsigned char, 16> random{};
  RAND_bytes(random.data(), random.size());
  std::string digits;
  for (const unsigned char byte : random) digits += "0123456789abcdef"[byte & 15];
  return digits;
}

ShareQueues::ShareQueues(Context& context, Table& table, RecordStore& records)
    : context_{context}, table_{table}, records_{records} {
  records.watch([this](const std::string& client, const Record* record) { on_record(client, record); });
  sweeps_ = context_.loop.every(std::chrono::seconds{10}, [this] {
    table_.each("g/", [this](const std::string& key, const TableEntry&) { remove_if_unused(key.substr(2)); });
  });
}

bool ShareQueues::is_current(const std::string& filter, std::string_view queue) const {
  const TableEntry* entry = table_.find(share_key(filter));
  return entry != nullptr && entry->value == queue;
}

// After a second try, a suspended gateway may still hold the message. That claim stays as long as the queue.
void ShareQueues::claim(const std::string& filter, const std::shared_ptr<Lease>& lease,
                        const std::string& client) {
  const std::string key = claim_key(filter, *lease);
  records_.add_claim(client, key, [this, key, lease] {
    lease->ack(
        context_.loop.here([this, key, is_first = lease->tries() == 1](const Result<void>& acknowledged) {
          if (acknowledged && is_first) table_.write({{key}});
        }));
  });
}

bool ShareQueues::is_claimed(const std::string& filter, const Lease& lease) const {
  return table_.find(claim_key(filter, lease)) != nullptr;
}

// It writes the entry even if it exists. A removal that has not seen the new session then fails its
// condition.
void ShareQueues::open(const std::string& filter, const std::function<void(const Result<Queue>&)>& done) {
  const TableEntry* entry = table_.find(share_key(filter));
  const std::string name = entry != nullptr ? entry->value : "mqtt-share-" + random_digits();
  table_.write({{share_key(filter), name, entry != nullptr ? entry->version : 0}},
               [this, filter, name, is_new = entry == nullptr, done](const Result<std::uint64_t>& written) {
                 if (written) return create(filter, name, is_new, done);
                 if (written.error().code == Errc::expect_failed) return open(filter, done);
                 done(written.error());
               });
}

// Only the gateway that has named the queue creates it, unless that gateway fails to.
void ShareQueues::create(const std::string& filter, const std::string& name, bool is_new,
                         const std::function<void(const Result<Queue>&)>& done) {
  const QueueOptions options{.durability = context_.settings.durability(),
                             .lease = std::chrono::minutes{5},
                             .tries_max = 0,
                             .depth_max = 100000,
                             .pattern = "mqtt/+",
                             .where = predicate_of({KeyTerm::of(plain_filter(filter))})};
  context_.loop.spawn(open_share_queue(context_.calls, name, is_new, options),
                      [this, filter, name, done](const Result<Queue>& queue) {
                        if (!is_current(filter, name)) remove_queue(name);
                        done(queue);
                      });
}

void ShareQueues::on_record(const std::string& client, const Record* record) {
  std::vector<std::string> shared;
  if (record != nullptr)
    for (const Filter& filter : record->filters)
      if (is_shared(filter.text)) shared.push_back(filter.text);
  for (const std::string& filter : shared) ++sessions_[filter];
  for (const std::string& filter : filters_[client]) {
    if (--sessions_[filter] > 0) continue;
    sessions_.erase(filter);
    context_.loop.defer(
        [this, filter] { remove_if_unused(filter); });  // the same write may have further records
  }
  if (shared.empty())
    filters_.erase(client);
  else
    filters_[client] = std::move(shared);
}

void ShareQueues::remove_if_unused(const std::string& filter) {
  const TableEntry* entry = table_.find(share_key(filter));
  if (entry == nullptr || sessions_.contains(filter)) return;
  table_.write({{share_key(filter), std::nullopt, entry->version}},
               [this, filter, name = entry->value](const Result<std::uint64_t>& erased) {
                 if (!erased) return;
                 remove_queue(name);
                 table_.each(claim_prefix(filter),
                             [this](const std::string& key, const TableEntry&) { table_.write({{key}}); });
               });
}

void ShareQueues::remove_queue(const std::string& name) {
  context_.loop.spawn(context_.calls.remove_queue(name), [this, name](const Result<void>& removed) {
    if (!removed && removed.error().code != Errc::no_such)
      context_.log("warn", "mqtt.share", name + " was not removed: " + removed.error().detail);
  });
}

}  // namespace boato::gateway::mqtt
