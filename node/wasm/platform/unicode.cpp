// SPDX-License-Identifier: Apache-2.0
// The normal forms of node/util/unicode.hpp, from String.normalize.
#include "node/util/unicode.hpp"

#include "node/wasm/platform/imports.hpp"

#include <algorithm>

namespace boato {
namespace {

std::string normalised(std::string_view text, bool composes) {
  if (std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; })) return std::string{text};
  std::string out(js::normalise(text.data(), text.size(), composes, nullptr, 0), '\0');
  js::normalise(text.data(), text.size(), composes, out.data(), out.size());
  return out;
}

}  // namespace

std::string composed(std::string_view text) { return normalised(text, true); }
std::string decomposed(std::string_view text) { return normalised(text, false); }

}  // namespace boato
