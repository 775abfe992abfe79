// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/checkers.hpp"

namespace boato::sim {

void Checkers::on_process_end(const SimPeer& peer) {
  quorum_.on_process_end(peer);
  ghost_.ended(cluster_.now(), peer.index());
}

void Checkers::on_reader_opened(const SimReader& reader) {
  history_.on_reader_opened(reader);
  const std::uint32_t topic = cluster_.topics[reader.topic].ghost_index;
  ghost_.opened(cluster_.now(), reader.process.peer, topic, reader.id, reader.durable);
  if (reader.filter) ghost_.filtered(cluster_.now(), reader.process.peer, topic, *reader.filter, reader.id);
}

void Checkers::before_frame(const SimPeer& peer, const Frame& frame) {
  delivery_.on_frame(peer, frame);
  traffic_.set_current_frame(frame.bytes);
}

std::optional<Ghost::Heard> Checkers::on_delivery(const SimPeer& peer, const Delivery& delivery) {
  if (ghost_.is_glimpse(delivery.topic, delivery.order, delivery.reader)) {
    ghost_.glimpsed(peer.index(), delivery);
    return std::nullopt;
  }
  const Ghost::Heard heard = delivery_.on_delivery(peer, delivery);
  quorum_.on_delivery(peer, delivery);
  if (delivery.reader != ReaderId{}) fencing_.on_events(peer, delivery.reader);
  return heard;
}

bool Checkers::on_gap(const SimPeer& peer, const GapNotice& gap) {
  if (gap.reason == GapReason::not_for_you) {
    ghost_.not_for(cluster_.now(), peer.index(), gap);
    return false;
  }
  if (ghost_.is_glimpse(gap.topic, gap.order, gap.reader)) return false;
  delivery_.on_gap(peer, gap);
  durability_.on_gap(peer, gap);
  if (gap.reader != ReaderId{}) fencing_.on_events(peer, gap.reader);
  return true;
}

void Checkers::on_notice(const SimPeer& peer, const TopicNotice& notice) {
  delivery_.on_notice(peer, notice);
  durability_.on_notice(peer, notice);
  outboxes_.on_notice(peer, notice);
  quorum_.on_notice(notice);
  history_.on_notice(peer, notice);
  fencing_.on_notice(peer, notice);
}

void Checkers::on_ordered(const SimPeer& peer, const OrderedNotice& ordered) {
  ghost_.ordered(cluster_.now(), peer.index(), peer.self().incarnation, ordered);
}

void Checkers::check_at_rest(const std::function<void(Duration)>& wait) {
  while (overlay_.sample_links()) wait(OverlayChecker::sample_interval);
  overlay_.check_connected();
  rosters_.check();
  overlay_.check_directories();
}

void Checkers::check_end() {
  quorum_.excuse_topics_without_quorum();
  if (cluster_.options.long_faults_end) quorum_.check_progress();
  ghost_.judge(cluster_.now());
  durability_.check_end();
  outboxes_.check_end();
  history_.check_end();
  overlay_.check_limits();
}

}  // namespace boato::sim
