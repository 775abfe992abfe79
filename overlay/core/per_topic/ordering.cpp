// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/per_topic/ordering.hpp"

#include "overlay/sequencer/order_voter.hpp"

namespace boato {

Ordering::Ordering(TopicState& order_channel) : channel_{order_channel} {}

Ordering::~Ordering() = default;

void Ordering::stop_voter() {
  voter_.reset();
  rebuilder.reset();
}

Time Ordering::next_deadline() const {
  return std::min({voter_ ? voter_->next_deadline() : never, position_deadline_, scan.next_deadline(),
                   report.next_deadline(), poll.due});
}

}  // namespace boato
