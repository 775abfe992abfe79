// SPDX-License-Identifier: Apache-2.0
// The device list at a peer that is neither a guest nor a leaf. It connects the table to the own leaves, the
// neighbours and the file, and answers questions. Loop thread only.
#pragma once

#include "node/host/devices/device_file.hpp"
#include "node/host/devices/device_gossip.hpp"
#include "node/host/devices/leaf_recorder.hpp"

namespace boato {

class DeviceHolder {
 public:
  // So many rows, ids or invitations fit the smallest limit of a frame.
  static constexpr std::size_t remote_rows_max = 100;

  DeviceHolder(const PeerCore& core, const Network& network, HostLog& log, DeviceSend send,
               const std::optional<PeerId>& authority, std::string path);

  // False: it is another message, is malformed, or is not for that peer to send.
  bool on_message(Time now, const LinkInfo& from, Bytes message);
  // Repeating a question does no harm.
  [[nodiscard]] report::DeviceAnswer answer(Time now, const PeerId& asker,
                                            const report::DeviceQuestion& question);
  void step(Time now, bool is_closing);
  [[nodiscard]] Time next_deadline() const;
  [[nodiscard]] bool has_caught_up() const { return gossip_.has_caught_up(); }
  [[nodiscard]] const DeviceTable& table() const { return table_; }

 private:
  void follow_neighbours(Time now);
  void pass_changes(Time now);
  [[nodiscard]] report::DeviceAnswer describe(Time now, const std::vector<PeerId>& ids) const;
  [[nodiscard]] report::DeviceAnswer forget(Time now, const PeerId& asker, const std::vector<PeerId>& ids);
  [[nodiscard]] report::DeviceAnswer invite(Time now, const std::vector<std::string>& invitations);
  void store(Time now, report::DeviceAnswer& answer);

  const PeerCore& core_;
  const DeviceSend send_;
  DeviceTable table_;
  DeviceFile file_;
  DeviceGossip gossip_{table_, send_};
  LeafRecorder recorder_;
  Time follow_at_{};
  bool has_unsynced_ = false;  // A change that an operator has asked for may not be on disk.
};

}  // namespace boato
