// SPDX-License-Identifier: Apache-2.0
// Turns a message's metadata into attributes, as far as an event has room for them.
// What does not fit travels in an envelope: the content type is "application/vnd.boato.PROTOCOL", and the
// payload begins with the protocol's own encoding of the metadata, behind its 32-bit length.
#pragma once

#include <boato/event.hpp>

#include <optional>
#include <string>
#include <vector>

namespace boato::gateway {

// A restore adds this attribute, and the clients of a gateway must get their messages unchanged. An import
// also adds $time, and both stay visible.
[[nodiscard]] inline bool is_added_by_restore(const Event& event, const Attribute& attribute) {
  return attribute.name == "$origin" && event.find("$time") == nullptr;
}

class AttributeList {
 public:
  // False: the name is taken or invalid, the text is not UTF-8, or a limit is reached. It keeps only views.
  bool add(std::string_view name, const Value& value);
  [[nodiscard]] const std::vector<Attribute>& attributes() const { return attributes_; }

 private:
  std::vector<Attribute> attributes_;
  std::size_t bytes_ = 0;
};

// UTF-8 without NUL, as names, string values and content types must be.
[[nodiscard]] bool is_event_text(std::string_view text);
// The value as text. Bytes stay as they are, and nil is empty.
[[nodiscard]] std::string attribute_text(const Value& value);

struct Envelope {
  std::string_view metadata, payload;
};
[[nodiscard]] std::string envelope_type(std::string_view protocol);
[[nodiscard]] std::string wrap(const Envelope& envelope);
// The metadata are empty unless the event has an envelope of this protocol. The payload is the message's own,
// also if another gateway has wrapped it.
[[nodiscard]] Envelope unwrap(const Event& event, std::string_view protocol);
// The event's content type, or nothing if it has an envelope.
[[nodiscard]] std::string_view own_content_type(const Event& event);

}  // namespace boato::gateway
