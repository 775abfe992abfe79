// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/group_report.hpp"

#include "node/util/printable.hpp"

namespace boato::gateway::kafka {

std::vector<LogGroup> coordinated_groups(const Coordinator& coordinator, const GroupStore& store,
                                         const TopicSettings& settings) {
  constexpr std::size_t groups_max = 2000, positions_max = 20'000;  // a node's report has a limit
  std::vector<LogGroup> groups;
  std::map<std::string, std::size_t, std::less<>> places;
  for (const std::string& name : store.names()) {
    if (groups.size() == groups_max || !coordinator.coordinates(name)) continue;
    const ConsumerGroup* loaded = coordinator.find(name);
    places[name] = groups.size();
    groups.push_back({"kafka", printable(name), loaded ? loaded->size() : 0});
  }
  std::size_t positions = 0;
  store.each_offset(0, [&](std::string_view group, const CommittedOffset& offset, std::uint64_t) {
    const auto place = places.find(group);
    if (place == places.end() || offset.offset < 0 || ++positions > positions_max) return;
    const std::int64_t done = std::max(offset.offset, settings.start({offset.topic, offset.index}));
    groups[place->second].positions.push_back(
        {offset.topic, static_cast<std::uint32_t>(offset.index), static_cast<std::uint64_t>(done)});
  });
  return groups;
}

}  // namespace boato::gateway::kafka
