// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/device_table.hpp"

#include "node/host/devices/device_invitation.hpp"
#include "node/util/printable.hpp"
#include "overlay/base/mix.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t device_text_max = 64, evicted_devices_max = 2000;
// Higher numbers would overflow a time, or leave no room for a later version.
constexpr std::uint64_t device_number_max = std::uint64_t{1} << 62;

bool is_device_text(std::string_view text) { return text.size() <= device_text_max && is_text(text); }

bool is_valid_record(const report::DeviceRecord& record) {
  const report::Sighting& sighting = record.sighting;
  return record.id != PeerId{} && sighting.version < device_number_max &&
         sighting.at_us < device_number_max && is_device_text(sighting.facts.name) &&
         is_device_text(sighting.facts.release) && is_device_text(sighting.parent_name) &&
         is_device_text(record.first_name);
}

void join_records(report::DeviceRecord& record, const report::DeviceRecord& known) {
  if (known.sighting > record.sighting) record.sighting = known.sighting;
  if (known.first_us != 0 && (record.first_us == 0 || std::tie(known.first_us, known.first_name) <
                                                          std::tie(record.first_us, record.first_name))) {
    record.first_us = known.first_us;
    record.first_name = known.first_name;
  }
  record.keeps_identity = record.keeps_identity || known.keeps_identity;
  if (known.invitation > record.invitation) record.invitation = known.invitation;
}

}  // namespace

std::string device_text(std::string_view text) {
  std::string fitting = is_text(text) ? std::string{text} : printable(text);
  fitting.resize(std::min(fitting.size(), device_text_max));
  while (!is_text(fitting)) fitting.pop_back();
  return fitting;
}

const DeviceEntry* DeviceTable::find(const PeerId& id) const {
  const auto at = entries_.find(id);
  return at == entries_.end() ? nullptr : &at->second;
}

std::set<PeerId> DeviceTable::named(const std::string& name) const {
  std::set<PeerId> ids;
  if (name.empty()) return ids;
  const PeerId lowest{};
  for (auto at = by_name_.lower_bound(NameKey{name, lowest}); at != by_name_.end() && (*at)->name() == name;
       ++at)
    ids.insert((*at)->record.id);
  for (auto at = former_names_.lower_bound({name, lowest}); at != former_names_.end() && at->first == name;
       ++at)
    ids.insert(at->second);
  return ids;
}

bool DeviceTable::accepts_invitation(const report::DeviceRecord& record, Source source) const {
  const auto invitation = read_device_invitation(record.invitation);
  return invitation && invitation->device == record.id && invitation->authority == authority_ &&
         is_device_text(invitation->name) &&
         (source == Source::file || device_invitation_holds(network_, record.invitation));
}

DeviceTable::Merge DeviceTable::merge(report::DeviceRecord record, Source source, const PeerId& from) {
  if (!is_valid_record(record)) return Merge::invalid;
  const DeviceEntry* known = find(record.id);
  const bool has_new_invitation =
      !record.invitation.empty() && (!known || known->record.invitation != record.invitation);
  if (has_new_invitation && !accepts_invitation(record, source)) record.invitation.clear();
  if (record.invitation.empty() && record.sighting.at_us == 0) return Merge::invalid;
  record.keeps_identity = record.keeps_identity || !record.invitation.empty();
  bool is_outdated = false;
  if (const auto evicted = evicted_.find(record.id); !known && evicted != evicted_.end()) {
    is_outdated = evicted->second.sighting > record.sighting;
    join_records(record, evicted->second);
  }
  if (known) {
    join_records(record, known->record);
    if (record == known->record) return Merge::same;
    unlist(*known);
  } else if (record.invitation.empty() && !record.sighting.is_forgotten && uninvited_ >= limits_.uninvited) {
    return Merge::full;
  }
  const bool was_known = known != nullptr;
  DeviceEntry& entry = entries_[record.id];
  entry.record = record;
  relist(entry);
  evict(record.sighting.facts.name);
  // Neighbours would pass a record around for ever if its immediate eviction were news.
  if (!was_known && !is_outdated && !entries_.contains(record.id)) return Merge::same;
  if (source == Source::file) return Merge::changed;
  // The sender of an outdated record needs the correction too.
  changes_.push_back(
      {std::move(record), is_outdated ? Source::pushed : source, is_outdated ? PeerId{} : from});
  return Merge::changed;
}

