// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/key_print.hpp"
#include "node/host/devices/device_gossip.hpp"
#include "node/host/devices/device_invitation.hpp"
#include "overlay/base/mix.hpp"
#include "overlay/base/rng.hpp"

#include <gtest/gtest.h>

#include <cstring>
#include <deque>

namespace boato {
namespace {

using DeviceSource = DeviceTable::Source;
using DeviceMerge = DeviceTable::Merge;

PeerId device_number(std::uint64_t number) {
  PeerId id;
  const std::uint64_t mixed = mix(number + 1);
  std::memcpy(id.raw.data(), &mixed, sizeof mixed);
  return id;
}

report::DeviceRecord sighted(std::uint64_t number, std::uint64_t at, const std::string& name,
                             bool keeps_identity = true, bool is_connected = false) {
  return {device_number(number), {at, is_connected, false, at, {}, {}, {name}}, at, name, keeps_identity};
}

TEST(DeviceTable, KeepsTheFirstNameAndTheLatestSighting) {
  const std::array records{sighted(1, 10, "pump7"), sighted(1, 20, "other", false)};
  for (const std::size_t first : {0U, 1U}) {
    DeviceTable table{{}, {}};
    table.merge(records.at(first), DeviceSource::pushed);
    table.merge(records.at(1 - first), DeviceSource::pushed);
    const DeviceEntry& entry = *table.find(device_number(1));
    EXPECT_EQ(entry.name(), "other");
    EXPECT_EQ(entry.record.first_name, "pump7");
    EXPECT_TRUE(entry.record.keeps_identity);
    for (const char* name : {"pump7", "other"}) EXPECT_EQ(table.named(name), std::set{device_number(1)});
  }
}

TEST(DeviceTable, TemporaryDevicesDoNotFillIt) {
  DeviceTable table{{}, {}, {.uninvited = 20, .temporary = 5, .forgotten = 2}};
  table.merge(sighted(0, 1, "kept"), DeviceSource::here);
  for (std::uint64_t n = 1; n < 100; ++n)
    table.merge(sighted(n, n, std::to_string(n), false), DeviceSource::here);
  EXPECT_EQ(table.all().size(), 6U);
  for (std::uint64_t n = 100; n < 200; ++n) table.merge(sighted(n, n, "kiosk", false), DeviceSource::here);
  EXPECT_NE(table.find(device_number(0)), nullptr);
  EXPECT_NE(table.find(device_number(99)), nullptr);
  EXPECT_EQ(table.merge(sighted(150, 150, "kiosk", false), DeviceSource::pushed), DeviceMerge::same);
  for (std::uint64_t n = 200; n < 214; ++n) table.merge(sighted(n, n, "kiosk"), DeviceSource::here);
  EXPECT_EQ(table.merge(sighted(214, 214, "last"), DeviceSource::here), DeviceMerge::full);
  for (std::uint64_t n = 200; n < 214; ++n) table.forget(*table.find(device_number(n)));
  EXPECT_EQ(table.all().size(), 8U);
}

TEST(DeviceTable, TakesInvitationsOnlyFromItsAuthority) {
  const Key32 authority{1}, stranger{2};
  const PeerId id = device_number(1);
  const auto invited = [&](const Key32& key, const PeerId& device) {
    return report::DeviceRecord{.id = id,
                                .invitation = sign_device_invitation(key, {}, {device, "pump7", 7, 9})};
  };
  DeviceTable table{{}, peer_of(authority), {.uninvited = 0}};
  report::DeviceRecord altered = invited(authority, id);
  altered.invitation.at(altered.invitation.find("pump7")) = 'd';
  for (const auto& record : {invited(stranger, id), invited(authority, device_number(2)), altered})
    EXPECT_EQ(table.merge(record, DeviceSource::pushed), DeviceMerge::invalid);
  EXPECT_EQ(table.merge(invited(authority, id), DeviceSource::pushed), DeviceMerge::changed);
  table.merge(sighted(1, 5, "other"), DeviceSource::pushed);
  table.forget(*table.find(id));
  EXPECT_EQ(table.find(id)->invited_as, "pump7");
  EXPECT_EQ(table.merge(invited(authority, id), DeviceSource::here), DeviceMerge::same);
}

// Peers in a ring, whose links can be cut.
class DeviceRing {
 public:
  explicit DeviceRing(std::size_t size, const DeviceLimits& limits = {}) {
    for (std::size_t n = 0; n < size; ++n) {
      DeviceTable& table = tables.emplace_back(NetworkId{}, std::nullopt, limits);
      gossips_.emplace_back(table, [this, n](const PeerId& to, std::string_view message) {
        sent_bytes += message.size();
        if (is_linked(n, to.raw[0])) flying_.push_back({n, to.raw[0], std::string{message}});
        return is_linked(n, to.raw[0]);
      });
      links.emplace_back(1);
    }
  }

