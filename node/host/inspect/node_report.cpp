// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/node_report.hpp"

#include "node/host/inspect/device_report.hpp"
#include "overlay/wire/cursor.hpp"

#include <msgpack.hpp>

#include <algorithm>

namespace boato::report {
namespace {

using Writer = msgpack::packer<msgpack::sbuffer>;

// Of all arrays together. An element of one byte can become a structure of 200.
constexpr std::size_t report_elements_max = 400'000;

void write_bytes(Writer& out, const void* data, std::size_t size) {
  out.pack_bin(static_cast<std::uint32_t>(size))
      .pack_bin_body(static_cast<const char*>(data), static_cast<std::uint32_t>(size));
}

template <class T>
void write_value(Writer& out, const T& value) {
  if constexpr (requires { T::fields; }) {
    T::fields.of(value, [&](const auto&... field) {
      out.pack_array(sizeof...(field));
      (write_value(out, field), ...);
    });
  } else if constexpr (std::same_as<T, PeerId>) {
    write_bytes(out, value.raw.data(), sizeof value.raw);
  } else if constexpr (std::same_as<T, std::string>) {
    write_bytes(out, value.data(), value.size());  // a client's name need not be UTF-8
  } else if constexpr (requires { value.has_value(); }) {
    if (value)
      write_value(out, *value);
    else
      out.pack_nil();
  } else if constexpr (std::ranges::range<T>) {
    out.pack_array(static_cast<std::uint32_t>(value.size()));
    for (const auto& element : value) write_value(out, element);
  } else if constexpr (std::is_enum_v<T>) {
    out.pack(static_cast<std::uint64_t>(value));
  } else {
    out.pack(value);
  }
}

template <class T>
bool read_value(wire::Cursor& in, T& value) {
  constexpr std::uint8_t nil_token = 0xc0;
  [[maybe_unused]] std::uint32_t count = 0;
  [[maybe_unused]] Bytes bytes;
  if constexpr (requires { T::fields; }) {
    in.array(count);
    const auto read_next = [&](auto& field) { count -= count > 0 && read_value(in, field) ? 1 : 0; };
    T::fields.of(value, [&](auto&... field) { (read_next(field), ...); });
    while (count > 0 && in.skip()) --count;
  } else if constexpr (std::same_as<T, PeerId>) {
    if (in.bin(bytes) && in.require(bytes.size() == sizeof value.raw))
      std::ranges::copy(bytes, std::as_writable_bytes(std::span{value.raw}).begin());
  } else if constexpr (std::same_as<T, std::string>) {
    if (in.bin(bytes)) value = text(bytes);
  } else if constexpr (requires { value.has_value(); }) {
    return in.peek() == nil_token ? in.nil() : read_value(in, value.emplace());
  } else if constexpr (std::ranges::range<T>) {
    in.array(count);
    while (count > 0 && in.ok() && read_value(in, value.emplace_back())) --count;
  } else if constexpr (std::same_as<T, bool>) {
    in.boolean(value);
  } else if constexpr (sizeof(T) == 1) {  // an enumeration or a small number
    std::uint64_t number = 0;
    if (in.uint(number) && in.require(number <= UINT8_MAX)) value = static_cast<T>(number);
  } else {
    in.uint(value);
  }
  return in.ok();
}

template <class T>
std::string encode_value(const T& value) {
  msgpack::sbuffer buffer;
  Writer out{buffer};
  write_value(out, value);
  return {buffer.data(), buffer.size()};
}

template <class T>
bool decode_value(std::string_view bytes, T& value) {
  wire::Cursor in{std::as_bytes(std::span{bytes}), report_elements_max};
  return read_value(in, value) && in.rest().empty();
}

}  // namespace

std::string encode(const Question& question) { return encode_value(question); }
std::string encode(const Node& node) { return encode_value(node); }
std::string encode(const Change& change) { return encode_value(change); }
bool decode(std::string_view bytes, Change& change) { return decode_value(bytes, change); }
bool decode(std::string_view bytes, Question& question) { return decode_value(bytes, question); }
bool decode(std::string_view bytes, Node& node) { return decode_value(bytes, node); }

std::string encode(const DeviceFacts& facts) { return encode_value(facts); }
bool decode(std::string_view bytes, DeviceFacts& facts) { return decode_value(bytes, facts); }
std::string encode(const DeviceRecord& record) { return encode_value(record); }
bool decode(std::string_view bytes, DeviceRecord& record) { return decode_value(bytes, record); }
std::string encode(const std::vector<DeviceRecord>& records) { return encode_value(records); }
bool decode(std::string_view bytes, std::vector<DeviceRecord>& records) {
  return decode_value(bytes, records);
}
std::string encode(const std::vector<DeviceRange>& ranges) { return encode_value(ranges); }
bool decode(std::string_view bytes, std::vector<DeviceRange>& ranges) { return decode_value(bytes, ranges); }
std::string encode(const DeviceQuestion& question) { return encode_value(question); }
bool decode(std::string_view bytes, DeviceQuestion& question) { return decode_value(bytes, question); }
std::string encode(const DeviceAnswer& answer) { return encode_value(answer); }
bool decode(std::string_view bytes, DeviceAnswer& answer) { return decode_value(bytes, answer); }

}  // namespace boato::report
