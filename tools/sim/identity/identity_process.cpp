// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/identity/identity_process.hpp"

#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "overlay/membership/directory.hpp"

#include <cstring>

namespace boato::sim {

namespace {

constexpr Duration identity_tick = std::chrono::milliseconds{500};

}  // namespace

EventPayload payload_in(Bytes bytes) {
  EventPayload payload;
  if (bytes.size() == sizeof payload) std::memcpy(&payload, bytes.data(), sizeof payload);
  return payload;
}

Async<Topic> IdentityProgram::find_topic() {
  for (;;) {
    const auto topic = co_await find_topic_call(peer_, name_, identity_call_within);
    if (topic) co_return *topic;
    co_await sleep(identity_tick);
  }
}

// --- Devices.

Async<> DevicePublisher::run() {
  for (;;) {
    const Topic topic = co_await find_topic();
    asks_replicas_ = false;
    while (!stage_.devices_publish || publish(topic)) co_await sleep(identity_tick);
    co_await sleep(identity_tick);
  }
}

bool DevicePublisher::publish(const Topic& topic) {
  const EventPayload payload{stage_.oracle.on_published(topic_, last_)};
  PublishOptions options{.receipt = asks_replicas_ ? ReceiptLevel::by_contract : ReceiptLevel::accepted,
                         .on_minority = OnMinority::wait};
  options.on_receipt = [this, event = payload.number, before = last_,
                        is_stored = asks_replicas_](const Result<Receipt>& receipt) {
    if (!receipt) return;
    if (!is_stored) return on_accepted(event);
    // The replicas acknowledge a stream without holes.
    stage_.oracle.on_stored(before);
    stage_.oracle.on_stored(event);
  };
  const auto sent = TopicAccess::publish(topic, bytes_of(payload), options);
  if (!sent) return sent.error().code != Errc::closed;
  last_ = payload.number;
  asks_replicas_ = !asks_replicas_;
  if (stage_.world.trace().logs())
    log("publishes event " + std::to_string(last_) + " to " + name_ + " as " +
        std::to_string(sent->id().seq));
  return true;
}

// The outbox writes in order, so it also has the event before this one.
void DevicePublisher::on_accepted(EventNumber event) {
  stage_.oracle.on_accepted(event, std::exchange(stage_.last_accepted[index_].at(topic_), event));
}

// --- Servers.

Async<> ServerReader::run() {
  const SubscribeOptions options{.from = Start::beginning()};
  const std::function<void(const Item&)> handler = [this](const Item& item) { on_item(item); };
  for (;;) {
    stage_.readings[index_].at(topic_) = {};
    has_topic_ended_ = false;
    co_await find_topic();
    auto subscription = co_await subscribe_call(peer_, name_, options, handler);
    if (subscription) {
      co_await peer_.engine->calls().until([this] { return has_topic_ended_; });
      subscription->cancel();
    }
    co_await sleep(identity_tick);
  }
}

void ServerReader::on_item(const Item& item) {
  if (const auto* status = std::get_if<Status>(&item);
      status && status->kind == Status::Kind::topic_refused) {
    log("stops reading " + name_ + ": " + status->detail);
    has_topic_ended_ = true;
  }
  if (const auto* event = std::get_if<Event>(&item); event && !has_topic_ended_)
    stage_.oracle.on_read(stage_.world.now(), index_, stage_.readings[index_].at(topic_),
                          payload_in(event->payload()));
}

Async<> TopicFounder::run() {
  const std::optional<Contract> contract = disk_contract(Order::total);
  for (;;) {
    if (!stage_.new_topic.empty() && used_ != stage_.new_topic) {
      const auto topic = co_await open_topic_call(peer_, stage_.new_topic, contract, identity_call_within);
      if (topic) publish(*topic);
    }
    co_await sleep(identity_tick);
  }
}

// A receipt does not name its log, so the oracle is given the declaration that the peer has at that moment.
void TopicFounder::publish(const Topic& topic) {
  PublishOptions options;
  options.on_receipt = [this, name = topic.name()](const Result<Receipt>& receipt) {
    if (!receipt && used_ == name) used_.clear();
    if (const TopicRecord* record = peer_.engine->core().directory().find(name); receipt && record)
      stage_.oracle.on_log_receipt(stage_.world.now(), name, record->genesis_hash);
  };
  if (TopicAccess::publish(topic, {}, options)) used_ = topic.name();
}

}  // namespace boato::sim
