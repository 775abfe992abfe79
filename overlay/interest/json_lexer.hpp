// SPDX-License-Identifier: Apache-2.0
// The words of a JSON text (RFC 8259), strictly. Why not a library: this runs at every
// peer, on strangers' bytes, and must find the same everywhere, down to where a number no longer fits; and
// the core depends on no library that reads JSON. tests/fuzz/payload.cpp compares it with one that does.
#pragma once

#include <boato/types.hpp>

#include <cstdint>
#include <string_view>

namespace boato {

enum class JsonWord : std::uint8_t {
  open_object,
  close_object,
  open_array,
  close_array,
  comma,
  colon,
  string,
  scalar,  // a number, true, false or null
  end,
  bad,
};

class JsonLexer {
 public:
  // Strings with escapes are written to `room`, which takes as much as the text has.
  JsonLexer(std::string_view text, char* room)
      : at_{text.data()}, end_{text.data() + text.size()}, room_{room} {}

  JsonWord next();
  // Of the last string or scalar. Empty for null. A number beyond the range of a double is infinite, or 0.
  [[nodiscard]] const Value& value() const { return value_; }
  // The bytes that next() has not passed yet.
  [[nodiscard]] std::size_t left() const { return static_cast<std::size_t>(end_ - at_); }

 private:
  JsonWord string();
  JsonWord number();
  JsonWord literal(std::string_view word, Value value);
  bool unescape(std::string_view raw);
  bool unicode(const char*& from, const char* end);

  const char* at_;
  const char* end_;
  char* room_;
  Value value_;
};

}  // namespace boato
