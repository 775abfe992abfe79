// SPDX-License-Identifier: Apache-2.0
// Logs changes of the core's state, which it compares four times a second. Loop thread only.
#pragma once

#include "node/engine/delivery/log.hpp"
#include "overlay/peer_core.hpp"

#include <set>

namespace boato {

class StateLog {
 public:
  StateLog(Time now, const PeerCore& core, HostLog& log)
      : core_{core}, log_{log}, logged_until_us_{core.self().wall_us(now)} {}

  void tick(Time now);
  // For the debug level.
  void on_notice(Time now, const TopicNotice& notice);
  void on_dial(Time now, const DialWish& wish);

 private:
  void follow_peers(Time now, const VitalSigns& signs);
  void follow_links(Time now);
  void follow_topics(Time now);
  void follow_leaders(Time now, const VitalSigns& signs);
  void line(Time now, std::string_view event, const LogFields& fields);
  [[nodiscard]] std::string_view name_of(TopicTag topic) const;

  const PeerCore& core_;
  HostLog& log_;
  Time next_{};
  VitalSigns signs_;
  std::map<TopicTag, VitalSigns::Leadership> leaders_;
  std::set<PeerId> dead_, lagging_;
  bool split_ = false;
  std::uint64_t declarations_ = 0;
  std::uint64_t logged_until_us_;  // the creation time of the newest topic that was logged
};

}  // namespace boato
