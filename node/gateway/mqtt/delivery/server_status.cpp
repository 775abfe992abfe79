// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/delivery/server_status.hpp"

#include <boato/version.hpp>

#include "node/gateway/mqtt/state/message.hpp"

namespace boato::gateway::mqtt {

void ServerStatus::on_second(std::size_t clients) {
  constexpr int seconds_between_reports = 10;
  if (--seconds_left_ > 0) return;
  seconds_left_ = seconds_between_reports;
  const auto uptime = (std::chrono::steady_clock::now() - started_) / std::chrono::seconds{1};
  std::uint64_t dropped = 0;
  for (const auto& [reason, count] : context_.counts.drops) dropped += count;
  publish("version", "boato version " + std::string{boato::version});
  publish("uptime", std::to_string(uptime) + " seconds");
  publish("clients/connected", std::to_string(clients));
  publish("publish/messages/received", std::to_string(context_.counts.messages_in));
  publish("publish/messages/sent", std::to_string(context_.counts.messages_out));
  publish("publish/messages/dropped", std::to_string(dropped));
}

void ServerStatus::publish(std::string_view name, std::string value) {
  const auto message = std::make_shared<Message>();
  message->name = "$SYS/broker/" + std::string{name};
  message->payload = std::move(value);
  message->time = wall_now();
  router_.route(message);
}

}  // namespace boato::gateway::mqtt
