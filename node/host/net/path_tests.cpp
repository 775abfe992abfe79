// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/path_tests.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>

namespace boato {
namespace {

using PathOutcome = PathResult::Outcome;

constexpr std::size_t tested_links_max = 32, known_paths_max = 256;
// Every IP path must carry segments of this size (RFC 9293, 3.7.1).
constexpr int small_segment_bytes = 536;
// A link that ends sooner after its last progress says nothing about the packet size.
constexpr Duration failed_link_stall_min = std::chrono::seconds{1};
constexpr Duration stall_reported_after = std::chrono::seconds{4};
constexpr Duration stall_closes_after = std::chrono::seconds{10};
// With the test, a link gets the 30 s that a congested one has for a PONG.
constexpr Duration stall_tested_after = std::chrono::seconds{20};
constexpr Duration retested_after = std::chrono::minutes{1};
constexpr Duration new_link_awaited_for = std::chrono::seconds{5};
constexpr Duration path_result_lasts = std::chrono::minutes{10};
constexpr Duration small_segments_last = std::chrono::hours{1};

bool is_within(Time now, Time event, Duration span) { return event != never && now - event < span; }

int segment_bytes_of(int fd) {
  int bytes = 0;
  socklen_t size = sizeof bytes;
  ::getsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &bytes, &size);
  return bytes;
}

// Devices pay for their bytes, so a test that nobody asked for fills few packets. A larger segment size than
// that of jumbo frames belongs to the loopback device, and says nothing about the path beyond a tunnel.
std::uint16_t least_padding_for(int fd) {
  constexpr int two_ethernet_frames = 3000;
  const int segment = segment_bytes_of(fd);
  return static_cast<std::uint16_t>(
      segment < PathProbe::padding_bytes_max ? std::max(segment, two_ethernet_frames) : two_ethernet_frames);
}

// A FIN would wait behind the lost packets, and the peer would keep the dead link until its next keep-alive.
void reset_on_close_if_stalled(int fd) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_retransmits < 2) return;
  const linger at_once{1, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
}

bool is_black_hole(PathOutcome outcome) {
  return outcome == PathOutcome::lost_outbound || outcome == PathOutcome::lost_inbound;
}

}  // namespace

PathTests::Path& PathTests::path_of(Time now, const Connection& c) {
  if (paths_.size() >= known_paths_max && !paths_.contains(c.peer))
    paths_.erase(std::ranges::min_element(paths_, {}, [](const auto& p) { return p.second.changed_at; }));
  Path& path = paths_[c.peer];
  path.result = {c.peer, c.name, c.remote_text(), path.result.outcome};
  path.remote = c.remote;
  path.changed_at = now;
  return path;
}

std::vector<Connection*> PathTests::start(Time now, std::span<const std::unique_ptr<Connection>> all) {
  std::vector<Connection*> chosen;
  for (const auto& c : all)
    if (c->stage == Connection::Stage::up && !c->is_guest) chosen.push_back(c.get());
  std::ranges::stable_sort(chosen, {}, &Connection::is_leaf);
  left_out_ = chosen.size() - std::min(chosen.size(), tested_links_max);
  chosen.resize(chosen.size() - left_out_);
  for (auto& [peer, path] : paths_) path.is_asked = false;
  for (Connection* c : chosen) {
    Path& path = path_of(now, *c);
    path.is_asked = true;
    if (path.tested_link == c->id) continue;
    const bool has_begun = c->link->start_probe(now, PathProbe::Step::small, PathProbe::padding_bytes_max);
    path.result.outcome = has_begun ? PathOutcome::unfinished : PathOutcome::unsupported;
    path.tested_link = has_begun ? c->id : LinkId{};
  }
  return chosen;
}

