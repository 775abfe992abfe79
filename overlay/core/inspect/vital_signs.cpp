// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/inspect/vital_signs.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/base/topic_table.hpp"
#include "overlay/sequencer/order_voter.hpp"

namespace boato {

VitalSigns vital_signs(Time now, const TopicTable& topics, const VitalSigns& before) {
  VitalSigns signs;
  signs.seen_edits = before.seen_edits;
  std::vector<const TopicState*> changed = topics.edited_since(signs.seen_edits);
  for (const TopicTag tag : before.suspicious)
    if (const TopicState* topic = topics.find(tag)) changed.push_back(topic);
  for (const TopicState* topic : changed) {
    for (const Suspect& suspect : topic->members().suspects()) {
      signs.suspects.insert(suspect.entry->id);
      signs.suspicious.insert(topic->tag);
    }
    if (const TopicState& whole = topic->application_topic(); whole.replica() && whole.on_disk())
      if (const ReplicaState state = replica_state(now, whole);
          state.missing + state.damaged + state.destroyed > 0) {
        signs.healing[whole.tag] = state;
        signs.suspicious.insert(whole.tag);
      }
    if (const OrderVoter* voter = topic->voter()) {
      const OrderVoterView log = voter->view();
      signs.sequencers[topic->tag] = {log.round, log.turn, log.holder};
    }
  }
  return signs;
}

}  // namespace boato
