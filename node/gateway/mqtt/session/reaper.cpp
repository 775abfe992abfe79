// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/session/reaper.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

// The list of gateways may be a second behind, and a node that has just started may not know all of them.
// A wrong suspicion only disconnects clients.
constexpr int absences_max = 3;
constexpr std::size_t writes_per_sweep_max = 4096;

}  // namespace

Reaper::Reaper(Broker& broker, Closer& closer, const Opener& opener)
    : broker_{broker}, closer_{closer}, opener_{opener} {
  broker_.records.watch([this](const std::string& client, const Record* record) {
    if (record == nullptr) {
      summaries_.erase(client);
      return;
    }
    summaries_[client] = {record->owner, record->is_closed(),
                          std::min(record->will_at(), record->expires_at()), record->user};
    // Only its owner saves an open connection. That gateway is back, even if the list still lacks it.
    if (!record->offline_since) absences_.erase(record->owner);
  });
}

bool Reaper::is_suspect(const PeerId& gateway) {
  return !closer_.is_alive(gateway) && absences_[gateway] >= absences_max;
}

void Reaper::on_second() {
  sweep();
  count_absences();
}

// A gateway that was suspended or cut off misses all others, but it has no quorum.
void Reaper::count_absences() {
  if (counting_ ||
      std::ranges::all_of(absences_, [](const auto& entry) { return entry.second >= absences_max; }))
    return;
  counting_ = true;
  broker_.table.refresh([this](const Result<void>& refreshed) {
    counting_ = false;
    for (auto& [gateway, count] : absences_) count = refreshed ? count + 1 : 0;
    if (refreshed) sweep();
  });
}

void Reaper::sweep() {
  const PeerId& self = broker_.context.peer.id();
  const bool is_first = broker_.table.presence().is_first();
  std::erase_if(absences_, [this](const auto& entry) { return closer_.is_alive(entry.first); });
  const WallTime now = wall_now();
  Duration next = std::chrono::seconds{2};
  std::size_t writes = 0;
  for (const auto& [client, summary] : summaries_) {
    if (closer_.is_busy(client) || (summary.owner != self && !(is_first && is_suspect(summary.owner))))
      continue;
    if (summary.is_closed && summary.due > now &&
        (summary.owner != self || broker_.context.find_user(summary.user))) {
      next = std::min(next, summary.due - now);
    } else if (!opener_.has(client) && !broker_.records.is_saving(client) &&
               ++writes <= writes_per_sweep_max) {
      closer_.reap(client);
    }
  }
  if (next < std::chrono::seconds{2})
    next_due_ = broker_.context.loop.after(next + std::chrono::milliseconds{20}, [this] { sweep(); });
}

}  // namespace boato::gateway::mqtt
