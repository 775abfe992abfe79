// SPDX-License-Identifier: Apache-2.0
// What the surveying node has concluded, as its document states it: the load of links, the weak points, and
// the verdicts on an event. A file of release 0.4.0 or of the simulator has none of it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace boato {

struct NamedId {
  std::string id, name;
};

// As one end reports it.
struct ReportedLoad {
  std::string from, to;
  std::uint64_t sent = 0, received = 0, backlog = 0;  // The rates are in bytes per second.
  std::int64_t rtt_us = 0;
  bool saturated = false;
  std::vector<std::string> relays{}, delayed{};
  std::vector<std::pair<std::string, std::uint64_t>> topics{};
};

// A cut node has one end, and a single link two.
struct WeakSpot {
  std::vector<NamedId> ends, cut_off;
  std::vector<std::string> sites;
};

struct StatedVerdict {
  NamedId peer;
  bool answered = false;
  std::string subscription, verdict, detail;
  std::uint64_t count = 1;
};

struct Findings {
  bool has_weak_points = false, has_verdicts = false;
  // Each link once, as the end that sends more reports it. The key has the smaller id first.
  std::map<std::pair<std::string, std::string>, ReportedLoad> loads;
  std::vector<NamedId> leaves, silent;
  std::vector<WeakSpot> cut_nodes, single_links;
  std::vector<StatedVerdict> verdicts;
};

}  // namespace boato
