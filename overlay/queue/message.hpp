// SPDX-License-Identifier: Apache-2.0
// The content of a queued message, as it travels in operations and grants.
#pragma once

#include "overlay/queue/codec.hpp"
#include "overlay/wire/batch.hpp"

namespace boato::queue {

// All views point into the bytes that it was read from.
struct Message {
  Bytes event;  // one event in the format of a batch (overlay/wire/batch.hpp)
  // Where it was first published. Without an ID, it is the event that carries it.
  EventId id{};
  std::string_view topic{};  // empty: it was put into this queue
  std::uint64_t number = 0;

  [[nodiscard]] wire::EventView view() const;
  void write(Writer& out) const;
  [[nodiscard]] static Message read(Reader& in);
};

// Encodes the time, the content type, the key, the attributes and the payload of an event.
[[nodiscard]] Buffer encode_event(const wire::EventView& event);
// The same event with the attributes $tries and $cause, if the limits of attributes leave room for them.
[[nodiscard]] Buffer as_dead_letter(const Message& message, std::uint64_t tries, std::string_view cause);

}  // namespace boato::queue
