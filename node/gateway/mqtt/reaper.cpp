// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/reaper.hpp"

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
      summaries_[client] = {record->owner, !record->offline_since, false,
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
  for (auto& [client, summary] : summaries_) {
    if (summary.writing || (summary.owner != self && !(is_first && has_failed(summary.owner)))) continue;
    if (!summary.online && summary.due > now &&
        (summary.owner != self || broker_.context.find_user(summary.user))) {
      next = std::min(next, summary.due - now);
    } else if (!registry_.has(client) && !broker_.records.is_saving(client) &&
               ++writes <= writes_per_sweep_max) {
      summary.writing = true;
      reap(client);
    }
  }
  if (next < std::chrono::seconds{2})
    next_due_ = broker_.context.loop.after(next + std::chrono::milliseconds{20}, [this] { sweep(); });
}

// The write's condition lets only one gateway publish the will.
void Reaper::reap(const std::string& client) {
  std::optional<Record> record = broker_.records.find(client);
  if (!record->offline_since) record->abandon();
  if (!registry_.may_publish_will(*record)) record->will.reset();
  if (record->owner == broker_.context.peer.id() && registry_.is_orphaned(*record)) record->expiry = 0;
  const MessagePtr will = wall_now() >= record->will_at() ? std::exchange(record->will, nullptr) : nullptr;
  TableChange change{record_key(client), std::nullopt, broker_.table.find(record_key(client))->version};
  if (record->will || wall_now() < record->expires_at()) change.value = encode_record(*record);
  broker_.table.write({std::move(change)}, [this, client, will](const Result<std::uint64_t>& written) {
    if (const auto at = summaries_.find(client); at != summaries_.end()) at->second.writing = false;
    if (written && will) std::make_shared<Publisher>(broker_, Record{})->publish_will(*will);
  });
}

}  // namespace boato::gateway::mqtt
