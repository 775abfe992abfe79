// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/leaf_recorder.hpp"

#include "node/host/devices/device_message.hpp"
#include "overlay/fleet/node_register.hpp"

#include <algorithm>

namespace boato {
namespace {

// The pause between two visits of all leaves grows with their number, so that the visits take little time.
constexpr Duration leaf_visit_least = std::chrono::milliseconds{5},
                   leaf_visit_each = std::chrono::microseconds{200};
constexpr Duration sighting_refresh_every = std::chrono::minutes{10};
constexpr std::size_t sightings_refreshed_max = 64;

}  // namespace

// Null unless the table says that the device is connected to this peer.
const DeviceEntry* LeafRecorder::own_entry(const PeerId& device) const {
  const DeviceEntry* entry = table_.find(device);
  return entry && entry->record.sighting.is_connected && entry->record.sighting.parent == core_.self().id
             ? entry
             : nullptr;
}

// A leaf of release 0.4.0 sends no report. Later ones keep their known facts until it arrives.
report::DeviceFacts LeafRecorder::facts_of_handshake(const LinkInfo& link) const {
  const DeviceEntry* known = table_.find(link.peer);
  report::DeviceFacts facts = known ? known->record.sighting.facts : report::DeviceFacts{};
  if (const std::string name = network_.name_at(link.id); !name.empty()) facts.name = device_text(name);
  if (const auto is_previous = network_.uses_previous_key(link.id))
    facts.key = key_number(core_.self().key_prints, *is_previous);
  else if (known)
    facts.key = known->key();
  facts.keeps_identity = (link.flags & wire::flag_outbox) != 0;
  if ((link.flags & wire::flag_lists_devices) != 0) return facts;
  facts.release = "0.4.0";
  facts.outbox.reset();
  return facts;
}

// The clock orders the sightings of parents that have not heard of each other's. The known version orders the
// others, whatever the clocks say.
void LeafRecorder::record(Time now, const PeerId& device, Leaf& leaf) {
  const Self& self = core_.self();
  const DeviceEntry* known = table_.find(device);
  const std::uint64_t at_us = std::max<std::uint64_t>(self.wall_us(leaf.heard), 1);
  const std::uint64_t version = std::max(at_us, known ? known->record.sighting.version + 3 : 0);
  const bool is_first = !known || known->record.first_name.empty();
  const auto merged = table_.merge(
      {.id = device,
       .sighting = {version, true, false, at_us, self.id, device_text(self.name), leaf.facts},
       .first_us = is_first && !leaf.facts.name.empty() ? at_us : 0,
       .first_name = is_first ? leaf.facts.name : "",
       .keeps_identity = leaf.facts.keeps_identity || core_.access().grant_of(device) != nullptr},
      DeviceTable::Source::here);
  if (merged == DeviceTable::Merge::full)
    log_.line(now, LinkId{}, "devices.full",
              {.level = "warn", .peer = &device, .reason = "the device is not listed: forget retired ones"});
  leaf.recorded = leaf.heard;
  leaf.disputed = never;
}

void LeafRecorder::on_report(Time now, const LinkInfo& from, report::DeviceFacts facts, bool is_last) {
  if (is_closing_) return;
  facts.name = device_text(facts.name);
  facts.release = device_text(facts.release);
  Leaf& leaf = leaves_[from.peer];
  const bool is_same = leaf.link == from.id && leaf.facts == facts && own_entry(from.peer);
  leaf = {from.id, std::move(facts), now, leaf.recorded, never, is_last};
  if (!is_same) record(now, from.peer, leaf);
}

// A link can stay open for minutes after its leaf has moved on. So only a later frame proves that the leaf is
// still here.
void LeafRecorder::on_foreign_change(Time now, const PeerId& device) {
  const DeviceEntry* own = own_entry(device);
  if (const auto leaf = leaves_.find(device); leaf != leaves_.end())
    leaf->second.disputed = own && own->record.sighting.facts == leaf->second.facts ? never : now;
  else if (own)
    table_.disconnect(*own);
}

void LeafRecorder::end(const PeerId& device, const Leaf& leaf) {
  const DeviceEntry* own = own_entry(device);
  if (!own) return;
  if (leaf.is_last && !own->record.keeps_identity)
    table_.forget(*own);
  else
    table_.disconnect(*own, core_.self().wall_us(leaf.heard));
}

void LeafRecorder::follow_links(Time now) {
  for (const LinkId id : core_.leaves()) {
    const LinkInfo* link = core_.links().find(id);
    if (!link || link->is_keyless) continue;  // The holder of a ticket is no device.
    Leaf& leaf = leaves_[link->peer];
    if (leaf.link == id) continue;
    leaf = {id, facts_of_handshake(*link), link->last_heard};
    record(now, link->peer, leaf);
  }
  for (auto at = leaves_.begin(); at != leaves_.end();) {
    auto& [device, leaf] = *at;
    const LinkInfo* link = core_.links().find(leaf.link);
    if (link) leaf.heard = std::max(leaf.heard, link->last_heard);
    if (link && leaf.heard > leaf.disputed) record(now, device, leaf);
    if (!link) end(device, leaf);
    at = link ? std::next(at) : leaves_.erase(at);
  }
}

// After a crash of this peer, the list has only the contacts that it has passed on. A node passes on a fixed
// number, so that its idle traffic does not depend on the size of the fleet.
void LeafRecorder::refresh(Time now) {
  std::vector<std::pair<Time, PeerId>> stale;
  for (const auto& [device, leaf] : leaves_)
    if (leaf.heard > leaf.recorded && leaf.disputed == never) stale.emplace_back(leaf.recorded, device);
  std::ranges::sort(stale);
  if (core_.self().role != NodeRole::program) stale.resize(std::min(stale.size(), sightings_refreshed_max));
  for (const auto& [recorded, device] : stale) record(now, device, leaves_.at(device));
}

// Ends the sightings of this peer's last run, and those of parents that will not return. All peers write the
// same record for them.
void LeafRecorder::disconnect_orphans(Time now) {
  const std::uint64_t lease_us = program_lease.count(), now_us = core_.self().wall_us(now);
  std::vector<PeerId> orphans;
  for (const auto& [device, entry] : table_.all()) {
    const report::Sighting& sighting = entry.record.sighting;
    if (!sighting.is_connected || leaves_.contains(device)) continue;
    const NodeEntry* parent = core_.nodes().find(sighting.parent);
    const bool has_lapsed = !parent && core_.knows_nodes() && sighting.at_us + lease_us < now_us;
    if (sighting.parent == core_.self().id || has_lapsed || (parent && parent->has_ended()))
      orphans.push_back(device);
  }
  for (const PeerId& device : orphans)
    if (const DeviceEntry* entry = table_.find(device)) table_.disconnect(*entry);
}

void LeafRecorder::step(Time now, bool is_closing) {
  if (is_closing_) return;
  if (now >= follow_at_ || is_closing) {
    follow_links(now);
    follow_at_ = now + leaf_visit_least + leaf_visit_each * static_cast<Duration::rep>(leaves_.size());
  }
  if (is_closing) {
    is_closing_ = true;
    for (const auto& [device, leaf] : std::exchange(leaves_, {})) end(device, leaf);
  }
  if (now < refresh_at_) return;
  refresh_at_ = now + sighting_refresh_every;
  refresh(now);
  disconnect_orphans(now);
}

}  // namespace boato
