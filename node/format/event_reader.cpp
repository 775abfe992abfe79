// SPDX-License-Identifier: Apache-2.0
#include "node/format/event_reader.hpp"

#include "node/util/json_fields.hpp"
#include "node/util/json_reader.hpp"
#include "node/util/text.hpp"

#include <algorithm>

namespace boato {
namespace {

// An object of attributes may have a "t" of any type.
bool is_item(const Json& object, const char* kind, const char* with_field) {
  const auto t = object.find("t");
  return t != object.end() && *t == kind && object.contains(with_field);
}

// Bytes that are not UTF-8 are exact only in the base64 field.
std::string bytes_field(const JsonFields& fields, const char* name, const char* base64_name) {
  const std::string text = fields.text(name);
  const auto raw = from_base64(fields.text(base64_name));
  if (!raw) fields.refuse(base64_name, "is not base64");
  return raw && !raw->empty() ? *raw : text;
}

Result<ReadEvent> event_from(const Json& object) {
  ReadEvent out;
  const Json* attributes = &object;
  if (is_item(object, "event", "attrs")) {
    std::string problem;
    const JsonFields fields{object, problem};
    attributes = &fields.object("attrs");
    out.whole = true;
    out.topic = fields.text("topic");
    out.publisher = fields.text("publisher");
    out.key = bytes_field(fields, "key", "key_b64");
    out.type = fields.text("type");
    out.facts.seq = fields.number<std::int64_t>("seq");
    out.facts.time_us = fields.number<std::int64_t>("time_us");
    out.payload = bytes_field(fields, "payload", "payload_b64");
    out.facts.size = static_cast<std::int64_t>(out.payload.size());
    if (!problem.empty()) return Error{Errc::bad_config, problem};
  }
  auto set = attributes_from(*attributes);
  if (!set) return set.error();
  out.attributes = std::move(*set);
  std::ranges::sort(out.attributes.list, {}, &Attribute::name);
  return out;
}

}  // namespace

Subject ReadEvent::subject() {
  facts.topic = topic;
  facts.publisher = publisher;
  facts.key = key;
  facts.type = type;
  facts.payload = &values;
  values.look_at(type, payload);
  return {attributes.list, whole ? &facts : nullptr};
}

Result<void> read_events(const std::string& file, const std::function<void(ReadEvent&)>& each) {
  auto reader = JsonReader::open(file);
  if (!reader) return reader.error();
  for (bool any = false;;) {
    const auto next = reader->next("an event");
    if (!next) return next.error();
    if (!*next) return any ? Result<void>{} : Error{Errc::bad_config, reader->name() + " contains no events"};
    const Json& object = **next;
    if (is_item(object, "gap", "topic") || is_item(object, "status", "topic") ||
        is_item(object, "rollback", "topic"))
      continue;
    auto event = event_from(object);
    if (!event) return reader->error(event.error().detail);
    any = true;
    each(*event);
  }
}

}  // namespace boato
