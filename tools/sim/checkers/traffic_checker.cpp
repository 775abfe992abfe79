// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/traffic_checker.hpp"

#include "overlay/effects/link_table.hpp"
#include "overlay/wire/codec.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

// Both limits count frames per second and peer. At rest, a peer may send one more for every two links.
constexpr std::uint64_t storm_frame_rate = 20'000;
constexpr double idle_frame_rate_max = 4;

}  // namespace

void TrafficChecker::on_frame_sent() {
  if (cluster_.now() >= second_began_ + std::chrono::seconds{1}) {
    second_began_ = cluster_.now();
    frames_this_second_ = 0;
  }
  if (++frames_this_second_ <= storm_frame_rate * cluster_.peers.size() || storm_) return;
  storm_ = true;
  reporter_.violation("storm", "more than " + std::to_string(storm_frame_rate) + " frames/s of each peer");
}

// All simulated peers are honest and run the same version, so a rejected frame shows a bug.
void TrafficChecker::on_note(const SimPeer& peer, const Note& note) {
  const NetworkDials& dials = cluster_.network.conditions().dials;
  frames_tampered_ |= dials.vanish > 0 || dials.forge > 0;
  const bool rejected = note.counter == Counter::frames_malformed ||
                        note.counter == Counter::frames_unknown || note.counter == Counter::signatures_bad ||
                        note.counter == Counter::hops_exceeded;
  if (rejected && !frames_tampered_)
    reporter_.violation("honest", peer.index(),
                        "counts " + std::string{to_string(note.counter)} + " " + describe_current_frame());
}

std::string TrafficChecker::describe_current_frame() const {
  if (current_frame_.empty()) return "outside of a frame";
  wire::Cursor in{current_frame_};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  if (!wire::open_frame(in, kind, fields)) return "in a frame without a kind";
  return "in a frame " + std::string{name_of(kind)} + " of " + std::to_string(current_frame_.size()) +
         " bytes";
}

void TrafficChecker::check_idle(const Traffic& sent, Duration span) const {
  double running = 0, hops = 0;
  for (const SimPeer& peer : cluster_.peers) {
    if (!peer.up()) continue;
    ++running;
    // Each hop of a relayed link carries the link's frames.
    for (const LinkInfo& link : peer.core().links().all()) hops += 1 + link.relays;
  }
  if (running == 0) return;
  const double rate =
      static_cast<double>(sent.total_frames()) / (static_cast<double>(span.count()) / 1e6) / running;
  if (rate <= idle_frame_rate_max + hops / running / 2) return;
  const ReaderTable& readers = cluster_.readers;
  if (std::ranges::any_of(readers.all(),
                          [&](const SimReader& reader) { return readers.catching_up(reader); }))
    return;
  const auto commonest = static_cast<wire::Kind>(std::ranges::max_element(sent.frames) - sent.frames.begin());
  reporter_.violation("storm", std::to_string(static_cast<std::uint64_t>(rate)) +
                                   " frames/s of each peer at rest, most of them " +
                                   std::string{name_of(commonest)});
}

}  // namespace boato::sim
