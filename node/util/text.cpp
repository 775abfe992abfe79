// SPDX-License-Identifier: Apache-2.0
#include "node/util/text.hpp"

#include <sodium.h>

#include <algorithm>

namespace boato {
namespace {

const unsigned char* as_unsigned(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* as_unsigned(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

std::string_view next_level(std::string_view& rest) {
  const std::size_t slash = rest.find('/');
  const std::string_view level = rest.substr(0, slash);
  rest = slash == std::string_view::npos ? std::string_view{} : rest.substr(slash + 1);
  return level;
}

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string out(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL) - 1, '\0');
  sodium_bin2base64(out.data(), out.size() + 1, as_unsigned(bytes), bytes.size(),
                    sodium_base64_VARIANT_ORIGINAL);
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  // libsodium 1.0.18 takes bytes above 127 for letters where char is signed.
  if (std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) > 127; }))
    return std::nullopt;
  std::string out(text.size() / 4 * 3, '\0');
  std::size_t size = 0;
  if (!text.empty() && sodium_base642bin(as_unsigned(out), out.size(), text.data(), text.size(), nullptr,
                                         &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
    return std::nullopt;
  out.resize(size);
  return out;
}

std::string to_hex(std::string_view bytes) {
  std::string out(2 * bytes.size(), '\0');
  sodium_bin2hex(out.data(), out.size() + 1, as_unsigned(bytes), bytes.size());
  return out;
}

std::optional<std::string> from_hex(std::string_view text) {
  std::string out(text.size() / 2, '\0');
  if (!text.empty() &&
      sodium_hex2bin(as_unsigned(out), out.size(), text.data(), text.size(), nullptr, nullptr, nullptr) != 0)
    return std::nullopt;
  return out;
}

bool takes(std::string_view pattern, std::string_view topic) {
  const bool own = topic == "boato" || topic.substr(0, 6) == "boato/";
  if (own && pattern.substr(0, 5) != "boato") return false;
  bool pattern_left = true, topic_left = true;
  while (pattern_left && topic_left) {
    const std::size_t pattern_slash = pattern.find('/'), topic_slash = topic.find('/');
    const std::string_view want = next_level(pattern), have = next_level(topic);
    if (want == "#") return true;
    if (want != "+" && want != have) return false;
    pattern_left = pattern_slash != std::string_view::npos;
    topic_left = topic_slash != std::string_view::npos;
  }
  return (!pattern_left && !topic_left) || (pattern_left && pattern == "#");
}

std::string to_text(const EventId& id) {
  return to_text(id.publisher) + ':' + std::to_string(id.incarnation) + ':' + std::to_string(id.seq);
}

}  // namespace boato
