// SPDX-License-Identifier: Apache-2.0
#include "node/host/topology/roll_call.hpp"

#include "node/util/units.hpp"

namespace boato {

std::map<PeerId, report::Question> RollCall::to_all(const report::Question& question) const {
  std::map<PeerId, report::Question> questions;
  for (const Topology& view : views) questions.emplace(view.id, question);
  return questions;
}

RollCall call_roll(const Peer& peer, Duration within, const SurveyTopic& topic) {
  constexpr Duration time_per_node = std::chrono::milliseconds{20};
  const auto list = [&](Duration wait) {
    auto nodes = list_nodes(peer, wait);
    return nodes ? std::move(*nodes) : std::vector<NodeInfo>{};
  };
  // A guest may not have the register yet. A node lists its register without a pause.
  std::size_t known = list(Duration{0}).size();
  if (known == 0) known = list(std::min<Duration>(within, std::chrono::seconds{1})).size();
  RollCall roll;
  roll.within = bounded(within) + time_per_node * known;
  roll.views = peer.survey(roll.within, SIZE_MAX, topic);
  roll.nodes = list(Duration{0});
  return roll;
}

}  // namespace boato
