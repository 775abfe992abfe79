// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/cluster/data_folders.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/membership/membership.hpp"

#include <utility>

namespace boato::sim {
namespace {

constexpr Duration folder_write_time = std::chrono::milliseconds{5};
constexpr Duration folder_write_time_per_node = std::chrono::milliseconds{1};
constexpr Duration paused_folder_retry = std::chrono::milliseconds{20};

}  // namespace

void DataFolders::restore(const SimPeer& peer) {
  if (!peer.self().has_folder) return;
  Folder& folder = folders_[peer.index()];
  folder.writing = false;
  folder.stored.revision = 0;
  for (const auto& [subject, rule] : folder.rules) peer.core().add_rule(rule.statement);
  peer.core().restore_fleet(peer.now(), folder.stored.fleet);
  peer.core().remember(peer.now(), folder.stored.declarations, folder.neighbours);
}

void DataFolders::store_changes(const SimPeer& peer) {
  if (!peer.self().has_folder) return;
  Folder& folder = folders_[peer.index()];
  const PeerCore& core = peer.core();
  if (std::exchange(folder.rules_digest, core.access().digest()) != core.access().digest())
    folder.rules = core.access().rules();
  for (const ActivePeer& neighbour :
       keeps_neighbours_ ? core.membership().active() : std::span<const ActivePeer>{}) {
    const LinkInfo* link = core.links().find(neighbour.link);
    if (!link || link->addresses.empty()) continue;
    std::erase_if(folder.neighbours, [&](const RememberedPeer& old) { return old.id == link->peer; });
    folder.neighbours.insert(folder.neighbours.begin(), {link->peer, link->addresses[0]});
  }
  if (folder.writing || folder.stored.revision == core.state_revision()) return;
  folder.writing = true;
  folder.pending = {core.directory().declarations(), core.saved_fleet(), core.state_revision()};
  finish_write_after(folder.delay + folder_write_time +
                         folder_write_time_per_node * static_cast<int>(folder.pending.fleet.nodes.size()),
                     peer.process());
}

void DataFolders::finish_write_after(Duration delay, ProcessId process) {
  scheduler_.input_at(scheduler_.now() + delay, process.peer, [this, process] {
    if (!peers_.up(process)) return false;
    const SimPeer& peer = peers_[process.peer];
    if (peer.paused()) {
      finish_write_after(paused_folder_retry, process);
      return false;
    }
    Folder& folder = folders_.at(process.peer);
    folder.stored = std::exchange(folder.pending, {});
    folder.writing = false;
    peer.core().on_state_stored(peer.now(), folder.stored.revision);
    return true;
  });
}

}  // namespace boato::sim
