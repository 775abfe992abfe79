// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/world.hpp"

namespace boato::sim {

void World::run_until(Time until) {
  Scheduler& scheduler = cluster_.scheduler;
  while (!checkers_.traffic().storm() && scheduler.heap().next_at() <= until) {
    const EventHeap::Entry entry = scheduler.heap().take();
    BOATO_CHECK(entry.at >= now());
    stepper_.prefetch();
    monitors_.on_advance(entry.at);
    scheduler.advance_to(entry.at);
    ++happenings_;
    dispatch(entry);
  }
  monitors_.on_advance(until);
  scheduler.advance_to(until);
}

void World::dispatch(const EventHeap::Entry& entry) {
  Transport& transport = cluster_.network.transport();
  switch (entry.what) {
    case Happening::timer: return stepper_.on_timer(peer(entry.subject));
    case Happening::arrival: return transport.on_arrival(now(), entry.subject);
    case Happening::stage: return transport.on_stage(now(), entry.subject);
    case Happening::look: return transport.on_look(now(), entry.subject);
    case Happening::leaves: return transport.on_leaves(now(), entry.subject);
    case Happening::publish: return publishing_.on_timer(entry.subject);
    case Happening::action: return cluster_.scheduler.run_action(entry.subject);
    case Happening::input:
      if (const auto index = cluster_.scheduler.run_input(entry.subject)) stepper_.finish_step(peer(*index));
      return;
    case Happening::crash:
      if (const ProcessId victim = triggers_.victim(entry.subject); peers().up(victim))
        lifecycle_.crash(victim.peer, false);
      return;
  }
}

// Frames that a partition has held back travel on.
void World::release_frames() {
  cluster_.network.transport().release(now());
  monitors_.on_conditions_changed();
}

void World::end_partition(std::uint32_t isolated) {
  release_frames();
  monitors_.on_partition_end(isolated);
}

void World::heal() {
  triggers_.disarm_reader_crashes();
  history_.stop_voluntary_moves();
  cluster_.network.conditions().heal();
  release_frames();
  lifecycle_.heal();
}

void World::check_at_rest() {
  checkers_.check_at_rest([this](Duration span) { run_until(now() + span); });
}

}  // namespace boato::sim
