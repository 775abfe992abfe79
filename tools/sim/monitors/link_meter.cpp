// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/monitors/link_meter.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato::sim {

std::vector<LinkRate> LinkMeter::rates() const {
  const Transport& transport = cluster_.network.transport();
  const std::vector<std::uint64_t>& sent = transport.sent_bytes();
  const double period = std::chrono::duration<double>{cluster_.now() - began_}.count();
  std::vector<LinkRate> connections;
  for (std::uint32_t line = 0; line < sent.size() && period > 0; ++line) {
    const std::uint64_t bytes = sent[line] - (line < before_.size() ? before_[line] : 0);
    if (bytes == 0) continue;
    const auto ends = transport.ends(LinkId{line / 2 + 1});
    connections.push_back({ends[line % 2], ends[1 - line % 2], static_cast<double>(bytes) / period});
  }
  const auto ends_of = [](const LinkRate& rate) { return std::pair{rate.from, rate.to}; };
  std::ranges::stable_sort(connections, {}, ends_of);
  std::vector<LinkRate> links;
  for (const LinkRate& connection : connections) {
    if (!links.empty() && ends_of(links.back()) == ends_of(connection))
      links.back().bytes_per_s += connection.bytes_per_s;
    else
      links.push_back(connection);
  }
  return links;
}

}  // namespace boato::sim
