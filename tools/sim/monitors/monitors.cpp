// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/monitors/monitors.hpp"

#include "tools/sim/monitors/overlay_survey.hpp"

namespace boato::sim {
namespace {

constexpr Duration reunion_poll_interval = std::chrono::milliseconds{500};

}  // namespace

void Monitors::configure(const MonitorOptions& options) {
  latencies_ = {options.calm, options.trouble};
  failures_.watch_deaths(options.deaths);
  if (options.baselines)
    baselines_ = std::make_unique<Baselines>(baseline_view_, cluster_.network.conditions(),
                                             Rng{cluster_.options.seed}.fork("baselines"));
}

void Monitors::on_frame_sent(const Carried& frame) {
  reunion_.carried(cluster_.now(), frame, collector_.carried(frame));
}

void Monitors::on_published(const SimTopic& topic, const Publication& publication,
                            std::uint64_t payload_bytes) {
  if (baselines_ && topic.contract.reliability != Reliability::unreliable)
    baselines_->publish(cluster_.now(), publication);
  collector_.published(payload_bytes);
}

void Monitors::on_delivery(const SimPeer& peer, const Delivery& delivery, const Ghost::Heard& heard) {
  if (heard.fresh == 0 || heard.own || heard.early) return;
  const Time now = cluster_.now();
  collector_.delivered(now - heard.published, heard.fresh, delivery.hops);
  reunion_.delivered(now, heard.published, peer.index(), heard.fresh);
  const Conditions& conditions = cluster_.network.conditions();
  if (!conditions.is_slow(peer.index()) && !conditions.is_slow(heard.publisher))
    latencies_.delivered(now, heard.published, heard.publisher, ring_place(peer.id()), heard.fresh);
}

void Monitors::on_note(const SimPeer& peer, const Note& note) {
  collector_.note(note);
  failures_.on_note(peer, note);
}

void Monitors::on_input_flushed(const SimPeer& peer) {
  if (baselines_) baselines_->resumed(cluster_.now(), peer.index());
}

void Monitors::on_process_end(const SimPeer& peer) {
  if (baselines_) baselines_->ended(peer.index());
}

void Monitors::on_conditions_changed() {
  if (baselines_) baselines_->released(cluster_.now());
}

void Monitors::on_partition_end(std::uint32_t isolated) {
  reunion_.healed(cluster_.now(), isolated);
  poll_reunion();
}

void Monitors::poll_reunion() {
  if (!reunion_.one() && components(overlay_graph(cluster_.peers)) == 1)
    reunion_.one_component(cluster_.now());
  if (roster_coverage(cluster_) >= full_roster_coverage) reunion_.rosters_full(cluster_.now());
  if (!reunion_.one() || !reunion_.full())
    scheduler_.after(reunion_poll_interval, [this] { poll_reunion(); });
}

}  // namespace boato::sim
