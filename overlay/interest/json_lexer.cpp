// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/json_lexer.hpp"

#include "overlay/base/text.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <system_error>

namespace boato {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_space(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

// Four hexadecimal digits; 0x10000 if they are none.
std::uint32_t hex4(const char*& from, const char* end) {
  std::uint32_t unit = 0;
  if (end - from < 4) return 0x10000;
  const auto [stop, error] = std::from_chars(from, from + 4, unit, 16);
  if (error != std::errc{} || stop != from + 4) return 0x10000;
  from += 4;
  return unit;
}

char* put_utf8(char* out, std::uint32_t point) {
  const auto tail = [&](int shift) { *out++ = static_cast<char>(0x80 | ((point >> shift) & 0x3f)); };
  if (point < 0x80) {
    *out++ = static_cast<char>(point);
  } else if (point < 0x800) {
    *out++ = static_cast<char>(0xc0 | (point >> 6));
    tail(0);
  } else if (point < 0x10000) {
    *out++ = static_cast<char>(0xe0 | (point >> 12));
    tail(6);
    tail(0);
  } else {
    *out++ = static_cast<char>(0xf0 | (point >> 18));
    tail(12);
    tail(6);
    tail(0);
  }
  return out;
}

// The value of a number that is too large or too small for a double. `exponent` is empty, or starts with `e`.
double beyond_doubles(std::string_view mantissa, std::string_view exponent) {
  constexpr std::int64_t power_max = std::int64_t{1} << 40;  // above the length of any payload
  std::int64_t power = 0;
  for (const char c : exponent)
    if (is_digit(c)) power = std::min(10 * power + (c - '0'), power_max);
  if (exponent.find('-') != std::string_view::npos) power = -power;
  const std::size_t first = mantissa.find_first_of("123456789");
  const std::size_t point = std::min(mantissa.find('.'), mantissa.size());
  const bool is_large = first != std::string_view::npos &&
                        power + static_cast<std::int64_t>(point) > static_cast<std::int64_t>(first);
  const double size = is_large ? std::numeric_limits<double>::infinity() : 0;
  return mantissa.starts_with('-') ? -size : size;
}

}  // namespace

JsonWord JsonLexer::next() {
  while (at_ != end_ && is_space(*at_)) ++at_;
  if (at_ == end_) return JsonWord::end;
  switch (*at_) {
    case '{': return ++at_, JsonWord::open_object;
    case '}': return ++at_, JsonWord::close_object;
    case '[': return ++at_, JsonWord::open_array;
    case ']': return ++at_, JsonWord::close_array;
    case ',': return ++at_, JsonWord::comma;
    case ':': return ++at_, JsonWord::colon;
    case '"': return ++at_, string();
    case 't': return literal("true", true);
    case 'f': return literal("false", false);
    case 'n': return literal("null", {});
    default: return number();
  }
}

JsonWord JsonLexer::literal(std::string_view word, Value value) {
  const std::string_view rest{at_, static_cast<std::size_t>(end_ - at_)};
  if (!rest.starts_with(word)) return JsonWord::bad;
  at_ += word.size();
  value_ = value;
  return JsonWord::scalar;
}

JsonWord JsonLexer::number() {
  const char* const begin = at_;
  const auto digits = [&] {
    const char* const from = at_;
    while (at_ != end_ && is_digit(*at_)) ++at_;
    return at_ != from;
  };
  if (*at_ == '-') ++at_;
  if (at_ != end_ && *at_ == '0')
    ++at_;  // nothing follows a leading zero
  else if (!digits())
    return JsonWord::bad;
  const char* mantissa = at_;
  bool whole = true;
  if (at_ != end_ && *at_ == '.') {
    whole = false;
    ++at_;
    if (!digits()) return JsonWord::bad;
    mantissa = at_;
  }
  if (at_ != end_ && (*at_ == 'e' || *at_ == 'E')) {
    whole = false;
    ++at_;
    if (at_ != end_ && (*at_ == '+' || *at_ == '-')) ++at_;
    if (!digits()) return JsonWord::bad;
  }
  std::int64_t integer = 0;
  if (whole && std::from_chars(begin, at_, integer).ec == std::errc{}) {
    value_ = integer;
    return JsonWord::scalar;
  }
  double real = 0;
  const bool fits = std::from_chars(begin, at_, real).ec == std::errc{};
  value_ = fits ? real : beyond_doubles({begin, mantissa}, {mantissa, at_});
  return JsonWord::scalar;
}

JsonWord JsonLexer::string() {
  const char* const begin = at_;
  unsigned char bits = 0;
  bool escaped = false;
  for (; at_ != end_ && *at_ != '"'; ++at_) {
    const auto c = static_cast<unsigned char>(*at_);
    if (c < 0x20) return JsonWord::bad;
    bits |= c;
    if (c != '\\') continue;
    escaped = true;
    if (++at_ == end_) break;
  }
  if (at_ == end_) return JsonWord::bad;
  const std::string_view raw{begin, static_cast<std::size_t>(at_++ - begin)};
  if (bits >= 0x80 && !is_utf8(raw)) return JsonWord::bad;
  if (escaped) return unescape(raw) ? JsonWord::string : JsonWord::bad;
  value_ = raw;
  return JsonWord::string;
}

bool JsonLexer::unescape(std::string_view raw) {
  constexpr std::string_view letters = "\"\\/bfnrt", meant = "\"\\/\b\f\n\r\t";
  const char* const begin = room_;
  const char* from = raw.data();
  const char* const end = from + raw.size();
  while (from != end) {
    if (*from != '\\') {
      *room_++ = *from++;
      continue;
    }
    const char letter = from[1];  // the quote that ends the string is not behind a single backslash
    from += 2;
    if (letter == 'u') {
      if (!unicode(from, end)) return false;
      continue;
    }
    const std::size_t which = letters.find(letter);
    if (which == std::string_view::npos) return false;
    *room_++ = meant[which];
  }
  value_ = std::string_view{begin, static_cast<std::size_t>(room_ - begin)};
  return true;
}

// Behind \u: a code point, which may take two halves (surrogates). JSON allows one half alone, which is no
// text and becomes the replacement character.
bool JsonLexer::unicode(const char*& from, const char* end) {
  std::uint32_t point = hex4(from, end);
  if (point > 0xffff) return false;
  if (point >= 0xd800 && point < 0xdc00 && end - from >= 2 && from[0] == '\\' && from[1] == 'u') {
    const char* behind = from + 2;
    if (const std::uint32_t low = hex4(behind, end); low >= 0xdc00 && low < 0xe000) {
      point = 0x10000 + ((point - 0xd800) << 10) + (low - 0xdc00);
      from = behind;
    }
  }
  if (point >= 0xd800 && point < 0xe000) point = 0xfffd;
  room_ = put_utf8(room_, point);
  return true;
}

}  // namespace boato
