// SPDX-License-Identifier: Apache-2.0
// The parts of the gateway that all sessions share.
#pragma once

#include "node/gateway/mqtt/delivery/router.hpp"
#include "node/gateway/mqtt/delivery/server_status.hpp"
#include "node/gateway/mqtt/delivery/shares.hpp"
#include "node/gateway/mqtt/events/events.hpp"
#include "node/gateway/mqtt/kept/kept_log.hpp"
#include "node/gateway/mqtt/live/live_feed.hpp"
#include "node/gateway/mqtt/publishing/outlets.hpp"
#include "node/gateway/mqtt/retained/retained.hpp"
#include "node/gateway/mqtt/state/record_store.hpp"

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

  Fences fences{context, table.presence()};
  // A message in one of the two topics waits for the earlier messages of its name in the other one.
  KeptLog kept{context, table, on_kept, [this](const Event& event) {
                 const std::uint64_t follows = count_in(event, "mqtt.follows");
                 return follows != 0 && live.awaits({event.id().publisher, 0, follows}, event.key());
               }};
  Router router{context, kept};
  ServerStatus status{context, router};
  LiveFeed live{context, fences, [this](const Item& item) {
                  router.on_item(item);
                  kept.resume();
                }};
  Outlets outlets{context, live_handle, kept, fences};
  Retained retained{context, table};
  RecordStore records{context, table};
  Shares shares{context, table, records};
};

}  // namespace boato::gateway::mqtt
