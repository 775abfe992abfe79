// SPDX-License-Identifier: Apache-2.0
// A leaf's part of the device list. It reports to each new parent, when its network key changes, while its
// outbox has a backlog, and when it stops. An idle leaf reports nothing. Loop thread only.
#pragma once

#include "node/host/devices/device_message.hpp"
#include "node/host/inspect/device_report.hpp"
#include "overlay/peer_core.hpp"

namespace boato {

class LeafReporter {
 public:
  struct Traits {
    bool keeps_identity = false, has_name = false;
  };

  LeafReporter(const PeerCore& core, DeviceSend send, Traits traits)
      : core_{core}, send_{std::move(send)}, traits_{traits} {}

  void step(Time now, bool is_closing);

 private:
  [[nodiscard]] std::optional<report::DeviceBacklog> backlog() const;
  [[nodiscard]] bool has_outbox_news(Time now);

  const PeerCore& core_;
  const DeviceSend send_;
  const Traits traits_;
  LinkId parent_;
  std::string key_prints_;  // at the last report, as are the next two
  std::optional<report::DeviceBacklog> reported_;
  bool was_closing_ = false;
  bool had_backlog_ = false;  // at the last sample
  Time sample_at_{}, quiet_until_{};
  Duration pause_{};  // between the reports of a lasting backlog
};

}  // namespace boato
