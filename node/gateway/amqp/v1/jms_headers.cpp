// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/jms_headers.hpp"

#include "node/gateway/amqp/v1/conversion.hpp"

namespace boato::gateway::amqp::v1 {
namespace {

// `foreign_prefix` marks a string that does not begin with "ID:".
std::string jms_id(const pn_atom_t& id, std::string_view foreign_prefix) {
  if (id.type == PN_ULONG) return "ID:AMQP_ULONG:" + std::to_string(id.u.as_ulong);
  if (id.type == PN_UUID) return "ID:AMQP_UUID:" + uuid_text(id.u.as_uuid);
  if (id.type != PN_STRING && id.type != PN_BINARY) return {};
  const std::string_view text{id.u.as_bytes.start, id.u.as_bytes.size};
  if (id.type == PN_STRING) return std::string{text.starts_with("ID:") ? "" : foreign_prefix}.append(text);
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string out = "ID:AMQP_BINARY:";
  for (const char byte : text) out += {digits[static_cast<unsigned char>(byte) >> 4], digits[byte & 15]};
  return out;
}

}  // namespace

JmsHeaders::JmsHeaders(const Message& message, std::uint64_t earlier_tries) {
  const ProtonMessage metadata = metadata_of(message, earlier_tries);
  pn_message_t* from = metadata.get();
  attributes_ = {{"JMSPriority", std::min<std::int64_t>(pn_message_get_priority(from), 9)},
                 {"JMSTimestamp", std::int64_t{pn_message_get_creation_time(from)}},
                 {"JMSExpiration", std::int64_t{pn_message_get_expiry_time(from)}},
                 {"JMSRedelivered", earlier_tries > 0},
                 {"JMSXDeliveryCount", static_cast<std::int64_t>(earlier_tries + 1)},
                 {"JMSXGroupSeq", std::int64_t{pn_message_get_group_sequence(from)}}};
  add_text("JMSMessageID", jms_id(pn_message_get_id(from), "ID:AMQP_NO_PREFIX:"));
  add_text("JMSCorrelationID", jms_id(pn_message_get_correlation_id(from), ""));
  add_text("JMSDeliveryMode", pn_message_is_durable(from) ? "PERSISTENT" : "NON_PERSISTENT");
  if (const char* subject = pn_message_get_subject(from)) add_text("JMSType", subject);
  if (const char* group = pn_message_get_group_id(from)) add_text("JMSXGroupID", group);
  if (const pn_bytes_t user = pn_message_get_user_id(from); user.size > 0)
    add_text("JMSXUserID", {user.start, user.size});
}

void JmsHeaders::add_text(std::string_view name, std::string text) {
  if (!text.empty()) attributes_.push_back({name, std::string_view{texts_.emplace_back(std::move(text))}});
}

}  // namespace boato::gateway::amqp::v1
