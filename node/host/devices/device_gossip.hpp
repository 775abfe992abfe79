// SPDX-License-Identifier: Apache-2.0
// Keeps the device tables of neighbours equal. A change is pushed to the neighbours. The ends of a new link
// compare digests, and so do neighbours after changes. A peer whose digest differs fetches the ranges of
// records that differ, page by page and from one neighbour at a time. Nothing is sent while nothing changes.
#pragma once

#include "node/host/devices/device_message.hpp"
#include "node/host/devices/device_table.hpp"

#include <deque>

namespace boato {

class DeviceGossip {
 public:
  struct Neighbour {
    LinkId link;
    bool is_busy = false;  // It gets no pushes, and fetches later.
  };

  DeviceGossip(DeviceTable& table, DeviceSend send) : table_{table}, send_{std::move(send)} {}

  void set_neighbours(std::map<PeerId, Neighbour> neighbours);
  void on_change(Time now, const DeviceTable::Change& change);
  // False: it is another message, or is malformed.
  bool on_message(Time now, const PeerId& from, Bytes message);
  void step(Time now);
  // Sends the waiting changes at once.
  void push();
  [[nodiscard]] Time next_deadline() const;
  // The table has had all records of a neighbour, or there is no neighbour.
  [[nodiscard]] bool has_caught_up() const { return has_caught_up_ || neighbours_.empty(); }

 private:
  struct Fetching {
    PeerId peer, from;
    Time until{};
  };

  void on_digest(const PeerId& from, const wire::DeviceDigest& message);
  bool on_fetch(const PeerId& from, const wire::DeviceFetch& message, std::string_view body);
  bool on_entries(Time now, const PeerId& from, const wire::DeviceEntries& message, std::string_view body);
  void fetch(Time now, PeerId peer, PeerId from);
  [[nodiscard]] Time announce_at() const;

  DeviceTable& table_;
  const DeviceSend send_;
  std::map<PeerId, Neighbour> neighbours_;
  std::map<PeerId, DeviceTable::Change> unpushed_;
  std::deque<PeerId> differing_;
  std::optional<Fetching> fetching_;
  Time push_at_{};
  Time first_change_ = never, last_change_{};  // since the last announcement
  bool has_unpushed_bulk_ = false;             // The neighbours must fetch it.
  bool has_caught_up_ = false;
};

}  // namespace boato
