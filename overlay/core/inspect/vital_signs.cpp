// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/inspect/vital_signs.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/base/topic_table.hpp"

namespace boato {

VitalSigns vital_signs(const TopicTable& topics) {
  VitalSigns signs;
  for (const auto& topic : topics.all()) {
    for (const Suspect& suspect : topic->members().suspects()) signs.suspects.insert(suspect.entry->id);
    if (const OrderVoter* voter = topic->voter()) {
      const OrderVoterView log = voter->view();
      signs.sequencers[topic->tag] = {log.round, log.turn, log.holder};
    }
  }
  return signs;
}

}  // namespace boato
