// SPDX-License-Identifier: Apache-2.0
#include "node/host/topics/restored_copies.hpp"

#include "node/host/delivery/shared_batch.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>

namespace boato {

// A log with checkpoints is a state, so its readers need every event.
void hide_restored_copies(const PeerCore& core, const Delivery& delivery, SharedBatch& batch) {
  const TopicRecord* record = core.directory().find(delivery.topic);
  if (!record || !record->is_restored() || batch.publisher != record->creator ||
      record->contract.durability != Durability::disk || record->contract.hold == Hold::checkpoint)
    return;
  if (!std::exchange(batch.aimed, true)) batch.elsewhere.assign(batch.events.size(), false);
  std::vector<Attribute> attributes;
  for (std::uint32_t index = 0; index < batch.events.size(); ++index) {
    attributes.clear();
    if (wire::decode_attributes(batch.view(index).attributes, attributes) &&
        std::ranges::count(attributes, std::string_view{"$origin"}, &Attribute::name) > 0)
      batch.elsewhere[index] = true;
  }
}

}  // namespace boato
