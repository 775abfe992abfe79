// SPDX-License-Identifier: Apache-2.0
#include "node/c/items.hpp"

#include "node/host/api/control_frames.hpp"
#include "node/util/units.hpp"

namespace boato::c {
namespace {

boato_bytes c_bytes(Bytes data) { return {data.data(), data.size()}; }
std::string_view text_view(boato_bytes given) { return {static_cast<const char*>(given.data), given.size}; }

std::optional<Value> value_of(const boato_attribute& attribute) {
  switch (attribute.type) {
    case BOATO_NIL: return Value{};
    case BOATO_BOOL: return Value{attribute.integer != 0};
    case BOATO_INT: return Value{attribute.integer};
    case BOATO_REAL: return Value{attribute.real};
    case BOATO_TEXT: return Value{text_view(attribute.bytes)};
    case BOATO_BYTES: return Value{view_of(attribute.bytes)};
    default: return std::nullopt;
  }
}

}  // namespace

Duration from_milliseconds(std::int64_t milliseconds) {
  return bounded(std::chrono::milliseconds{std::clamp<std::int64_t>(milliseconds, 0, INT64_MAX / 1000)});
}

Result<PublishOptions> publish_options(const boato_message* message) {
  if (message == nullptr || message->size < sizeof(boato_message) || message->ttl_ms < 0)
    return Error{Errc::bad_config,
                 "a message must start as BOATO_MESSAGE_INIT, and its time to live must not be negative"};
  PublishOptions options;
  options.key = text_view(message->key);
  options.content_type = message->content_type == nullptr ? "" : message->content_type;
  options.ttl = from_milliseconds(message->ttl_ms);
  for (const boato_attribute& attribute : std::span{message->attributes, message->attribute_count}) {
    const std::optional<Value> value = value_of(attribute);
    if (attribute.name == nullptr || !value)
      return Error{Errc::bad_config, "an attribute has no name, or an unknown type"};
    options.attributes.push_back({attribute.name, *value});
  }
  return options;
}

OwnedItem::OwnedItem() : boato_item{} {
  message = &message_;
  message_.size = sizeof message_;
  topic = publisher = state = detail = message_.content_type = "";
}

OwnedItem::OwnedItem(const Item& item) : OwnedItem{} {
  if (const auto* event = std::get_if<Event>(&item)) {
    describe(*event);
  } else if (const auto* gap = std::get_if<Gap>(&item)) {
    kind = BOATO_GAP;
    topic = keep(gap->topic);
    state = keep(to_string(gap->reason));
    missing = gap->last - gap->first + 1;
    if (gap->stream) name_stream(*gap->stream);
    if (gap->between)
      detail = "an unknown number of events";
    else
      (gap->stream ? seq : number) = gap->first;
  } else if (const auto* status = std::get_if<Status>(&item)) {
    kind = BOATO_STATUS;
    topic = keep(status->topic);
    state = keep(to_string(status->kind));
    detail = keep(status->detail);
  }
}

OwnedItem::OwnedItem(Lease leased) : OwnedItem{Item{leased.event()}} {
  tries = leased.tries();
  lease = std::move(leased);
}

OwnedItem::OwnedItem(Request asked) : OwnedItem{Item{asked.event()}} { request = std::move(asked); }

OwnedItem::OwnedItem(std::span<const Item> events) : OwnedItem{} {
  kind = BOATO_EVENTS;
  FrameWriter{texts_.emplace_back()}.write_tables(1, events);
  message_.payload = c_bytes(bytes(texts_.back()));
}

void OwnedItem::name_stream(const EventId& id) {
  publisher = keep(to_text(id.publisher));
  incarnation = id.incarnation;
  seq = id.seq;
}

void OwnedItem::describe(const Event& event) {
  event_ = event;
  kind = BOATO_EVENT;
  topic = keep(event.topic());
  name_stream(event.id());
  number = event.number();
  time_us = event.time().time_since_epoch().count();
  for (const auto& [name, value] : event.attributes()) {
    boato_attribute& made = attributes_.emplace_back();
    made.name = keep(name);
    made.type = static_cast<int>(value.index());  // enum boato_type has the order of Value
    if (const auto* flag = std::get_if<bool>(&value)) made.integer = *flag ? 1 : 0;
    if (const auto* integer = std::get_if<std::int64_t>(&value)) made.integer = *integer;
    if (const auto* real = std::get_if<double>(&value)) made.real = *real;
    if (const auto* text = std::get_if<std::string_view>(&value)) made.bytes = c_bytes(bytes(*text));
    if (const auto* data = std::get_if<Bytes>(&value)) made.bytes = c_bytes(*data);
  }
  message_ = {sizeof message_,
              c_bytes(event.payload()),
              c_bytes(bytes(event.key())),
              keep(event.content_type()),
              attributes_.data(),
              attributes_.size(),
              0};
}

}  // namespace boato::c
