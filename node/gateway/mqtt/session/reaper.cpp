// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/session/reaper.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

// The list of gateways may be a second behind, and a node that has just started may not know all of them.
constexpr auto missing_for = std::chrono::seconds{2};
constexpr std::size_t writes_per_sweep_max = 4096;

}  // namespace

Reaper::Reaper(Broker& broker, const Registry& registry) : broker_{broker}, registry_{registry} {
  broker_.records.watch([this](const std::string& client, const Record* record) {
    if (record == nullptr)
      summaries_.erase(client);
    else
      summaries_[client] = {record->owner, !record->offline_since,
                            std::min(record->will_at(), record->expires_at()), record->user};
  });
}

bool Reaper::has_failed(const PeerId& gateway) {
  if (registry_.is_alive(gateway)) return false;
  const auto now = std::chrono::steady_clock::now();
  return now - missing_since_.try_emplace(gateway, now).first->second >= missing_for;
}

void Reaper::sweep() {
  const PeerId& self = broker_.context.peer.id();
  const bool is_first = broker_.table.presence().is_first();
  std::erase_if(missing_since_, [this](const auto& entry) { return registry_.is_alive(entry.first); });
  const WallTime now = wall_now();
  Duration next = std::chrono::seconds{2};
  std::size_t writes = 0;
  for (const auto& [client, summary] : summaries_) {
    if (reaping_.contains(client) || (summary.owner != self && !(is_first && has_failed(summary.owner))))
      continue;
    if (!summary.online && summary.due > now &&
        (summary.owner != self || broker_.context.find_user(summary.user))) {
      next = std::min(next, summary.due - now);
    } else if (!registry_.has(client) && !broker_.records.is_saving(client) &&
               ++writes <= writes_per_sweep_max) {
      reap(client);
    }
  }
  if (next < std::chrono::seconds{2})
    next_due_ = broker_.context.loop.after(next + std::chrono::milliseconds{20}, [this] { sweep(); });
}

void Reaper::reap(const std::string& client) {
  reaping_.insert(client);
  const Record stored = *broker_.records.find(client);
  Record record = stored;
  if (!record.offline_since) record.abandon();
  if (!registry_.may_publish_will(record)) record.will.reset();
  if (record.owner == broker_.context.peer.id() && registry_.is_orphaned(record)) record.expiry = 0;
  if (wall_now() < record.will_at())
    return finish(client, record, broker_.table.find(record_key(client))->version);
  // The record shows a connection at this gateway, so a client that returns waits for the will.
  Record connected = stored;
  connected.offline_since.reset();
  broker_.records.adopt(client, std::move(connected),
                        [this, client, record](const Result<std::uint64_t>& adopted) {
                          if (adopted && !registry_.has(client))
                            return publish_will(client, record, *adopted);
                          reaping_.erase(client);
                        });
}

void Reaper::publish_will(const std::string& client, Record record, std::uint64_t version) {
  const MessagePtr will = std::exchange(record.will, nullptr);
  const auto publisher = std::make_shared<Publisher>(broker_, Record{});
  publisher->on_progress(
      [this, client, record = std::move(record), version] { finish(client, record, version); });
  publisher->publish_will(*will);
}

void Reaper::finish(const std::string& client, const Record& record, std::uint64_t version) {
  TableChange change{record_key(client), std::nullopt, version};
  if (record.will || wall_now() < record.expires_at()) change.value = encode_record(record);
  broker_.table.write({std::move(change)},
                      [this, client](const Result<std::uint64_t>&) { reaping_.erase(client); });
}

}  // namespace boato::gateway::mqtt
