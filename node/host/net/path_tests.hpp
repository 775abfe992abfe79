// SPDX-License-Identifier: Apache-2.0
// Finds path MTU black holes, which stall a TCP connection at its first full-sized packet. It tests links for
// `boato doctor net`, a link that has stalled, and the link that replaces a failed one. After a stall, the
// address is dialled with a small segment size. Loop thread only.
#pragma once

#include "node/host/net/connection.hpp"
#include "node/host/net/path_report.hpp"

#include <map>
#include <memory>
#include <span>
#include <vector>

namespace boato {

class PathTests {
 public:
  // Tests up to 32 links, those to nodes first. Returns the connections that have something to send.
  [[nodiscard]] std::vector<Connection*> start(Time now, std::span<const std::unique_ptr<Connection>> all);
  // The results since start(), and the black holes that were found shortly before.
  [[nodiscard]] PathReport report(Time now) const;

  // `stalled_at` is the time of a stall that has happened before a link could be tested.
  void before_connect(Time now, int fd, const Address& address, Time stalled_at) const;
  void on_up(Time now, Connection& c);
  // False: a test has stalled the connection, which must be closed.
  [[nodiscard]] bool on_tick(Time now, Connection& c);
  void on_down(Time now, Connection& c, bool is_fault);

 private:
  struct Path {
    PathResult result;
    Address remote{};
    LinkId tested_link{};  // Its test is running.
    Time changed_at{};
    Time passed_at = never;  // of the last test that nobody asked for
    Time stalled_at = never;
    bool is_asked = false;  // by the last start()
    bool is_due = false;    // The next link is tested.
  };

  Path& path_of(Time now, const Connection& c);
  void note_stall(Time now, Path& path, PathProbe::Step step);

  std::map<PeerId, Path> paths_;
  std::size_t left_out_ = 0;
};

}  // namespace boato
