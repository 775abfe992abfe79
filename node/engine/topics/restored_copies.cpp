// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/restored_copies.hpp"

#include "node/engine/delivery/shared_batch.hpp"
#include "node/util/start_text.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/origin.hpp"

namespace boato {

namespace {

// LateEvents copies within one incarnation, and a restore or an outbox never does.
void mark_late_copies(SharedBatch& batch) {
  std::vector<Attribute> attributes;
  for (std::uint32_t index = 0; index < batch.events.size(); ++index) {
    const Bytes encoded = batch.view(index).attributes;
    if (std::ranges::search(encoded, bytes(wire::origin_attribute)).empty() ||
        !wire::decode_attributes(encoded, attributes))
      continue;
    const auto origin = std::ranges::find(attributes, wire::origin_attribute, &Attribute::name);
    const auto* text = origin == attributes.end() ? nullptr : std::get_if<std::string_view>(&origin->value);
    const auto id = text ? parse_event_id(*text) : std::nullopt;
    if (!id || id->publisher != batch.publisher || id->incarnation != batch.incarnation) continue;
    batch.restored.resize(batch.events.size());
    batch.restored[index] = true;
  }
}

}  // namespace

void mark_copies_of_implicit_events(const PeerCore& core, TopicTag topic, SharedBatch& batch) {
  const TopicRecord* record = core.directory().find(topic);
  if (record && !wire::is_decided(record->contract)) mark_late_copies(batch);
}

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
