// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/lifecycle.hpp"

#include "overlay/effects/link_table.hpp"
#include "overlay/wire/site.hpp"
#include "tools/sim/cluster/authority.hpp"

namespace boato::sim {
namespace {

constexpr Duration leaving_time = std::chrono::seconds{1};

}  // namespace

std::uint32_t Lifecycle::add_peer(std::optional<Rng> key) {
  const std::uint32_t index = cluster_.network.add_peer();
  cluster_.subscriptions.add_peer();
  if (const std::uint32_t sites = cluster_.options.sites; sites > 0)
    cluster_.peers[index].set_attribute({wire::site_attribute, std::int64_t{index % sites}});
  set_key(index, key ? *key : cluster_.rng.fork("peer"));
  return index;
}

void Lifecycle::replace_key(std::uint32_t index) {
  if (!cluster_.peers[index].up()) set_key(index, cluster_.rng.fork("peer"));
}

void Lifecycle::set_key(std::uint32_t index, Rng key) {
  cluster_.peers.generate_key(index, key);
  checkers_.on_new_key(cluster_.peers[index]);
}

void Lifecycle::wipe_disk(std::uint32_t index) {
  if (cluster_.peers[index].up() || !cluster_.disks.find(index)) return;
  cluster_.disks.wipe(index);
  cluster_.folders.wipe(index);
  checkers_.on_disk_wiped(cluster_.peers[index]);
}

Lifecycle::Image Lifecycle::take_image(std::uint32_t index) {
  return {*cluster_.disks.find(index), cluster_.folders.of(index), cluster_.peers[index].self().incarnation};
}

void Lifecycle::put_back(std::uint32_t index, const Image& image) {
  cluster_.disks.put_back(index, image.store);
  cluster_.folders.of(index) = image.files;
  cluster_.peers[index].set_last_incarnation(image.incarnation);
  cluster_.trace.log(index, "returns to an image");
}

void Lifecycle::start(std::uint32_t index) {
  SimPeer& peer = cluster_.peers[index];
  if (peer.up()) return;
  peer.boot(cluster_.options, cluster_.rng);
  const Rng rng = cluster_.rng.fork("core");
  if (engine_factory_)
    peer.run(engine_factory_(stepper_.targets(), peer, rng));
  else
    peer.run(std::make_unique<PeerCore>(cluster_.options.core, peer.self(), cluster_.peers.slabs(),
                                        cluster_.peers.records(), rng));
  stepper_.clear_timer(peer);
  monitors_.failures().on_start(peer);
  if (cluster_.options.core.access.authority)
    peer.core().add_rule(Authority{*peer.self().crypto}.grant(peer.self()));
  if (const Disk* disk = cluster_.disks.find(index))
    peer.core().recover(peer.now(), disk->state(), cluster_.disks.open(index, peer.self().incarnation));
  cluster_.folders.restore(peer);
  cluster_.trace.mix(0, peer.self().incarnation.raw());
  cluster_.trace.log(index, "starts");
  seeds_.reset(peer);
  peer.core().start(peer.now(), seeds_.of(peer));
  if (peer.whole()) peer.whole()->start();
  clients_.on_start(peer);
  history_.on_start(peer);
  stepper_.finish_step(peer);
}

void Lifecycle::end_process(SimPeer& peer, bool power_loss) {
  if (peer.whole()) peer.whole()->on_end();
  checkers_.on_process_end(peer);
  cluster_.network.transport().ended(cluster_.now(), peer.index(), power_loss);
  monitors_.on_process_end(peer);
  peer.halt(power_loss);
  input_.discard(peer.index());
}

void Lifecycle::crash(std::uint32_t index, bool power_loss) {
  SimPeer& peer = cluster_.peers[index];
  if (!peer.up()) return;
  cluster_.trace.mix(1, index);
  cluster_.trace.log(index, "crashes");
  if (cluster_.disks.find(index)) cluster_.disks.crash(index);
  end_process(peer, power_loss);
  monitors_.failures().on_crash(peer);
}

void Lifecycle::leave(std::uint32_t index) {
  SimPeer& peer = cluster_.peers[index];
  if (!peer.staying()) return;
  resume(index);
  peer.begin_leaving();
  checkers_.on_leave(peer);
  if (peer.whole())
    peer.whole()->begin_close(leaving_time);
  else
    peer.core().leave(peer.now());
  stepper_.finish_step(peer);
  cluster_.scheduler.after(leaving_time, [this, process = peer.process()] {
    if (!cluster_.peers.up(process)) return;
    // Unfinished writes end with the process, or they would block those of the next one.
    if (const Disk* disk = cluster_.disks.find(process.peer); disk && !disk->idle())
      cluster_.disks.crash(process.peer);
    end_process(cluster_.peers[process.peer], false);
  });
}

void Lifecycle::pause(std::uint32_t index) {
  SimPeer& peer = cluster_.peers[index];
  if (!peer.staying()) return;
  peer.set_paused(cluster_.now(), true);
  cluster_.trace.log(index, "pauses");
  monitors_.failures().on_pause(peer);
}

void Lifecycle::resume(std::uint32_t index) {
  SimPeer& peer = cluster_.peers[index];
  if (!peer.paused()) return;
  peer.set_paused(cluster_.now(), false);
  cluster_.trace.log(index, "goes on");
  monitors_.failures().on_resume(peer);
  // The process reads its sockets before it runs its overdue timers.
  input_.flush(index);
  stepper_.clear_timer(peer);
  stepper_.set_timer(peer);
  monitors_.on_input_flushed(peer);
}

void Lifecycle::skew_clock(std::uint32_t index, Duration wall_offset, std::int64_t ppm) {
  SimPeer& peer = cluster_.peers[index];
  peer.clock().skew(wall_offset, ppm);
  if (peer.up() && !peer.paused()) stepper_.set_timer(peer);
}

void Lifecycle::heal() {
  for (const SimPeer& peer : cluster_.peers) resume(peer.index());
  for (const SimPeer& peer : cluster_.peers) {
    if (!peer.serving() || peer.core().links().size() > 0 || !seeds_.replenish(peer)) continue;
    peer.core().add_seeds(peer.now(), seeds_.of(peer));
    stepper_.finish_step(peer);
  }
}

}  // namespace boato::sim
