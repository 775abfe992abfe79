// SPDX-License-Identifier: Apache-2.0
// The configuration as a gateway sees it. The values have been checked by their kind.
#pragma once

#include "node/util/units.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace boato::gateway {

// The keys of a protocol's addresses. Only MQTT has the last two, for WebSocket.
inline constexpr std::array listener_keys{"listen", "tls_listen", "ws_listen", "wss_listen"};
[[nodiscard]] inline bool uses_tls(std::string_view key) {
  return key == "tls_listen" || key == "wss_listen";
}
[[nodiscard]] inline bool uses_websocket(std::string_view key) { return key.starts_with("ws"); }

// `settings` is a Settings, or the node's configuration.
template <class Source>
[[nodiscard]] bool serves_mqtt_without_amqp(const Source& settings) {
  const auto has = [&](const std::string& key) { return !settings.text(key).empty(); };
  return !has("amqp.listen") && !has("amqp.tls_listen") &&
         std::ranges::any_of(listener_keys, [&](const char* key) { return has(std::string{"mqtt."} + key); });
}

struct Settings {
  std::map<std::string, std::vector<std::string>, std::less<>> values;  // by full key, such as "mqtt.listen"

  [[nodiscard]] std::vector<std::string> list(std::string_view key) const {
    const auto at = values.find(key);
    return at == values.end() ? std::vector<std::string>{} : at->second;
  }
  [[nodiscard]] std::string text(std::string_view key) const {
    const std::vector<std::string> texts = list(key);
    return texts.empty() ? std::string{} : texts.front();
  }
  [[nodiscard]] bool flag(std::string_view key) const { return text(key) == "true"; }
  [[nodiscard]] Duration duration(std::string_view key) const {
    return bounded(parse_duration(text(key)).value_or(Duration{}));
  }
  // A size or a count.
  [[nodiscard]] std::uint64_t number(std::string_view key) const {
    return parse_size(text(key)).value_or(parse_count(text(key)).value_or(0));
  }
  // The durability of the replicated topics that this node creates.
  [[nodiscard]] Durability durability() const {
    return text("node.data_dir").empty() ? Durability::memory : Durability::disk;
  }
};

}  // namespace boato::gateway
