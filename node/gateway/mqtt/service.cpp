// SPDX-License-Identifier: Apache-2.0
// The MQTT gateway: it owns the shared parts, and gives each connection a handler.
#include <boato/log_admin.hpp>

#include "node/gateway/mqtt/events/events.hpp"
#include "node/gateway/mqtt/kept/backlogs.hpp"
#include "node/gateway/mqtt/session/client_handler.hpp"
#include "node/gateway/mqtt/session/reaper.hpp"
#include "node/gateway/mqtt/websocket/websocket.hpp"
#include "node/gateway/protocols.hpp"

namespace boato::gateway::mqtt {
namespace {

class MqttService final : public Service {
 public:
  MqttService(Context& context, std::unique_ptr<Table> table, Topic live)
      : table_{std::move(table)},
        broker_{context, *table_, std::move(live), [this](const Item& item) { on_kept(item); }},
        seconds_{context.loop.every(std::chrono::seconds{1}, [this] { on_second(); })} {
    table_->end_writes_without_quorum();
    check_live_topic();
    if (broker_.inflight_max != context.settings.number("mqtt.inflight_max"))
      broker_.warn_once("mqtt.inflight_max must be from 1 to 16384, so the nearest of these applies");
  }

  // It waits for the peer.
  Result<void> subscribe_to_native_topics() {
    for (const std::string& pattern : broker_.outlets.patterns()) {
      // With mqtt.topics, the messages of MQTT clients also travel in the gateway's own topics.
      const bool is_native = broker_.outlets.is_native(&pattern);
      auto subscription =
          broker_.context.peer.subscribe(pattern, {.where = is_native ? "" : "mqtt.client IS NULL"});
      if (!subscription)
        return Error{Errc::bad_config,
                     (is_native ? "mqtt.native: " : "mqtt.topics: ") + subscription.error().detail};
      natives_.push_back(std::make_unique<Feed>(
          broker_.context.loop, std::move(*subscription), [this, &pattern](const Item& item) {
            // Patterns may overlap. An event counts for the first one only.
            const auto* event = std::get_if<Event>(&item);
            if (event == nullptr || broker_.outlets.pattern_of(event->topic()) == &pattern)
              broker_.router.on_item(item);
          }));
    }
    return {};
  }

  [[nodiscard]] std::shared_ptr<Session> accept(std::shared_ptr<Client> client,
                                                std::string_view listener) override {
    if (!uses_websocket(listener))
      return std::make_shared<ClientHandler>(broker_, registry_, opener_, std::move(client));
    auto socket = std::make_shared<WebSocket>(broker_.context.loop, upgrades_, std::move(client));
    socket->carry(std::make_shared<ClientHandler>(broker_, registry_, opener_, socket));
    return socket;
  }

  [[nodiscard]] std::vector<LimitUse> limits() const override {
    return {{"persistent sessions (mqtt.sessions_max)", broker_.records.persistent().size(),
             broker_.sessions_max},
            broker_.retained.limit()};
  }

  [[nodiscard]] bool idle() const override {
    return broker_.unfinished_messages == 0 && registry_.idle() && closer_.idle() && broker_.records.idle();
  }

 private:
  void on_kept(const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) on_kept(*event, message_of(*event));
    if (const auto* gap = std::get_if<Gap>(&item))
      registry_.each_subscriber([&](Subscriber& subscriber) { subscriber.on_gap(gap->first); });
    if (std::holds_alternative<Gap>(item)) broker_.retained.on_gap();
    if (!std::holds_alternative<Status>(item)) return;
    registry_.each_subscriber([](Subscriber& subscriber) { subscriber.on_restart(1); });
    backlogs_.on_restart();
    broker_.stale.on_restart();
    broker_.live.on_restart();
  }

  void on_kept(const Event& event, const MessagePtr& message) {
    if (message) {
      broker_.epochs.on_kept(*message);
      broker_.stale.on_kept(event.number(), *message);
    }
    if (message && message->stores)
      broker_.retained.writes().put(message, event.id().publisher == broker_.context.peer.id());
    else if (message && message->retain)
      broker_.retained.writes().forget(message->name);
    if (!message || !closer_.take_delivered(*message)) broker_.router.on_kept(event.number(), message);
    backlogs_.on_kept(event.number(), message);
  }

  // After a removal, the new events of mqtt/live have the IDs of old ones. A gateway without a subscription
  // gets no status for that.
  void check_live_topic() {
    const auto compare = [this](const Result<TopicOrigin>& origin) {
      if (!origin || std::exchange(live_life_, origin->life).value_or(origin->life) == origin->life) return;
      broker_.context.log("warn", "mqtt.restarted", "mqtt/live was removed, with the messages in transit");
      broker_.fences.on_restart();
      broker_.live.on_restart();
      registry_.each_subscriber([](Subscriber& subscriber) { subscriber.on_live_restart(); });
    };
    topic_origin_async(broker_.context.peer, std::string{live_topic}, broker_.context.loop.here(compare));
  }

  void on_second() {
    check_live_topic();
    if (!registry_.idle()) broker_.kept.open({});
    broker_.outlets.on_second();
    broker_.shares.on_second();
    broker_.records.messages().on_second();
    broker_.retained.writes().on_second();
    broker_.retained.delete_expired();
    backlogs_.on_second();
    registry_.on_second();
    broker_.status.on_second(registry_.size());
    reaper_.on_second();
  }

  std::unique_ptr<Table> table_;
  Broker broker_;
  // A browser sends no password by itself, but it does send its certificate.
  transport::UpgradeRule upgrades_{
      .subprotocol = "mqtt",
      .needs_subprotocol = true,
      .origins = {broker_.context.settings.list("mqtt.ws_origins"),
                  !broker_.context.settings.text("gateway.users_file").empty() &&
                      broker_.context.settings.text("gateway.tls_client_ca_file").empty()},
      .other_protocol = "this port takes MQTT over WebSocket only",
      .other_origin = "pages of this origin may not connect: add it to mqtt.ws_origins"};
  Closer closer_{broker_};
  Registry registry_{broker_, closer_};
  Opener opener_{broker_, closer_, registry_};
  Reaper reaper_{broker_, closer_, opener_};
  Backlogs backlogs_{broker_};
  std::vector<std::unique_ptr<Feed>> natives_;
  std::optional<std::uint64_t> live_life_;
  Loop::Handle seconds_;
};

}  // namespace
}  // namespace boato::gateway::mqtt

namespace boato::gateway {

Result<std::unique_ptr<Service>> make_mqtt_service(Context& context) {
  auto live = context.peer.topic(mqtt::live_topic);
  if (!live) return live.error();
  auto table = Table::open(context, "mqtt");
  if (!table) return table.error();
  auto service = std::make_unique<mqtt::MqttService>(context, std::move(*table), std::move(*live));
  if (const auto subscribed = service->subscribe_to_native_topics(); !subscribed) return subscribed.error();
  return std::unique_ptr<Service>{std::move(service)};
}

}  // namespace boato::gateway
