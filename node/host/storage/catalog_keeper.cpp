// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/catalog_keeper.hpp"

#include "node/host/base/clock.hpp"
#include "node/host/storage/nodes_file.hpp"
#include "node/loop/loop.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/peer_core.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace boato {
namespace {

constexpr std::size_t remembered_addresses_max = 16;
constexpr std::size_t appended_lines_least = 16;
constexpr Duration neighbour_check_interval = std::chrono::milliseconds{100};
constexpr Duration catalog_retry_interval = std::chrono::seconds{5};

}  // namespace

bool CatalogKeeper::note_neighbours(const PeerCore& core) {
  std::vector<RememberedPeer>& peers = catalog_.peers;
  bool added = false;
  for (const ActivePeer& neighbour : core.membership().active()) {
    const LinkInfo* link = core.links().find(neighbour.link);
    if (!link || link->addresses.empty() || (link->flags & (wire::flag_guest | wire::flag_no_inbound)) != 0)
      continue;
    const RememberedPeer peer{link->peer, link->addresses[0]};
    added |= std::ranges::count(peers, peer) == 0;
    std::erase_if(peers, [&](const RememberedPeer& old) {
      return old.id == peer.id || old.id == PeerId{} ||
             (old.address == peer.address && !core.links().find(old.id));
    });
    peers.insert(peers.begin(), peer);
  }
  // More neighbours than fit would otherwise look new at every check.
  added = added && (peers.size() <= remembered_addresses_max ||
                    core.membership().active().size() <= remembered_addresses_max);
  peers.resize(std::min(peers.size(), remembered_addresses_max));
  return added;
}

void CatalogKeeper::collect_declarations(const Directory& directory) {
  const std::uint64_t before = std::exchange(revision_, directory.declarations_revision());
  added_.clear();
  if (before == revision_ && !catalog_due_) return;
  if (auto changed = appendable_ && !catalog_due_ ? directory.declarations_since(before) : std::nullopt;
      changed && changed->size() <= lines_left_) {
    lines_left_ -= changed->size();
    added_ = std::move(*changed);
    catalog_due_ = unwritten_ = !added_.empty();
    return;
  }
  Declarations all = directory.declarations();
  // A start changes nothing, unless the store knows more than the catalog.
  if (before != revision_ && (all != catalog_.declarations || appendable_)) catalog_due_ = unwritten_ = true;
  lines_left_ = std::max(appended_lines_least, all.size());
  catalog_.declarations = std::move(all);
}

void CatalogKeeper::update(Time now, const PeerCore& core) {
  if (writing_ || (now < next_check_ && core.state_revision() == state_)) return;
  next_check_ = now + neighbour_check_interval;
  catalog_due_ = note_neighbours(core) || error_;
  collect_declarations(core.directory());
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
  loop_.run_job([this] { write(); }, [this] { on_written(); });
}

void CatalogKeeper::write() {
  Result<void> written;
  if (catalog_due_ && added_.empty()) written = write_catalog(path_, catalog_);
  if (!added_.empty() && !append_to_catalog(path_, added_))
    written = Error{Errc::internal, path_ + " cannot be written: " + std::strerror(errno)};
  if (written && nodes_due_) written = write_nodes_file(nodes_path_, fleet_);
  error_ = written ? std::nullopt : std::optional{written.error()};
}

void CatalogKeeper::on_written() {
  writing_ = false;
  // A replacement may succeed where an append has failed, so it is tried before anything is reported.
  if (error_ && !added_.empty()) {
    appendable_ = false;
    next_check_ = {};
    return;
  }
  if (!error_ && catalog_due_) catalog_.declarations = {};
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
