// SPDX-License-Identifier: Apache-2.0
// Ends implicit topics that nobody uses. Every peer that uses a topic renews its lease, and the renewals are
// flooded over the active view. When a lease is over, each peer closes the topic and forgets its record.
//
// A pattern alone is no use. Otherwise one subscriber of "#" would keep every name for ever.
#pragma once

#include "overlay/core/topics/topic_manager.hpp"

#include <span>
#include <vector>

namespace boato {

class LeaseKeeper {
 public:
  LeaseKeeper(PeerContext& peer, TopicTable& topics, TopicManager& manager)
      : peer_{peer}, topics_{topics}, manager_{manager} {}

  // The application has opened the topic.
  void on_opened(Time now, TopicTag tag);
  // Sends all leases to new neighbours, which may have missed renewals.
  void on_active_changed(Time now);
  void on(Time now, const LinkInfo& from, const wire::TopicLeases& message);
  // Renews the leases that are due and releases the topics whose leases are over. Call it every second.
  void sweep(Time now);

 private:
  [[nodiscard]] bool enabled() const;
  [[nodiscard]] bool is_used(Time now, const TopicState& topic) const;
  // True if the lease was renewed.
  bool renew(Time now, const TopicState& topic);
  void release_expired(Time now);
  void send(Time now, std::span<const TopicTag> tags, std::span<const LinkId> links, LinkId except = {});

  PeerContext& peer_;
  TopicTable& topics_;
  TopicManager& manager_;
  std::vector<LinkId> neighbours_;
  Time swept_at_{};
  Time hold_until_{};  // renewals may have been missed, so nothing is released
};

}  // namespace boato
