// SPDX-License-Identifier: Apache-2.0
// Tells a publisher when so many peers have no room for its stream that its events can get no receipt.
#pragma once

#include "overlay/core/base/topic_table.hpp"
#include "overlay/wire/event_messages.hpp"

namespace boato {

class StreamRefusals {
 public:
  StreamRefusals(PeerContext& peer, TopicTable& topics) : peer_{peer}, topics_{topics} {}

  void on(const LinkInfo& from, const wire::NoRoom& message);

 private:
  PeerContext& peer_;
  TopicTable& topics_;
};

}  // namespace boato
