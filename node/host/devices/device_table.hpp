// SPDX-License-Identifier: Apache-2.0
// One peer's copy of the device list. Tables that have exchanged their records are equal, in whichever order
// the records came.
#pragma once

#include "node/host/inspect/device_report.hpp"
#include "overlay/base/strong.hpp"

#include <deque>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace boato {

struct DeviceEntry {
  report::DeviceRecord record;
  std::string invited_as{};  // These three are from the record's invitation.
  std::uint64_t invited_key = 0, expires_us = 0;
  std::uint64_t hash = 0;

  [[nodiscard]] bool is_invited() const { return !record.invitation.empty(); }
  [[nodiscard]] bool was_seen() const { return record.sighting.at_us != 0; }
  [[nodiscard]] const std::string& name() const {
    return was_seen() ? record.sighting.facts.name : invited_as;
  }
  [[nodiscard]] std::uint64_t key() const { return was_seen() ? record.sighting.facts.key : invited_key; }
};

// Invited devices count towards none of these, because only the authority can add them.
struct DeviceLimits {
  std::size_t uninvited = 100'000;  // Further ones are refused.
  std::size_t temporary = 1'000;    // Offline devices that do not keep their identity. The oldest ones go.
  std::size_t forgotten = 10'000;   // Their records keep an outdated copy from listing them again.
};

class DeviceTable {
 public:
  enum class Source : std::uint8_t {
    here,
    pushed,
    fetched,
    file,  // Signatures are not checked again, and the change is not noted.
  };
  enum class Merge : std::uint8_t { changed, same, full, invalid };
  struct Change {
    report::DeviceRecord record;  // The table may have evicted it since.
    Source source{};
    PeerId from{};
  };
  using NameKey = std::pair<std::string_view, const PeerId&>;
  struct ByName {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard library's name
    static NameKey key(const DeviceEntry* entry) { return {entry->name(), entry->record.id}; }
    static NameKey key(const NameKey& given) { return given; }
    bool operator()(const auto& a, const auto& b) const { return key(a) < key(b); }
  };

  DeviceTable(const NetworkId& network, const std::optional<PeerId>& authority,
              const DeviceLimits& limits = {})
      : network_{network}, authority_{authority}, limits_{limits} {}
  DeviceTable(const DeviceTable&) = delete;
  DeviceTable& operator=(const DeviceTable&) = delete;

  // An invitation that is not from this overlay's authority is left out of the record.
  Merge merge(report::DeviceRecord record, Source source, const PeerId& from = {});
  // Replaces the sighting of a listed device by one that says that its link has ended.
  void disconnect(const DeviceEntry& entry, std::uint64_t last_contact_us = 0);
  void forget(const DeviceEntry& entry);

  [[nodiscard]] const DeviceEntry* find(const PeerId& id) const;
  [[nodiscard]] const std::map<PeerId, DeviceEntry>& all() const { return entries_; }
  [[nodiscard]] const std::set<const DeviceEntry*, ByName>& by_name() const { return by_name_; }
  // The devices that have this as their present or first name, or as that of their invitation.
  [[nodiscard]] std::set<PeerId> named(const std::string& name) const;
  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  [[nodiscard]] std::size_t uninvited() const { return uninvited_; }
  [[nodiscard]] const DeviceLimits& limits() const { return limits_; }
  [[nodiscard]] bool has_changes() const { return !changes_.empty(); }
  [[nodiscard]] std::vector<Change> take_changes() { return std::exchange(changes_, {}); }

 private:
  using Aged = std::set<std::pair<std::uint64_t, PeerId>>;
  using Run = std::tuple<std::string, bool, std::uint64_t, PeerId>;  // name, is connected, time, id

  [[nodiscard]] bool accepts_invitation(const report::DeviceRecord& record, Source source) const;
  // Every change of an entry runs between these two.
  void unlist(const DeviceEntry& entry);
  void relist(DeviceEntry& entry);
  void erase(PeerId id);
  void evict(const std::string& name);

  const NetworkId network_;
  const std::optional<PeerId> authority_;
  const DeviceLimits limits_;
  std::map<PeerId, DeviceEntry> entries_;
  std::set<const DeviceEntry*, ByName> by_name_;
  std::set<std::pair<std::string, PeerId>> former_names_;
  std::set<Run> runs_;  // of the devices that do not keep their identity
  Aged temporary_, forgotten_;
  // The last evicted records. Without them, an older record of such a device would be news again, and the two
  // could chase each other around a cycle of neighbours for ever.
  std::map<PeerId, report::DeviceRecord> evicted_;
  std::deque<PeerId> eviction_order_;
  std::size_t uninvited_ = 0;
  std::uint64_t digest_ = 0;
  std::vector<Change> changes_;
};

// The text as a field of a record: valid UTF-8 of at most 64 bytes.
[[nodiscard]] std::string device_text(std::string_view text);

}  // namespace boato
