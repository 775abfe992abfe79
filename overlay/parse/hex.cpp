// SPDX-License-Identifier: Apache-2.0
#include "overlay/parse/hex.hpp"

#include <sodium.h>

namespace boato {

std::optional<std::string> from_hex(std::string_view text) {
  std::string out(text.size() / 2, '\0');
  if (!text.empty() && sodium_hex2bin(reinterpret_cast<unsigned char*>(out.data()), out.size(), text.data(),
                                      text.size(), nullptr, nullptr, nullptr) != 0)
    return std::nullopt;
  return out;
}

}  // namespace boato
