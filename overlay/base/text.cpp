// SPDX-License-Identifier: Apache-2.0
#include "overlay/base/text.hpp"

#include <boato/result.hpp>

#include "overlay/base/bytes.hpp"
#include "overlay/base/check.hpp"

#include <sodium.h>

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <cstring>

namespace boato {
namespace {

constexpr std::string_view alphabet = "abcdefghijklmnopqrstuvwxyz234567";
constexpr std::size_t id_letters = 52;  // 256 bits / 5, rounded up

bool is_topic_text(std::string_view text, bool wildcards) {
  if (text.empty() || text.size() > topic_name_bytes_max || !is_utf8(text)) return false;
  std::size_t levels = 0;
  for (Levels more = text; more;) {
    const std::string_view level = take_level(more);
    if (level.empty() || ++levels > topic_levels_max) return false;
    for (char c : level)
      if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) return false;
    if (level.find_first_of("+#") == std::string_view::npos) continue;
    if (!wildcards || level.size() != 1) return false;
    if (level == "#" && more) return false;
  }
  return true;
}

bool parse_ip(int family, std::string_view text, std::uint8_t* out) {
  return text.find('\0') == std::string_view::npos &&
         ::inet_pton(family, std::string{text}.c_str(), out) == 1;
}

constexpr std::array<std::uint8_t, 12> mapped_prefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

}  // namespace

std::string to_text(const PeerId& id) {
  std::string out;
  out.reserve(id_letters);
  unsigned acc = 0, bits = 0;
  for (std::uint8_t byte : id.raw) {
    acc = acc << 8 | byte;
    bits += 8;
    while (bits >= 5) {
      bits -= 5;
      out += alphabet[acc >> bits & 31];
    }
    acc &= (1U << bits) - 1;
  }
  if (bits > 0) out += alphabet[acc << (5 - bits) & 31];
  return out;
}

bool from_text(std::string_view text, PeerId& id) {
  if (text.size() != id_letters) return false;
  unsigned acc = 0, bits = 0;
  std::size_t used = 0;
  for (char c : text) {
    const std::size_t value = alphabet.find(c);
    if (value == std::string_view::npos) return false;
    acc = acc << 5 | static_cast<unsigned>(value);
    bits += 5;
    if (bits >= 8 && used < id.raw.size()) {
      bits -= 8;
      id.raw[used++] = static_cast<std::uint8_t>(acc >> bits);
    }
    acc &= (1U << bits) - 1;
  }
  return used == id.raw.size() && acc == 0;  // the 4 spare bits are zero: one id, one text
}

std::string partition(std::string_view topic, std::string_view key, std::uint32_t k) {
  std::uint64_t h = 0xcbf29ce484222325ULL;  // FNV-1a: frozen, so that all peers of all versions agree
  for (char c : key) h = (h ^ static_cast<unsigned char>(c)) * 0x100000001b3ULL;
  h ^= h >> 32;
  return std::string{topic} + "/" + std::to_string(k == 0 ? 0 : h % k);
}

bool is_topic_name(std::string_view name) { return is_topic_text(name, false); }
bool is_topic_pattern(std::string_view pattern) { return is_topic_text(pattern, true); }

bool has_wildcard(std::string_view pattern) { return pattern.find_first_of("+#") != std::string_view::npos; }

bool is_utf8(std::string_view text) {
  std::size_t i = 0;
  while (i < text.size()) {
    const auto lead = static_cast<unsigned char>(text[i]);
    std::size_t extra = 0;
    std::uint32_t point = lead, least = 0;
    if (lead < 0x80) {
    } else if (lead >= 0xc2 && lead < 0xe0) {
      extra = 1, point = lead & 0x1f, least = 0x80;
    } else if (lead >= 0xe0 && lead < 0xf0) {
      extra = 2, point = lead & 0x0f, least = 0x800;
    } else if (lead >= 0xf0 && lead < 0xf5) {
      extra = 3, point = lead & 0x07, least = 0x10000;
    } else {
      return false;
    }
    if (i + extra >= text.size() && extra > 0) return false;
    for (std::size_t k = 1; k <= extra; ++k) {
      const auto next = static_cast<unsigned char>(text[i + k]);
      if ((next & 0xc0) != 0x80) return false;
      point = point << 6 | (next & 0x3f);
    }
    if (point < least || point > 0x10ffff || (point >= 0xd800 && point < 0xe000)) return false;
    i += extra + 1;
  }
  return text.find('\0') == std::string_view::npos;
}

bool from_text(std::string_view text, Address& address) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return false;
  std::string_view host = text.substr(0, colon), port = text.substr(colon + 1);
  std::uint16_t value = 0;
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), value);
  if (error != std::errc{} || end != port.data() + port.size() || port.empty()) return false;
  Address result{};
  result.port = value;
  if (host.starts_with('[') && host.ends_with(']')) {
    if (!parse_ip(AF_INET6, host.substr(1, host.size() - 2), result.ip.data())) return false;
  } else {
    std::ranges::copy(mapped_prefix, result.ip.begin());
    if (!parse_ip(AF_INET, host, result.ip.data() + 12)) return false;
  }
  address = result;
  return true;
}

std::string to_text(const Address& a) {
  if (std::ranges::equal(mapped_prefix, std::span{a.ip}.first<12>())) {
    std::string out;
    for (std::size_t i = 12; i < 16; ++i) out += (i > 12 ? "." : "") + std::to_string(a.ip[i]);
    return out + ":" + std::to_string(a.port);
  }
  std::string out = "[";
  for (std::size_t i = 0; i < 16; i += 2) {
    std::array<char, 5> group{};
    const unsigned value = static_cast<unsigned>(a.ip[i]) << 8 | a.ip[i + 1];
    const auto [end, error] = std::to_chars(group.data(), group.data() + group.size(), value, 16);
    out += i > 0 ? ":" : "";
    out.append(group.data(), end);
  }
  return out + "]:" + std::to_string(a.port);
}

std::string to_hex(Bytes b) {
  std::string out(2 * b.size(), '\0');
  sodium_bin2hex(out.data(), out.size() + 1, reinterpret_cast<const unsigned char*>(b.data()), b.size());
  return out;
}

std::string_view to_string(Errc code) {
  switch (code) {
    case Errc::would_block: return "would_block";
    case Errc::timeout: return "timeout";
    case Errc::closed: return "closed";
    case Errc::unreachable: return "unreachable";
    case Errc::no_quorum: return "no_quorum";
    case Errc::expect_failed: return "expect_failed";
    case Errc::conflict: return "conflict";
    case Errc::not_allowed: return "not_allowed";
    case Errc::no_such: return "no_such";
    case Errc::no_responders: return "no_responders";
    case Errc::too_large: return "too_large";
    case Errc::bad_name: return "bad_name";
    case Errc::bad_predicate: return "bad_predicate";
    case Errc::bad_config: return "bad_config";
    case Errc::disk_full: return "disk_full";
    case Errc::fenced: return "fenced";
    case Errc::wrong_thread: return "wrong_thread";
    case Errc::internal: return "internal";
    case Errc::queue_full: return "queue_full";
  }
  return "unknown";
}

void detail::result_misused() noexcept {
  check_failed("Result accessed in the wrong state (value or error)", __FILE__, __LINE__);
}

}  // namespace boato
