// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace boato {

// The texts of all items, with the separator between them.
template <class Range, class ToText = std::identity>
[[nodiscard]] std::string join_texts(const Range& items, std::string_view separator,
                                     const ToText& to_text = {}) {
  std::string text;
  std::string_view before;
  for (const auto& item : items)
    text.append(std::exchange(before, separator)).append(std::invoke(to_text, item));
  return text;
}

}  // namespace boato
