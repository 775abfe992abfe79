// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/publish_driver.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

constexpr std::uint64_t burst_batch_events = 64;

}  // namespace

void PublishDriver::add(const PublisherPlan& plan, Time first_batch) {
  clients_.open(plan.peer, plan.topic, Use::publish);
  cluster_.scheduler.plan(first_batch, Happening::publish, publishers_.add(plan));
}

void PublishDriver::on_timer(std::uint32_t publisher) {
  const PublisherPlan& plan = publishers_.plan(publisher);
  if (cluster_.now() > plan.until) return;
  cluster_.scheduler.plan(cluster_.now() + std::max(plan.every, Duration{1}), Happening::publish, publisher);
  publish(publisher, plan.batch);
}

void PublishDriver::burst(std::uint64_t events) {
  for (std::uint32_t publisher = 0; publisher < publishers_.size(); ++publisher) {
    if (!cluster_.peers[publishers_.plan(publisher).peer].serving()) continue;
    for (std::uint64_t sent = 0; sent < events; sent += burst_batch_events)
      publish(publisher, static_cast<std::uint16_t>(std::min(events - sent, burst_batch_events)));
    return;
  }
}

void PublishDriver::probe(std::uint32_t events) {
  for (std::uint32_t publisher = 0; publisher < publishers_.size(); ++publisher)
    for (std::uint32_t sent = 0; sent < events; ++sent) publish(publisher, 1);
}

void PublishDriver::publish(std::uint32_t publisher, std::uint16_t events) {
  const SimPeer& peer = cluster_.peers[publishers_.plan(publisher).peer];
  const Publishers::Outcome outcome = publishers_.publish(publisher, events);
  if (outcome == Publishers::Outcome::skipped) return;
  if (outcome == Publishers::Outcome::rejected) return stepper_.finish_step(peer);
  monitors_.first_hops().begin(peer.index());
  stepper_.finish_step(peer);
  if (const std::optional<FirstHop> relay = triggers_.choose_relay(monitors_.first_hops().end())) {
    monitors_.latencies().orphaned(cluster_.now(), peer.index(), relay->part);
    lifecycle_.crash(relay->peer, true);
  }
}

}  // namespace boato::sim
