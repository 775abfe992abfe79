// SPDX-License-Identifier: Apache-2.0
// Big-endian integers and views: the one byte order of all our formats.
#pragma once

#include "overlay/base/check.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/parse/byte_reader.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// GCC makes one access and a byte swap of these two loops only if they are unrolled.
template <std::unsigned_integral T>
inline void put_be(std::byte* out, T value) {
#pragma GCC unroll 8
  for (std::size_t i = 0; i < sizeof(T); ++i)
    out[i] = static_cast<std::byte>(value >> (8 * (sizeof(T) - 1 - i)));
}

template <std::unsigned_integral T>
[[nodiscard]] inline T get_be(const std::byte* in) {
  T value = 0;
#pragma GCC unroll 8
  for (std::size_t i = 0; i < sizeof(T); ++i) value = static_cast<T>(value << 8 | static_cast<T>(in[i]));
  return value;
}

template <std::size_t N>
[[nodiscard]] Bytes view(const std::array<std::uint8_t, N>& array) {
  return std::as_bytes(std::span{array});
}
[[nodiscard]] inline Bytes view(const PeerId& id) { return view(id.raw); }
template <class Tag>
[[nodiscard]] Bytes view(const Id32<Tag>& id) {
  return view(id.raw);
}

[[nodiscard]] inline std::string_view text(Bytes b) {
  return {reinterpret_cast<const char*>(b.data()), b.size()};
}

// Writes fixed layouts into room the caller has sized. Overflow is remembered, nothing is written past the
// end.
class ByteWriter {
 public:
  explicit ByteWriter(std::span<std::byte> room) : room_{room} {}

  template <std::unsigned_integral T>
  void be(T value) {
    if (std::byte* at = take(sizeof(T))) put_be(at, value);
  }
  void bytes(Bytes b) {
    if (std::byte* at = take(b.size()); at && !b.empty()) std::memcpy(at, b.data(), b.size());
  }
  void varint(std::uint64_t value) {
    while (value >= 0x80) {
      be(static_cast<std::uint8_t>(value | 0x80));
      value >>= 7;
    }
    be(static_cast<std::uint8_t>(value));
  }
  [[nodiscard]] bool ok() const { return !overflow_; }
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] std::size_t left() const { return room_.size() - used_; }
  [[nodiscard]] Bytes written() const { return Bytes{room_.data(), used_}; }

 private:
  std::byte* take(std::size_t n) {
    if (overflow_ || n > room_.size() - used_) {
      overflow_ = true;
      return nullptr;
    }
    std::byte* at = room_.data() + used_;
    used_ += n;
    return at;
  }
  std::span<std::byte> room_;
  std::size_t used_ = 0;
  bool overflow_ = false;
};

[[nodiscard]] std::string to_hex(Bytes b);

inline void append_varint(std::uint64_t number, std::vector<std::byte>& out) {
  std::array<std::byte, 10> buffer{};
  ByteWriter writer{buffer};
  writer.varint(number);
  out.insert(out.end(), writer.written().begin(), writer.written().end());
}

}  // namespace boato
