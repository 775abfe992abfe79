// SPDX-License-Identifier: Apache-2.0
// The bounds-checked reader under every binary format: the wire, stored records and the gateways' protocols.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

namespace boato {

// Reads a span of bytes or a string view from front to back. The first error fails the reader for good. All
// later reads then return zero or nothing, so a caller checks ok() once, at the end.
template <class View>
class BasicReader {
 public:
  explicit BasicReader(View input) : rest_{input} {}

  // A length from the wire may exceed the range of size_t.
  View bytes(std::uint64_t length) {
    if (length > rest_.size()) {
      fail();
      return {};
    }
    const auto size = static_cast<std::size_t>(length);
    const View taken{rest_.data(), size};
    rest_ = View{rest_.data() + size, rest_.size() - size};
    return taken;
  }
  // Reads a big-endian integer of `size` bytes.
  template <std::integral Number>
  Number be(std::size_t size = sizeof(Number)) {
    std::uint64_t value = 0;
    for (const auto byte : bytes(size)) value = value << 8 | static_cast<std::uint8_t>(byte);
    return static_cast<Number>(value);
  }
  // Reads bytes that follow their 32-bit length.
  View field() { return bytes(be<std::uint32_t>()); }
  template <std::size_t Size>
  void array(std::array<std::uint8_t, Size>& out) {
    if (const View taken = bytes(Size); !taken.empty()) std::memcpy(out.data(), taken.data(), Size);
  }
  // Reads a LEB128 number of at most 64 bits. Only the shortest form is valid, so a number has one encoding.
  std::uint64_t varint() {
    std::uint64_t value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      const auto byte = be<std::uint8_t>();
      if ((shift == 63 && byte > 1) || (shift > 0 && byte == 0)) break;
      value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    fail();
    return 0;
  }

  void fail() {
    ok_ = false;
    rest_ = {};
  }
  // Fails the reader unless the condition holds. Returns ok().
  bool require(bool condition) {
    if (!condition) fail();
    return ok_;
  }

  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] bool done() const { return ok_ && rest_.empty(); }
  [[nodiscard]] std::size_t left() const { return rest_.size(); }
  [[nodiscard]] View rest() const { return rest_; }

 private:
  View rest_;
  bool ok_ = true;
};

using ByteReader = BasicReader<std::span<const std::byte>>;
using FieldReader = BasicReader<std::string_view>;

}  // namespace boato
