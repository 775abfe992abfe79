// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/metadata.hpp"

#include "node/gateway/common/fields.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace boato::gateway {
namespace {

constexpr std::string_view envelope_stem = "application/vnd.boato.";
constexpr std::size_t attributes_max = 32, name_bytes_max = 64, value_bytes_max = 1024;
constexpr std::size_t all_bytes_max = 8192 - 8, encoding_bytes = 12;  // the second for each attribute

}  // namespace

bool is_event_text(std::string_view text) {
  while (!text.empty()) {
    utf8proc_int32_t code = static_cast<unsigned char>(text.front());
    const auto size = code < 0x80 ? 1
                                  : utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                                     static_cast<utf8proc_ssize_t>(text.size()), &code);
    if (size <= 0 || code == 0) return false;
    text.remove_prefix(static_cast<std::size_t>(size));
  }
  return true;
}

bool AttributeList::add(std::string_view name, const Value& value) {
  const auto* text = std::get_if<std::string_view>(&value);
  const auto* data = std::get_if<Bytes>(&value);
  const std::size_t value_bytes = (text ? text->size() : 0) + (data ? data->size() : 0);
  const std::size_t size = name.size() + value_bytes + encoding_bytes;
  if (name.empty() || name.size() > name_bytes_max || name.front() == '$' || !is_event_text(name) ||
      value_bytes > value_bytes_max || (text && !is_event_text(*text)) ||
      attributes_.size() == attributes_max || bytes_ + size > all_bytes_max ||
      std::ranges::count(attributes_, name, &Attribute::name) > 0)
    return false;
  attributes_.push_back({name, value});
  bytes_ += size;
  return true;
}

std::string attribute_text(const Value& value) {
  if (const auto* text = std::get_if<std::string_view>(&value)) return std::string{*text};
  if (const auto* data = std::get_if<Bytes>(&value))
    return {reinterpret_cast<const char*>(data->data()), data->size()};
  if (const auto* flag = std::get_if<bool>(&value)) return *flag ? "true" : "false";
  if (const auto* integer = std::get_if<std::int64_t>(&value)) return std::to_string(*integer);
  const auto* real = std::get_if<double>(&value);
  std::array<char, 32> digits{};
  return {digits.data(), real ? std::to_chars(digits.begin(), digits.end(), *real).ptr : digits.data()};
}

std::string envelope_type(std::string_view protocol) { return std::string{envelope_stem}.append(protocol); }

std::string wrap(const Envelope& envelope) {
  std::string out;
  put_field(out, envelope.metadata);
  return out.append(envelope.payload);
}

Envelope unwrap(const Event& event, std::string_view protocol) {
  const std::string_view type = event.content_type();
  if (!type.starts_with(envelope_stem)) return {{}, event.text()};
  FieldReader reader{event.text()};
  const std::string_view metadata = reader.field();
  if (!reader.ok()) return {{}, event.text()};
  return {type.substr(envelope_stem.size()) == protocol ? metadata : std::string_view{}, reader.rest()};
}

std::string_view own_content_type(const Event& event) {
  return event.content_type().starts_with(envelope_stem) ? std::string_view{} : event.content_type();
}

}  // namespace boato::gateway
