// SPDX-License-Identifier: Apache-2.0
// The parts of the gateway that all sessions share.
#pragma once

#include "node/gateway/mqtt/kept_log.hpp"
#include "node/gateway/mqtt/live_feed.hpp"
#include "node/gateway/mqtt/outlets.hpp"
#include "node/gateway/mqtt/record_store.hpp"
#include "node/gateway/mqtt/retained.hpp"
#include "node/gateway/mqtt/router.hpp"
#include "node/gateway/mqtt/server_status.hpp"
#include "node/gateway/mqtt/shares.hpp"

namespace boato::gateway::mqtt {

// A limit in the seconds that MQTT counts. The setting 0 gives `highest`.
[[nodiscard]] inline std::uint32_t seconds_limit(Duration setting, std::uint32_t highest) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(setting).count();
  return seconds > 0 && seconds < std::int64_t{highest} ? static_cast<std::uint32_t>(seconds) : highest;
}

struct Broker {
  Context& context;
  Table& table;
  Topic live_handle;
  std::function<void(const Item&)> on_kept;

  std::size_t packet_max = context.settings.number("limits.payload_max");
  std::size_t inflight_max = std::clamp<std::size_t>(context.settings.number("mqtt.inflight_max"), 1, 16384);
  std::size_t filters_max = context.settings.number("mqtt.filters_max");
  std::size_t sessions_max = context.settings.number("mqtt.sessions_max");
  std::uint32_t session_expiry_max =
      seconds_limit(context.settings.duration("mqtt.session_expiry_max"), Record::never);
  std::uint32_t keep_alive_max = seconds_limit(context.settings.duration("mqtt.keep_alive_max"), UINT16_MAX);
  std::size_t unfinished_messages = 0;  // of all publishers

  Router router{context};
  ServerStatus status{context, router};
  LiveFeed live{context, [this](const Item& item) { router.on_item(item); }};
  KeptLog kept{context, on_kept};
  Outlets outlets{context, live_handle, kept};
  Retained retained{context, table};
  RecordStore records{context, table};
  Shares shares{context, table, records};
};

}  // namespace boato::gateway::mqtt
