// SPDX-License-Identifier: Apache-2.0
// The short summary of a run, in the terms of an operator.
#pragma once

#include "tools/sim/metrics/collector.hpp"
#include "tools/sim/monitors/link_meter.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace boato::sim {

struct Summary {
  struct Link {
    std::string from, to;
    double bytes_per_s = 0;
  };
  struct Node {
    std::string name;
    double sent_bytes_per_s = 0, received_bytes_per_s = 0;
  };

  // A delivery is one event at one subscriber.
  std::uint64_t events = 0, expected = 0, delivered = 0;
  Duration latency_p50{}, latency_p99{}, latency_max{};
  double hops_mean = 0;
  std::uint64_t hops_max = 0;
  double bytes_per_s = 0;  // All peers together send so much.
  std::vector<Link> busiest_links;
  std::vector<Node> busiest_nodes;

  void set_timing(const Histogram& latency_us, const Histogram& hops);
  void set_load(std::vector<LinkRate> links, const std::function<std::string(std::uint32_t)>& name_of_peer);
};

// The rows for delivery, latency, hops, traffic, and the busiest links and nodes.
[[nodiscard]] std::string summary_rows(const Summary& summary);
// Control characters in `text` are escaped, so it may contain untrusted names.
[[nodiscard]] std::string summary_row(std::string_view label, std::string_view text);

[[nodiscard]] std::string rounded_time(Duration time);  // "1.5 ms", "2.0 s"
// "1 node", "2,000 nodes". `plural` defaults to the noun with an s.
[[nodiscard]] std::string counted(std::uint64_t count, std::string_view noun, std::string_view plural = {});
// "99.9 %". It is "100 %" only if nothing is missing.
[[nodiscard]] std::string percentage(std::uint64_t part, std::uint64_t whole);
// "a, b, c and 7 more"
[[nodiscard]] std::string first_names(const std::vector<std::string>& names);

}  // namespace boato::sim