// The version rises by the least amount, so that the sighting of a later parent wins.
void DeviceTable::disconnect(const DeviceEntry& entry, std::uint64_t last_contact_us) {
  report::DeviceRecord record = entry.record;
  ++record.sighting.version;
  record.sighting.is_connected = false;
  record.sighting.at_us = std::max(record.sighting.at_us, last_contact_us);
  merge(std::move(record), Source::here);
}

void DeviceTable::forget(const DeviceEntry& entry) {
  if (entry.record.sighting.is_forgotten) return;
  report::DeviceRecord record = entry.record;
  // It also replaces a disconnection that is on its way.
  record.sighting.version += 2;
  record.sighting.is_connected = false;
  record.sighting.is_forgotten = true;
  merge(std::move(record), Source::here);
}

void DeviceTable::unlist(const DeviceEntry& entry) {
  const report::Sighting& sighting = entry.record.sighting;
  digest_ ^= entry.hash;
  by_name_.erase(&entry);
  for (const std::string* name : {&entry.invited_as, &entry.record.first_name})
    former_names_.erase({*name, entry.record.id});
  if (entry.is_invited()) return;
  uninvited_ -= sighting.is_forgotten ? 0 : 1;
  runs_.erase({entry.name(), sighting.is_connected, sighting.at_us, entry.record.id});
  temporary_.erase({sighting.at_us, entry.record.id});
  forgotten_.erase({sighting.at_us, entry.record.id});
}

void DeviceTable::relist(DeviceEntry& entry) {
  const report::DeviceRecord& record = entry.record;
  const report::Sighting& sighting = record.sighting;
  if (auto invitation = read_device_invitation(record.invitation)) {
    entry.invited_as = std::move(invitation->name);
    entry.invited_key = invitation->key;
    entry.expires_us = invitation->expires_us;
  }
  entry.hash = mix_text(0, report::encode(record));
  digest_ ^= entry.hash;
  by_name_.insert(&entry);
  for (const std::string* name : {&entry.invited_as, &entry.record.first_name})
    if (!name->empty() && *name != entry.name()) former_names_.emplace(*name, record.id);
  if (entry.is_invited()) return;
  if (sighting.is_forgotten) {
    forgotten_.emplace(sighting.at_us, record.id);
    return;
  }
  ++uninvited_;
  if (record.keeps_identity) return;
  runs_.emplace(entry.name(), sighting.is_connected, sighting.at_us, record.id);
  if (!sighting.is_connected) temporary_.emplace(sighting.at_us, record.id);
}

void DeviceTable::erase(PeerId id) {
  const auto at = entries_.find(id);
  unlist(at->second);
  if (evicted_.insert_or_assign(id, std::move(at->second.record)).second) eviction_order_.push_back(id);
  entries_.erase(at);
  if (eviction_order_.size() <= evicted_devices_max) return;
  evicted_.erase(eviction_order_.front());
  eviction_order_.pop_front();
}

// An offline device that does not keep its identity gives way to a later run with its name.
void DeviceTable::evict(const std::string& name) {
  for (;;) {
    const auto oldest = runs_.lower_bound({name, false, 0, PeerId{}});
    const auto later = oldest == runs_.end() ? oldest : std::next(oldest);
    if (later == runs_.end() || std::get<std::string>(*later) != name || std::get<bool>(*oldest)) break;
    erase(std::get<PeerId>(*oldest));
  }
  while (temporary_.size() > limits_.temporary) erase(temporary_.begin()->second);
  while (forgotten_.size() > limits_.forgotten) erase(forgotten_.begin()->second);
}

}  // namespace boato
