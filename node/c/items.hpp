// SPDX-License-Identifier: Apache-2.0
// Converts between the structs of the C API and the types of the C++ API.
#pragma once

#include <boato/boato.h>
#include <boato/peer.hpp>

#include <deque>
#include <optional>

namespace boato::c {

// A boato_item with all that it points to.
class OwnedItem : public boato_item {
 public:
  explicit OwnedItem(const Item& item);
  explicit OwnedItem(Lease leased);
  explicit OwnedItem(Request asked);
  // The kind BOATO_EVENTS.
  explicit OwnedItem(std::span<const Item> events);
  OwnedItem(const OwnedItem&) = delete;
  OwnedItem& operator=(const OwnedItem&) = delete;

  std::optional<Lease> lease;
  std::optional<Request> request;

 private:
  OwnedItem();
  void describe(const Event& event);
  void name_stream(const EventId& id);
  const char* keep(std::string_view text) { return texts_.emplace_back(text).c_str(); }

  Event event_;
  boato_message message_{};
  std::deque<std::string> texts_;
  std::vector<boato_attribute> attributes_;
};

[[nodiscard]] inline Bytes view_of(boato_bytes given) {
  return {static_cast<const std::byte*>(given.data), given.size};
}
// The result views the message. Errors: bad_config.
[[nodiscard]] Result<PublishOptions> publish_options(const boato_message* message);
[[nodiscard]] Duration from_milliseconds(std::int64_t milliseconds);

}  // namespace boato::c
