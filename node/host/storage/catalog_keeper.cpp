// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/catalog_keeper.hpp"

#include "node/host/base/clock.hpp"
#include "node/host/storage/nodes_file.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/peer_core.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t remembered_addresses_max = 16;
constexpr Duration neighbour_check_interval = std::chrono::milliseconds{100};
constexpr Duration catalog_retry_interval = std::chrono::seconds{5};

// Both lists are sorted by topic. The result is empty unless `after` contains all of `before`.
Declarations only_additions(const Declarations& before, const Declarations& after) {
  Declarations added;
  auto kept = before.begin();
  for (const auto& declaration : after) {
    if (kept != before.end() && *kept == declaration)
      ++kept;
    else
      added.push_back(declaration);
  }
  return kept == before.end() ? added : Declarations{};
}

}  // namespace

bool CatalogKeeper::note_neighbours(const PeerCore& core) {
  std::vector<Address>& peers = catalog_.peers;
  bool added = false;
  for (const ActivePeer& neighbour : core.membership().active()) {
    const LinkInfo* link = core.links().find(neighbour.link);
    if (!link || link->addresses.empty() || (link->flags & (wire::flag_guest | wire::flag_no_inbound)) != 0)
      continue;
    added |= std::erase(peers, link->addresses[0]) == 0;
    peers.insert(peers.begin(), link->addresses[0]);
  }
  // More neighbours than fit would otherwise look new at every check.
  added = added && (peers.size() <= remembered_addresses_max ||
                    core.membership().active().size() <= remembered_addresses_max);
  peers.resize(std::min(peers.size(), remembered_addresses_max));
  return added;
}

void CatalogKeeper::update(Time now, const PeerCore& core) {
  const std::uint64_t revision = core.directory().declarations_revision();
  if (writing_ || (now < next_check_ && core.state_revision() == state_)) return;
  next_check_ = now + neighbour_check_interval;
  catalog_due_ = note_neighbours(core) || error_;
  added_.clear();
  if (std::exchange(revision_, revision) != revision) {
    auto declarations = core.directory().declarations();
    if (appendable_ && !catalog_due_) added_ = only_additions(catalog_.declarations, declarations);
    unwritten_ = unwritten_ || declarations != catalog_.declarations;
    catalog_due_ = catalog_due_ || unwritten_;
    catalog_.declarations = std::move(declarations);
  }
  if (std::exchange(state_, core.state_revision()) != state_) {
    SavedFleet fleet = core.saved_fleet();
    nodes_due_ = nodes_due_ || fleet != fleet_;
    fleet_ = std::move(fleet);
  }
  if (!catalog_due_ && !nodes_due_) {
    tried_state_ = stored_state_ = state_;
    return;
  }
  writing_ = true;
  work_.data = this;
  uv_queue_work(
      &loop_, &work_, [](uv_work_t* work) { static_cast<CatalogKeeper*>(work->data)->write(); },
      [](uv_work_t* work, int) { static_cast<CatalogKeeper*>(work->data)->on_written(); });
}

void CatalogKeeper::write() {
  Result<void> written;
  if (catalog_due_ && (added_.empty() || !append_to_catalog(path_, added_)))
    written = write_catalog(path_, catalog_);
  if (written && nodes_due_) written = write_nodes_file(nodes_path_, fleet_);
  error_ = written ? std::nullopt : std::optional{written.error()};
}

void CatalogKeeper::on_written() {
  writing_ = false;
  failure_ = error_;
  tried_state_ = state_;
  appendable_ = !error_ && (appendable_ || catalog_due_);
  unwritten_ = unwritten_ && error_;
  nodes_due_ = nodes_due_ && error_;
  if (!error_) {
    stored_state_ = state_;
    return;
  }
  const Time now = monotonic_now();
  next_check_ = now + catalog_retry_interval;
  log_.line(now, LinkId{}, "catalog.write_failed", {.level = "error", .reason = error_->detail});
}

}  // namespace boato
