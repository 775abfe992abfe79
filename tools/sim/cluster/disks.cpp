// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/cluster/disks.hpp"

#include <utility>

namespace boato::sim {
namespace {

constexpr Duration commit_time_min = std::chrono::milliseconds{2};
constexpr std::uint64_t commit_spread_us = 15'000;
constexpr std::int64_t slow_disk_factor = 200;
constexpr Duration read_time_min = std::chrono::milliseconds{1};
constexpr std::uint64_t read_spread_us = 5000;
constexpr Duration paused_disk_retry = std::chrono::milliseconds{20};

}  // namespace

void Disks::add(std::uint32_t peer) {
  disks_.try_emplace(peer);
  peers_[peer].make_storage_node();
}

void Disks::add_outbox(std::uint32_t peer) {
  disks_.try_emplace(peer);
  peers_[peer].add_outbox();
}

const Disk* Disks::find(std::uint32_t peer) const {
  const auto it = disks_.find(peer);
  return it == disks_.end() ? nullptr : &it->second;
}

bool Disks::was_wiped(std::uint32_t peer) const {
  const Disk* disk = find(peer);
  return disk && disk->wiped();
}

void Disks::set_faults(std::uint32_t peer, bool full, bool slow) {
  disks_.at(peer).set_full(full);
  disks_.at(peer).set_slow(slow);
}

void Disks::write(std::uint32_t peer, Persist persist) {
  Disk& disk = disks_.at(peer);
  const bool idle = disk.idle();
  disk.ask(std::move(persist));
  if (idle) schedule_commit(peer);
}

void Disks::schedule_commit(std::uint32_t peer) {
  const Duration delay = commit_time_min + Duration{static_cast<std::int64_t>(rng_.below(commit_spread_us))};
  commit_after(disks_.at(peer).slow() ? delay * slow_disk_factor : delay, peers_[peer].process());
}

void Disks::commit_after(Duration delay, ProcessId process) {
  scheduler_.input_at(std::max(scheduler_.now(), stalled_until_[process.peer]) + delay, process.peer,
                      [this, process] {
                        if (!peers_.up(process)) return false;
                        const SimPeer& peer = peers_[process.peer];
                        if (peer.paused()) {
                          commit_after(paused_disk_retry, process);
                          return false;
                        }
                        Disk& disk = disks_.at(process.peer);
                        const Persisted answer = disk.commit();
                        if (!disk.idle()) schedule_commit(process.peer);
                        peer.core().on_persisted(peer.now(), answer);
                        return true;
                      });
}

void Disks::read(std::uint32_t peer, const ReadWish& request) {
  const Duration delay = read_time_min + Duration{static_cast<std::int64_t>(rng_.below(read_spread_us))};
  read_after(delay, peers_[peer].process(), request);
}

void Disks::read_after(Duration delay, ProcessId process, const ReadWish& request) {
  scheduler_.input_at(std::max(scheduler_.now(), stalled_until_[process.peer]) + delay, process.peer,
                      [this, process, request] {
                        if (!peers_.up(process)) return false;
                        const SimPeer& peer = peers_[process.peer];
                        if (peer.paused()) {
                          read_after(paused_disk_retry, process, request);
                          return false;
                        }
                        auto [answer, batches] = disks_.at(process.peer).read(request);
                        for (const auto& batch : batches)
                          answer.batches.push_back(peers_.slabs().copy(batch));
                        peer.core().on_read(peer.now(), request, answer);
                        return true;
                      });
}

}  // namespace boato::sim
