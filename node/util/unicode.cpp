// SPDX-License-Identifier: Apache-2.0
#include "node/util/unicode.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

namespace boato {
namespace {

const utf8proc_uint8_t* code_units(std::string_view text) {
  return reinterpret_cast<const utf8proc_uint8_t*>(text.data());
}

std::string normalised(std::string_view text, utf8proc_option_t form) {
  if (std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; })) return std::string{text};
  utf8proc_uint8_t* result = nullptr;
  const utf8proc_ssize_t size = utf8proc_map(code_units(text), std::ssize(text), &result,
                                             static_cast<utf8proc_option_t>(UTF8PROC_STABLE | form));
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner{result, &std::free};
  return size < 0 ? std::string{text} : std::string{result, result + size};
}

}  // namespace

std::string composed(std::string_view text) { return normalised(text, UTF8PROC_COMPOSE); }
std::string decomposed(std::string_view text) { return normalised(text, UTF8PROC_DECOMPOSE); }

std::size_t display_width(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) {
    utf8proc_int32_t point = 0;
    const utf8proc_ssize_t size = utf8proc_iterate(code_units(text), std::ssize(text), &point);
    width += size < 0 ? 1 : static_cast<std::size_t>(utf8proc_charwidth(point));
    text.remove_prefix(size < 0 ? 1 : static_cast<std::size_t>(size));
  }
  return width;
}

}  // namespace boato
