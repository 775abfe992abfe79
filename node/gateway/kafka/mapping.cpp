// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/mapping.hpp"

#include <boato/compaction.hpp>

#include "node/gateway/common/metadata.hpp"

#include <sodium.h>

#include <array>

namespace boato::gateway::kafka {
namespace {

constexpr std::string_view time_attribute = "kafka_time", producer_attribute = "kafka_producer",
                           order_attribute = "kafka_order", content_type_header = "content-type";
constexpr std::size_t chunk_events_max = 256, event_key_bytes_max = 255;
constexpr std::size_t event_overhead_bytes = 256;  // an upper bound, without the attributes of headers
constexpr std::size_t attribute_overhead_bytes = 32 * 12;
constexpr std::int8_t envelope_format = 1;

std::string_view bytes_attribute(const Event& event, std::string_view name) {
  const auto* data = std::get_if<Bytes>(event.find(name));
  return data ? std::string_view{reinterpret_cast<const char*>(data->data()), data->size()}
              : std::string_view{};
}

std::string wrap_record(const Record& record) {
  Writer metadata;
  metadata.int8(envelope_format).int8(record.value ? 1 : 0);
  if (record.key)
    metadata.blob(*record.key);
  else
    metadata.int32(-1);
  return wrap({metadata.raw(record.headers).take(), record.value.value_or("")});
}

// A native publisher can write any envelope, so it is checked.
bool unwrap_record(const Envelope& envelope, Record& record) {
  Reader in{envelope.metadata};
  if (in.int8() != envelope_format) return false;
  const bool has_value = in.int8() != 0;
  const Nullable key = in.sized(in.int32());
  if (!in.ok() || !are_headers(in.rest())) return false;
  record.key = key;
  record.headers = in.rest();
  if (!has_value) record.value.reset();
  return true;
}

void restore_order(std::vector<RecordHeader>& headers, std::string_view ranks) {
  if (ranks.size() != headers.size()) return;
  std::vector<RecordHeader> sorted = headers, ordered;
  std::ranges::sort(sorted, {}, &RecordHeader::name);
  for (const char rank : ranks) {
    const std::size_t at = static_cast<unsigned char>(rank);
    if (at >= sorted.size()) return;
    ordered.push_back(sorted[at]);
  }
  headers = std::move(ordered);
}

std::string headers_of(const Event& event) {
  std::vector<RecordHeader> headers;
  std::vector<std::string> texts;
  for (const Attribute& attribute : event.attributes()) {
    if (attribute.name == time_attribute || attribute.name == producer_attribute ||
        attribute.name == order_attribute || is_added_by_restore(event, attribute) ||
        (attribute.name == tombstone_attribute && is_tombstone(event)))
      continue;
    texts.reserve(event.attributes().size());  // the headers are views into it
    headers.push_back({attribute.name, {}});
    if (!std::holds_alternative<std::monostate>(attribute.value))
      headers.back().value = texts.emplace_back(attribute_text(attribute.value));
  }
  if (headers.size() > 1) restore_order(headers, bytes_attribute(event, order_attribute));
  if (const std::string_view type = own_content_type(event);
      !type.empty() && !event.find(content_type_header))
    headers.push_back({content_type_header, type});
  return encode_headers(headers);
}

std::optional<std::int64_t> append_time_of(const Event& event) {
  const auto* time = std::get_if<double>(event.find(time_attribute));
  return time && *time >= 0 && *time < 0x1p53 ? std::optional{static_cast<std::int64_t>(*time)}
                                              : std::nullopt;
}

// It stands for a key that an event cannot have.
std::string key_digest(std::string_view key) {
  std::string digest(crypto_generichash_BYTES, 0);
  crypto_generichash(reinterpret_cast<unsigned char*>(digest.data()), digest.size(),
                     reinterpret_cast<const unsigned char*>(key.data()), key.size(), nullptr, 0);
  return digest;
}

}  // namespace

bool EventChunk::add(const Record& record) {
  static const std::string wrapped_type = envelope_type("kafka");
  const std::string_view key = record.key.value_or(""), value = record.value.value_or("");
  // With an envelope, the key and the headers may be stored twice.
  const std::size_t size = value.size() + 2 * (key.size() + record.headers.size()) + event_overhead_bytes +
                           (record.headers.empty() ? 0 : attribute_overhead_bytes);
  if (!unlimited_ &&
      (events_.size() == chunk_events_max || (!events_.empty() && bytes_ + size > payload_max_)))
    return false;
  bytes_ += size;
  BatchEvent& event = events_.emplace_back(BatchEvent{bytes(value)});
  // A second attribute would reach the consumers of release 0.3.0 as a header, so the type marks an append
  // time.
  event.attributes.push_back({time_attribute, record.has_append_time ? Value{static_cast<double>(record.time)}
                                                                     : Value{record.time}});
  if (key.size() <= event_key_bytes_max) event.key = key;
  const bool headers_fit = record.headers.empty() || add_headers(record.headers, event.attributes);
  if (!headers_fit || !record.value || ((record.key || compacted_) && event.key.empty())) {
    event.payload = keep(wrap_record(record));
    event.content_type = wrapped_type;
  }
  if (compacted_ && event.key.empty())
    event.key = kept_.emplace_back(key_digest(key) + (record.key ? "" : "null"));
  if (compacted_ && !record.value) event.attributes.push_back({tombstone_attribute, true});
  return true;
}

bool EventChunk::add_headers(std::string_view headers, std::vector<Attribute>& attributes) {
  static constexpr std::array<std::byte, 32> room{};
  constexpr std::array names{time_attribute, producer_attribute, order_attribute, tombstone_attribute};
  const auto reserved = std::span{names}.first(names.size() - (compacted_ ? 0 : 1));
  AttributeList list;
  for (const std::string_view name : reserved) list.add(name, Bytes{room});
  bool all = true;
  Reader in{headers};
  each_header(in, [&](const RecordHeader& header) {
    Value value;
    if (header.value)
      value = is_event_text(*header.value) ? Value{*header.value} : Value{bytes(*header.value)};
    all = list.add(header.name, value) && all;
  });
  const auto added = std::span{list.attributes()}.subspan(reserved.size());
  attributes.insert(attributes.end(), added.begin(), added.end());
  if (!all || std::ranges::is_sorted(added, {}, &Attribute::name)) return all;
  // An event sorts its attributes by name.
  std::string ranks;
  for (const Attribute& attribute : added)
    ranks.push_back(static_cast<char>(
        std::ranges::count_if(added, [&](const Attribute& other) { return other.name < attribute.name; })));
  attributes.push_back({order_attribute, keep(std::move(ranks))});
  return true;
}

void EventChunk::stamp(const ProducerStamp& stamp) {
  Writer out;
  out.int64(stamp.id).int16(stamp.epoch).int32(stamp.sequence).int32(stamp.count);
  events_.front().attributes.push_back({producer_attribute, keep(out.take())});
}

void EventChunk::clear() {
  events_.clear();
  kept_.clear();
  bytes_ = 0;
}

std::int64_t time_of(const Event& event) {
  const auto* given = std::get_if<std::int64_t>(event.find(time_attribute));
  return given ? *given : append_time_of(event).value_or(event.time().time_since_epoch().count() / 1000);
}

std::optional<ProducerStamp> stamp_of(const Event& event) {
  Reader in{bytes_attribute(event, producer_attribute)};
  const ProducerStamp stamp{in.int64(), in.int16(), in.int32(), in.int32()};
  if (!in.ok() || stamp.sequence < 0 || stamp.count <= 0 || stamp.count > batch_records_max)
    return std::nullopt;
  return stamp;
}

std::size_t append_batch(std::span<const Event> events, std::int64_t end, std::size_t size_max,
                         std::string& out) {
  BatchWriter batch{out};
  std::size_t count = 0;
  for (const Event& event : events) {
    const Envelope envelope = unwrap(event, "kafka");
    Record record{.time = time_of(event),
                  .value = envelope.payload,
                  .has_append_time = append_time_of(event).has_value()};
    std::string headers;
    if (envelope.metadata.empty() || !unwrap_record(envelope, record)) {
      if (!event.key().empty()) record.key = event.key();
      if (is_tombstone(event)) record.value.reset();
      record.headers = headers = headers_of(event);
    }
    if (!batch.add(offset_of(event), record, count == 0 ? SIZE_MAX : size_max)) break;
    ++count;
  }
  batch.finish(count == events.size() ? end : 0);
  return count;
}

}  // namespace boato::gateway::kafka
