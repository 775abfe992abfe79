// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/test_message.hpp"

#include "overlay/wire/attributes.hpp"

#include <array>

namespace boato::sim {

TestMessage::TestMessage(MessageId id) : key(key_for(id) == 0 ? 0 : 1, static_cast<char>('a' + key_for(id))) {
  const std::uint64_t noise = mix(id + 1);
  payload.assign(sizeof id + (noise % 64 == 0 ? 2000 : noise % 100), static_cast<std::byte>(noise >> 8));
  put_be(payload.data(), id);
}

std::optional<MessageId> identify(std::string_view key, Bytes payload) {
  if (payload.size() < sizeof(MessageId)) return std::nullopt;
  const auto id = get_be<MessageId>(payload.data());
  const TestMessage wanted{id};
  if (key != wanted.key || !std::ranges::equal(payload, wanted.payload)) return std::nullopt;
  return id;
}

// The ext of a message has its key and nothing else. Decoding drops the link to the previous batch.
std::optional<MessageId> identify(const queue::Message& message) {
  const wire::EventView got = message.view();
  wire::EventExt ext;
  if (!wire::decode_ext(got.ext, ext)) return std::nullopt;
  std::array<std::byte, 16> whole{}, only_key{};
  if (!wire::encode_ext(ext, whole) || !wire::encode_ext({{}, ext.key}, only_key) || whole != only_key)
    return std::nullopt;
  return identify(text(ext.key), got.payload);
}

}  // namespace boato::sim
