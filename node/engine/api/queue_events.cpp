// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/queue_events.hpp"

#include "overlay/link/sodium.hpp"
#include "overlay/wire/attributes.hpp"

#include <array>
#include <charconv>

namespace boato {
namespace {

// A message travels inside other events and frames, which must stay within the limit of the wire format.
// Only an oversize message goes beyond the limit of release 0.2.0.
constexpr std::size_t carrier_bytes = std::size_t{256} << 10;
constexpr std::size_t message_bytes_limit = wire::payload_setting_max - carrier_bytes;
constexpr std::size_t oversize_bytes_limit = wire::payload_bytes_limit - carrier_bytes;
constexpr std::size_t message_key_bytes_max = 255;
constexpr std::size_t lease_digits = 16;

}  // namespace

Error empty_queue() { return {Errc::closed, "this queue handle is empty"}; }

Result<void> check_message(const QueueHandle& queue, Bytes payload, const PublishOptions& options,
                           bool oversize) {
  const std::size_t most =
      oversize ? oversize_bytes_limit : std::min(queue.peer().payload_max, message_bytes_limit);
  if (payload.size() > most)
    return Error{Errc::too_large, "the payload has " + std::to_string(payload.size()) + " bytes, at most " +
                                      std::to_string(most) + " are allowed (limits.payload_max)"};
  if (options.key.size() > message_key_bytes_max)
    return Error{Errc::too_large,
                 "the key has " + std::to_string(options.key.size()) + " bytes, at most 255 are allowed"};
  if (options.ttl < Duration{0}) return Error{Errc::bad_config, "the time to live must not be negative"};
  if (options.expect || options.keep_from > 0 || !options.producer.name.empty() ||
      options.to.kind() != Target::Kind::everyone)
    return Error{Errc::not_allowed, "a message in a queue has no target, expect, producer or keep_from"};
  if (queue.peer().disk_outbox.answers(queue.topic()->contract(), options.receipt)) {
    const QueueOptions& limits = queue.options();
    if (limits.drop_oldest || (limits.depth_max == 0 && limits.bytes_max == 0)) return {};
    return Error{Errc::not_allowed, "a queue with a limit may refuse a message later: use receipt 'ordered'"};
  }
  if (options.receipt == ReceiptLevel::accepted || options.receipt == ReceiptLevel::stored ||
      options.copies > 0)
    return Error{Errc::not_allowed,
                 "a message is in its queue when it is ordered: use receipt 'ordered' or 'all'"};
  return {};
}

Result<queue::Buffer> encode_message(const QueueHandle& queue, Bytes payload, const PublishOptions& options,
                                     bool oversize) {
  if (const auto checked = check_message(queue, payload, options, oversize); !checked) return checked.error();
  queue::Buffer attributes(options.attributes.empty() ? 0 : wire::attribute_bytes_max);
  std::array<std::byte, wire::content_type_bytes_max + message_key_bytes_max + 16> ext{};
  const auto attributes_size = wire::encode_attributes(options.attributes, attributes);
  if (!attributes_size)
    return Error{
        attributes_size.error(),
        "a message has at most 32 attributes with unique UTF-8 names of 64 bytes, 1 KiB per string and "
        "8 KiB in total"};
  const auto ext_size = wire::encode_ext({options.content_type, bytes(options.key)}, ext);
  if (!ext_size) return Error{ext_size.error(), "the content type must be UTF-8 of at most 255 bytes"};
  return queue::encode_event({.time_us = queue.peer().clock->wall_us(),
                              .ext = Bytes{ext}.first(*ext_size),
                              .attributes = Bytes{attributes}.first(*attributes_size),
                              .payload = payload});
}

queue::OnceKey once_key(std::string_view text) {
  if (text.empty()) return {};
  const std::array<Bytes, 1> parts{bytes(text)};
  const Digest digest = fast_crypto().hash(personal("boato/1 once"), parts);
  const std::byte* raw = view(digest).data();
  return {get_be<std::uint64_t>(raw) | 1, get_be<std::uint64_t>(raw + 8)};
}

std::string lease_text(queue::LeaseId id) {
  std::array<std::byte, sizeof id> raw{};
  put_be(raw.data(), id);
  return to_hex(raw);
}

std::optional<queue::LeaseId> lease_from_text(std::string_view text) {
  queue::LeaseId id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
  if (text.size() != lease_digits || end != text.data() + text.size() || error != std::errc{} || id == 0)
    return std::nullopt;
  return id;
}

}  // namespace boato
