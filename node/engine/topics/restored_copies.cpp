// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/restored_copies.hpp"

#include "node/engine/delivery/shared_batch.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/origin.hpp"

namespace boato {

// A log with checkpoints is a state, so its readers need every event.
void mark_restored_copies(const PeerCore& core, TopicTag topic, SharedBatch& batch) {
  if (batch.plain || (core.self().flags & (wire::flag_leaf | wire::flag_outbox)) == 0) return;
  const TopicRecord* record = core.directory().find(topic);
  if (!record || !record->is_restored() || batch.publisher != record->creator ||
      record->contract.durability != Durability::disk || record->contract.hold == Hold::checkpoint)
    return;
  std::vector<Attribute> attributes;
  for (std::uint32_t index = 0; index < batch.events.size(); ++index) {
    attributes.clear();
    batch.restored.push_back(wire::decode_attributes(batch.view(index).attributes, attributes) &&
                             wire::has_origin(attributes));
  }
}

}  // namespace boato