  void run(Duration span) {
    for (const Time end = now_ + span; now_ < end; now_ += std::chrono::milliseconds{50}) {
      for (const Message& message : std::exchange(flying_, {}))
        if (is_linked(message.from, message.to)) {
          EXPECT_TRUE(gossips_[message.to].on_message(now_, id_of(message.from), bytes(message.content)));
        }
      for (std::size_t n = 0; n < tables.size(); ++n) step(n);
    }
  }

  [[nodiscard]] bool agrees() const {
    return std::ranges::all_of(tables, [&](const DeviceTable& table) {
      return std::ranges::equal(table.all(), tables.front().all(), [](const auto& a, const auto& b) {
        return a.second.record == b.second.record;
      });
    });
  }

  std::deque<DeviceTable> tables;
  std::vector<LinkId> links;  // from each peer to the next; zero: it is cut
  std::size_t sent_bytes = 0;

 private:
  struct Message {
    std::size_t from, to;
    std::string content;
  };

  static PeerId id_of(std::size_t n) { return PeerId{{static_cast<std::uint8_t>(n), 1}}; }
  [[nodiscard]] LinkId link_of(std::size_t a, std::size_t b) const {
    if ((a + 1) % links.size() == b) return links[a];
    return (b + 1) % links.size() == a ? links[b] : LinkId{};
  }
  [[nodiscard]] bool is_linked(std::size_t a, std::size_t b) const { return link_of(a, b) != LinkId{}; }

  void step(std::size_t n) {
    std::map<PeerId, DeviceGossip::Neighbour> neighbours;
    for (std::size_t other = 0; other < links.size(); ++other)
      if (is_linked(n, other)) neighbours[id_of(other)] = {link_of(n, other)};
    gossips_[n].set_neighbours(neighbours);
    for (const DeviceTable::Change& change : tables[n].take_changes()) gossips_[n].on_change(now_, change);
    gossips_[n].step(now_);
  }

  std::deque<DeviceGossip> gossips_;
  std::vector<Message> flying_;
  Time now_{};
};

TEST(DeviceGossip, ConvergesAfterPartitionsAndThenSendsNothing) {
  // With seed 3, a change makes room for an evicted record. With 386, an evicted record meets an older one.
  for (const std::uint64_t seed : {1U, 2U, 3U, 4U, 386U}) {
    Rng rng{seed};
    DeviceRing ring{5, {.temporary = 6, .forgotten = 4}};
    std::uint32_t last_link = 1;
    for (std::uint64_t time = 1; time < 200; ++time) {
      DeviceTable& table = ring.tables[rng.below(5)];
      const std::uint64_t device = rng.below(60);
      if (const DeviceEntry* entry = table.find(device_number(device)); entry && rng.below(4) == 0)
        table.forget(*entry);
      else
        table.merge(sighted(device, 10 * time, std::to_string(device % 20), device < 20, rng.below(2) == 0),
                    DeviceSource::here);
      if (rng.below(8) == 0) ring.links[rng.below(5)] = LinkId{rng.below(3) == 0 ? ++last_link : 0};
      ring.run(std::chrono::milliseconds{50});
    }
    for (LinkId& link : ring.links)
      if (link == LinkId{}) link = LinkId{++last_link};
    ring.run(std::chrono::seconds{60});
    EXPECT_TRUE(ring.agrees()) << seed;
    ring.sent_bytes = 0;
    ring.run(std::chrono::seconds{10});
    EXPECT_EQ(ring.sent_bytes, 0U) << seed;
  }
}

TEST(DeviceGossip, AChangeCostsTheSameInALargeList) {
  const auto cost_of_change = [](std::uint64_t devices) {
    DeviceRing ring{3};
    for (std::uint64_t n = 0; n < devices; ++n)
      ring.tables[0].merge(sighted(n, 1, "meter"), DeviceSource::here);
    ring.run(std::chrono::seconds{30});
    EXPECT_EQ(ring.tables[2].all().size(), devices);
    ring.sent_bytes = 0;
    ring.tables[1].merge(sighted(7, 2, "meter"), DeviceSource::here);
    ring.run(std::chrono::seconds{30});
    EXPECT_TRUE(ring.agrees());
    return ring.sent_bytes;
  };
  EXPECT_EQ(cost_of_change(3000), cost_of_change(50));
}

}  // namespace
}  // namespace boato
