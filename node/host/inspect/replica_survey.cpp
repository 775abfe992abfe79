// SPDX-License-Identifier: Apache-2.0
#include <boato/peer.hpp>

#include <algorithm>

namespace boato {

Result<std::vector<ReplicaInfo>> Peer::replicas(std::string_view topic, Duration within) const {
  const std::vector<TopicInfo> all = topics();
  const auto info = std::ranges::find(all, topic, &TopicInfo::name);
  if (info == all.end())
    return Error{Errc::no_such,
                 "there is no topic " + std::string{topic} + "; run 'boato topic ls' to list the topics"};
  std::vector<ReplicaInfo> out;
  if (info->replicas.empty()) return out;
  const std::vector<Topology> answers =
      survey(within, info->replicas.size(), {.name = std::string{topic}, .replicas = true});
  for (const PeerId& replica : info->replicas) {
    const auto answer = std::ranges::find(answers, replica, &Topology::id);
    out.push_back({replica, info->replica_names.at(out.size()), false, {}});
    if (answer != answers.end()) out.back() = {replica, answer->name, true, answer->keeps};
  }
  return out;
}

}  // namespace boato
