// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/storm.hpp"

#include <cstdlib>
#include <iomanip>
#include <iostream>
#include <numeric>

namespace boato::sim {

std::vector<int> storm_seeds(int count, int after) {
  const char* campaign = std::getenv("BOATO_STORM_SEEDS");
  std::vector<int> seeds(static_cast<std::size_t>(campaign ? std::stoi(campaign) : count));
  std::iota(seeds.begin(), seeds.end(), after + 1);
  return seeds;
}

std::string Storm::describe(const SeenEvent& event) {
  return "gets " + event.text + " of " + event.topic + ", seq " + std::to_string(event.id.seq) + ", number " +
         std::to_string(event.number);
}

std::string Storm::describe(const Gap& gap) {
  const std::string range = std::to_string(gap.first) + " to " + std::to_string(gap.last);
  return "gets a gap in " + gap.topic + ": " +
         (gap.between  ? gap.cause
          : gap.stream ? "seq " + range
                       : range);
}

std::string Storm::describe(const Status& status) {
  if (status.kind == Status::Kind::ready) return "is ready for " + status.topic;
  return status.detail.empty() ? "" : "is told about " + status.topic + ": " + status.detail;
}

void Storm::print_story() {
  for (const auto* processes : {&ended_, &peers_})
    for (const Process& process : *processes)
      for (const Seen& seen : process.heard ? std::span{process.heard->items} : std::span<const Seen>{})
        story_.push_back(
            {seen.at, process.peer, std::visit([](const auto& item) { return describe(item); }, seen.item)});
  std::ranges::stable_sort(story_, {}, &Line::at);
  for (const auto& [at, peer, text] : story_)
    if (!text.empty())
      std::cout << std::fixed << std::setprecision(3)
                << std::chrono::duration<double>{at.time_since_epoch()}.count() << ' '
                << (peer == no_peer ? "-" : std::to_string(peer)) << ' ' << text << '\n';
}

}  // namespace boato::sim
