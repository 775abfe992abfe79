// SPDX-License-Identifier: Apache-2.0
// The events of a client's `pub` requests with `stage`. They wait for the request that publishes them
// together.
#pragma once

#include "node/server/messaging/publish_request.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace boato {

class StagedEvents {
 public:
  using Events = std::vector<PublishRequest::Staged>;

  // `request_bytes` is the size of the request that had the event. One error fails all events.
  void add(Result<PublishRequest::Staged> event, std::size_t request_bytes) {
    constexpr std::size_t events_max = 65536, bytes_max = std::size_t{128} << 20;
    if (event) bytes_ += std::max(request_bytes, event->payload.size());
    if (events_.size() >= events_max || bytes_ > bytes_max)
      event = Error{Errc::too_large, "publish_all takes 1 to 65536 events, in requests of 128 MiB together"};
    if (!event && !error_) error_ = event.error();
    if (!error_) events_.push_back(std::move(*event));
  }

  // Nothing is staged afterwards.
  [[nodiscard]] Result<Events> take(std::uint64_t count) {
    StagedEvents all = std::exchange(*this, {});
    if (all.error_) return *all.error_;
    if (all.events_.size() == count && count > 0) return std::move(all.events_);
    return Error{Errc::bad_config, "'staged' must be the number of staged events, which is " +
                                       std::to_string(all.events_.size()) + ", and at least 1"};
  }

 private:
  Events events_;
  std::size_t bytes_ = 0;
  std::optional<Error> error_;
};

}  // namespace boato
