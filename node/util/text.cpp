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

std::string to_text(const EventId& id) {
  return to_text(id.publisher) + ':' + std::to_string(id.incarnation) + ':' + std::to_string(id.seq);
}

}  // namespace boato
