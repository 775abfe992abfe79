// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/delivery/wire.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t aliased_name_bytes_max = 255, held_bytes_max = std::size_t{4} << 20;

}  // namespace

void Wire::configure(const Connect& connect) {
  version_ = connect.version;
  const Properties& properties = connect.properties;
  if (properties.receive_max > 0U) receive_max_ = *properties.receive_max;
  if (properties.packet_max > 0U) packet_max_ = *properties.packet_max;
  alias_max_ = std::min<std::size_t>(properties.alias_max.value_or(0), aliases_max);
}

void Wire::accept(const Connack& connack) {
  std::string packet;
  encode_connack(packet, version_, connack);
  if (packet.size() > packet_max_) {
    packet.clear();
    encode_connack(packet, version_,
                   {.session_present = connack.session_present,
                    .assigned_client = connack.assigned_client,
                    .keep_alive = connack.keep_alive,
                    .session_expiry = connack.session_expiry});
  }
  if (packet.size() > packet_max_)
    return refuse({Reason::packet_too_large, "the CONNACK exceeds the client's maximum packet size"});
  accepted_ = true;
  client_->write(packet);
}

void Wire::refuse(const Fault& fault) {
  for (const std::string_view text : {fault.text, std::string_view{}}) {
    std::string packet;
    if (!accepted_ && version_ != Version::unknown)
      encode_connack(packet, version_, {.reason = fault.reason, .reason_string = text});
    if (accepted_ && version_ == Version::v5) encode_disconnect(packet, {fault.reason, text});
    if (packet.size() > packet_max_) continue;
    client_->write(packet);
    break;
  }
  // The gateway's base logs a refused login itself.
  client_->close(fault.reason == Reason::bad_login ? std::string_view{} : fault.text);
}

bool Wire::publish(const Delivery& delivery, bool duplicate) {
  const Message& message = *delivery.message;
  PublishHead head{message.name,
                   message.properties,
                   message.payload.size(),
                   delivery.qos,
                   delivery.retain,
                   duplicate,
                   delivery.id,
                   0,
                   message.remaining_expiry(),
                   delivery.subscription_ids};
  const auto fits = [&] {
    head_.clear();
    encode_publish(head_, version_, head);
    return head_.size() + head.payload_size <= packet_max_;
  };
  if (const auto known = aliases_.find(message.name); known != aliases_.end()) {
    head.name = {};
    head.alias = known->second;
  } else if (aliases_.size() < alias_max_ && message.name.size() <= aliased_name_bytes_max) {
    head.alias = static_cast<std::uint16_t>(aliases_.size() + 1);
  }
  if (!fits()) {
    head.name = message.name;
    head.alias = 0;
    if (!fits()) return false;
  }
  if (head.alias > aliases_.size()) aliases_.emplace(message.name, head.alias);
  write(head_);
  write(message.payload);
  return true;
}

void Wire::acknowledge(Type type, const Ack& ack) {
  std::string packet;
  encode_ack(packet, version_, type, ack);
  write(packet);
}

void Wire::answer(Type type, std::uint16_t id, std::span<const Reason> results) {
  std::string packet;
  encode_results(packet, version_, type, id, results);
  if (packet.size() > packet_max_)
    return refuse({Reason::packet_too_large, "the answer exceeds the client's maximum packet size"});
  write(packet);
}

void Wire::write(std::string_view data) {
  if (held_.empty()) return client_->write(data);
  held_.back() += data;
  held_bytes_ += data.size();
}

bool Wire::congested() const { return held_bytes_ >= held_bytes_max || client_->congested(); }

void Wire::await_claim() {
  if (!saver_ || std::exchange(save_is_due_, true)) return;
  held_.emplace_back();
  saver_();
}

void Wire::on_saved() {
  client_->write(held_.front());
  held_bytes_ -= held_.front().size();
  held_.pop_front();
}

}  // namespace boato::gateway::mqtt
