// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/cursor.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"

#include <array>
#include <bit>

namespace boato::wire {
namespace {

// First bytes of msgpack tokens (msgpack specification, "formats").
constexpr std::uint8_t fix_array = 0x90, fix_str = 0xa0, token_nil = 0xc0, token_none = 0xc1,
                       token_false = 0xc2, token_true = 0xc3, bin8 = 0xc4, float64 = 0xcb, uint8 = 0xcc,
                       int8 = 0xd0, str8 = 0xd9, array16 = 0xdc, array32 = 0xdd, negative_fix = 0xe0;

std::int64_t sign_extend(std::uint64_t value, std::size_t bytes) {
  const auto shift = 64 - 8 * bytes;
  return static_cast<std::int64_t>(value << shift) >> shift;
}

}  // namespace

std::uint8_t Cursor::peek() const {
  return in_.left() > 0 ? static_cast<std::uint8_t>(in_.rest().front()) : token_none;
}

bool Cursor::array(std::uint32_t& count) {
  const auto token = in_.be<std::uint8_t>();
  if ((token & 0xf0) == fix_array) {
    count = token & 0x0f;
  } else if (token == array16) {
    count = in_.be<std::uint16_t>();
    require(count >= 16);
  } else if (require(token == array32)) {
    count = in_.be<std::uint32_t>();
    require(count > 0xffff);
  }
  // Every element takes at least one byte: a count that cannot be true fails before anything is kept for it.
  if (!ok() || !require(count <= in_.left() && count <= elements_left_)) return false;
  elements_left_ -= count;
  return true;
}

bool Cursor::uint(std::uint64_t& value) {
  const auto token = in_.be<std::uint8_t>();
  if (!ok()) return false;
  if (token < 0x80) return value = token, true;
  if (!require(token >= uint8 && token <= uint8 + 3)) return false;
  const std::size_t bytes = std::size_t{1} << (token - uint8);
  value = in_.be<std::uint64_t>(bytes);
  return require(bytes == 1 ? value >= 0x80 : value >> (4 * bytes) != 0);  // the shortest form
}

bool Cursor::integer(std::int64_t& value) {
  const auto token = peek();
  if (token >= negative_fix) return value = in_.be<std::int8_t>(), true;
  if (token < int8 || token > int8 + 3) {
    std::uint64_t u = 0;
    if (!uint(u) || !require(u >> 63 == 0)) return false;
    return value = static_cast<std::int64_t>(u), true;
  }
  in_.bytes(1);
  const std::size_t bytes = std::size_t{1} << (token - int8);
  value = sign_extend(in_.be<std::uint64_t>(bytes), bytes);
  return require(bytes == 1 ? value < -32 : value < -(std::int64_t{1} << (4 * bytes - 1)));
}

bool Cursor::boolean(bool& value) {
  const auto token = in_.be<std::uint8_t>();
  if (!require(token == token_false || token == token_true)) return false;
  value = token == token_true;
  return true;
}

bool Cursor::real(double& value) {
  if (!require(in_.be<std::uint8_t>() == float64)) return false;
  value = std::bit_cast<double>(in_.be<std::uint64_t>());
  return ok();
}

bool Cursor::nil() { return require(in_.be<std::uint8_t>() == token_nil); }

// Length of a bin or str: `base` is the token of its 8-bit form, the 16- and 32-bit forms follow it.
bool Cursor::lengths(std::uint8_t base, std::size_t least8, std::uint64_t& length) {
  const auto token = in_.be<std::uint8_t>();
  if (!require(token >= base && token <= base + 2)) return false;
  const std::size_t bytes = std::size_t{1} << (token - base);
  length = in_.be<std::uint64_t>(bytes);
  return require(bytes == 1 ? length >= least8 : length >> (4 * bytes) != 0);
}

bool Cursor::bin(Bytes& value) {
  std::uint64_t length = 0;
  if (!lengths(bin8, 0, length)) return false;
  value = in_.bytes(length);
  return ok();
}

bool Cursor::str(std::string_view& value) {
  std::uint64_t length = 0;
  if ((peek() & 0xe0) == fix_str)
    length = in_.be<std::uint8_t>() & 0x1f;
  else if (!lengths(str8, 32, length))
    return false;
  if (!require(length <= string_bytes_max)) return false;
  value = text(in_.bytes(length));
  return require(is_utf8(value));
}

bool Cursor::skip(int around) {
  std::uint64_t left = 1;
  std::array<std::uint64_t, depth_max> open{};
  int depth = 0;
  while (left > 0 || depth > 0) {
    if (left == 0) {
      left = open[static_cast<std::size_t>(--depth)];
      continue;
    }
    --left;
    const auto token = peek();
    if ((token & 0xf0) == fix_array || token == array16 || token == array32) {
      if (around + depth == depth_max) return require(false);
      std::uint32_t count = 0;
      if (!array(count)) return false;
      open[static_cast<std::size_t>(depth++)] = left;
      left = count;
    } else if ((token & 0xe0) == fix_str || (token >= str8 && token < str8 + 3)) {
      std::string_view s;
      if (!str(s)) return false;
    } else if (token >= bin8 && token < bin8 + 3) {
      Bytes b;
      if (!bin(b)) return false;
    } else if (token == token_nil) {
      if (!nil()) return false;
    } else if (token == token_false || token == token_true) {
      bool b = false;
      if (!boolean(b)) return false;
    } else if (token == float64) {
      double d = 0;
      if (!real(d)) return false;
    } else if (token < 0x80 || (token >= uint8 && token <= uint8 + 3)) {
      std::uint64_t u = 0;
      if (!uint(u)) return false;
    } else {
      std::int64_t i = 0;
      if (!integer(i)) return false;
    }
  }
  return true;
}

}  // namespace boato::wire
