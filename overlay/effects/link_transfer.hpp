// SPDX-License-Identifier: Apache-2.0
// The events that a thin link is carrying. TCP delivers them, so nobody sends or requests them again.
#pragma once

#include "overlay/base/topic_mask.hpp"

namespace boato {

// Both directions are idle on a link that is fast or has stalled.
struct LinkTransfer {
  TopicMask sent{};         // Empty: this direction is idle.
  TopicMask received{};     // Empty: no frame has named a topic yet.
  bool is_delayed = false;  // Outgoing bytes of any kind move, but need more than a second.
  bool is_receiving = false;
  bool has_repairs = false;  // Answers to requests are among the incoming bytes.

  [[nodiscard]] bool brings(TopicTag topic) const {
    return is_receiving && (received.has(topic) || received.empty());
  }
  bool operator==(const LinkTransfer&) const = default;
};

}  // namespace boato
