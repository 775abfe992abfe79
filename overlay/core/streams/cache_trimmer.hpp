// SPDX-License-Identifier: Apache-2.0
// Drops batches from the cache once every member has them, so that a fast stream does not fill it. Members
// report their progress to the publisher, which announces the least. Whenever somebody may still need the
// events, nothing is dropped, and the cache has its whole size for them.
#pragma once

#include "overlay/core/base/topic_table.hpp"
#include "overlay/wire/event_messages.hpp"

#include <functional>

namespace boato {

struct Arrived;

class CacheTrimmer {
 public:
  CacheTrimmer(PeerContext& peer, TopicTable& topics) : peer_{peer}, topics_{topics} {}

  // A local subscription that lags catches up from the cache.
  void set_lag_test(std::function<bool(TopicTag)> lags) { lags_ = std::move(lags); }

  void on_batch(Time now, TopicState& topic, const Arrived& arrived);
  void on_start_ask(Time now, TopicState& topic, const PeerId& from);
  void on(Time now, const LinkInfo& from, const wire::Received& message);
  void on(Time now, const LinkInfo& from, const wire::Stable& message);

 private:
  [[nodiscard]] bool applies_to(const TopicState& topic) const;
  [[nodiscard]] bool has_absent_member(Time now, TopicState& topic) const;
  [[nodiscard]] bool expects_members(Time now, TopicState& topic) const;
  void trim(Time now, TopicState& topic, const StreamKey& stream, Seq upto);

  PeerContext& peer_;
  TopicTable& topics_;
  std::function<bool(TopicTag)> lags_;
};

}  // namespace boato
