// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/history_items.hpp"

#include "node/engine/delivery/shared_batch.hpp"

namespace boato {

Result<void> error_of_scan(const Status& status) {
  if (status.kind == Status::Kind::topic_refused) return Error{Errc::not_allowed, status.detail};
  if (status.kind == Status::Kind::no_quorum) return Error{Errc::no_quorum, status.detail};
  return {};
}

Bytes bytes_of(const Event& event) {
  const std::byte* start = EventAccess::batch(event)->events[EventAccess::index(event)];
  return {start, event.payload().data() + event.payload().size()};
}

}  // namespace boato