PathReport PathTests::report(Time now) const {
  PathReport report{.results = {}, .left_out = left_out_};
  for (const auto& [peer, path] : paths_) {
    const PathOutcome outcome = path.result.outcome;
    // An earlier event may have stalled the link. The test of the next link then shows the cause.
    const bool is_open = outcome == PathOutcome::unfinished || outcome == PathOutcome::silent;
    const bool awaits_link = path.is_due && now - path.changed_at < new_link_awaited_for;
    const bool is_running = is_open && (path.tested_link != LinkId{} || awaits_link);
    report.is_running = report.is_running || is_running;
    if (path.is_asked || (is_black_hole(outcome) && is_within(now, path.stalled_at, path_result_lasts)))
      report.results.push_back(path.result);
  }
  return report;
}

// The SYN announces the segment size, so it holds for both directions.
void PathTests::before_connect(Time now, int fd, const Address& address, Time stalled_at) const {
  const auto has_stalled = [&](const auto& entry) {
    return entry.second.remote == address && is_within(now, entry.second.stalled_at, small_segments_last);
  };
  if (is_within(now, stalled_at, small_segments_last) || std::ranges::any_of(paths_, has_stalled))
    ::setsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &small_segment_bytes, sizeof small_segment_bytes);
}

// The handshake has just shown that small packets pass.
void PathTests::on_up(Time now, Connection& c) {
  const auto known = paths_.find(c.peer);
  if (known == paths_.end() || !std::exchange(known->second.is_due, false)) return;
  if (c.link->start_probe(now, PathProbe::Step::outbound, least_padding_for(c.socket.fd())))
    path_of(now, c).tested_link = c.id;
}

void PathTests::note_stall(Time now, Path& path, PathProbe::Step step) {
  if (step == PathProbe::Step::small) {
    path.result.outcome = PathOutcome::silent;
    return;
  }
  path.result.outcome =
      step == PathProbe::Step::outbound ? PathOutcome::lost_outbound : PathOutcome::lost_inbound;
  path.stalled_at = now;
  path.passed_at = never;
}

bool PathTests::on_tick(Time now, Connection& c) {
  const PathProbe& probe = c.link->probe();
  // A leaf would otherwise notice a stalled upload only at its next keep-alive.
  if (c.link->meter().stalled_for(now) >= stall_tested_after)
    c.link->start_probe(now, PathProbe::Step::small, least_padding_for(c.socket.fd()));
  if (probe.step() == PathProbe::Step::none) return true;
  const auto known = paths_.find(c.peer);
  if (known != paths_.end() && known->second.tested_link == c.id) {
    Path& path = known->second;
    if (probe.step() == PathProbe::Step::passed) {
      const bool is_reduced =
          path.stalled_at != never && segment_bytes_of(c.socket.fd()) <= small_segment_bytes;
      path.result.outcome = is_reduced ? PathOutcome::small_segments : PathOutcome::passed;
      if (!is_reduced) path.stalled_at = never;
      path.passed_at = path.is_asked ? never : now;
      path.tested_link = LinkId{};
    } else if (probe.stalled_for(now) >= stall_reported_after) {
      note_stall(now, path, probe.step());
    }
  }
  return probe.stalled_for(now) < stall_closes_after;
}

void PathTests::on_down(Time now, Connection& c, bool is_fault) {
  if (is_fault) reset_on_close_if_stalled(c.socket.fd());
  const auto known = paths_.find(c.peer);
  const bool was_tested = known != paths_.end() && known->second.tested_link == c.id;
  // Only the end that dials can choose the segment size.
  if (!was_tested && !(is_fault && c.link->role() == Link::Role::initiator)) return;
  Path& path = path_of(now, c);
  const PathProbe& probe = c.link->probe();
  if (was_tested) path.tested_link = LinkId{};
  if (was_tested && is_fault && probe.stalled_for(now) >= failed_link_stall_min)
    note_stall(now, path, probe.step());
  path.is_due = was_tested || !is_within(now, path.passed_at, retested_after);
}

}  // namespace boato
