// SPDX-License-Identifier: Apache-2.0
// Big-endian numbers and strings with a 32-bit length, for table entries and envelopes.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

namespace boato::gateway {

template <std::integral Number>
void put_number(std::string& out, Number value) {
  for (std::size_t shift = sizeof value * 8; shift > 0;) {
    shift -= 8;
    out.push_back(static_cast<char>(static_cast<std::uint64_t>(value) >> shift));
  }
}

inline void put_field(std::string& out, std::string_view value) {
  put_number(out, static_cast<std::uint32_t>(value.size()));
  out += value;
}

// After a read beyond the end, all reads return zero or nothing, and ok() is false.
class FieldReader {
 public:
  explicit FieldReader(std::string_view input) : rest_{input} {}

  std::string_view take(std::size_t size) {
    if (size > rest_.size()) fail();
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  template <std::integral Number>
  Number number() {
    std::uint64_t value = 0;
    for (const char byte : take(sizeof(Number))) value = value << 8 | static_cast<unsigned char>(byte);
    return static_cast<Number>(value);
  }
  std::string_view field() { return take(number<std::uint32_t>()); }
  void fail() {
    ok_ = false;
    rest_ = {};
  }

  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] std::string_view rest() const { return rest_; }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace boato::gateway
