// SPDX-License-Identifier: Apache-2.0
// Makes std::sort a heap sort in the WebAssembly build. The copies of libc++'s introsort, one for each
// comparison, would be 5 % of the module. Every source of that build includes this file first.
#pragma once

#include <version>

// NOLINTBEGIN: it overloads a function of libc++
_LIBCPP_BEGIN_NAMESPACE_STD
template <class Policy, class T, class Compare>
constexpr void __sort_dispatch(T* first, T* last, Compare& compare);
_LIBCPP_END_NAMESPACE_STD

#include <algorithm>

_LIBCPP_BEGIN_NAMESPACE_STD
template <class Policy, class T, class Compare>
constexpr void __sort_dispatch(T* first, T* last, Compare& compare) {
  // Lets first[root] sink into the heap of so many elements.
  const auto sink = [&](size_t root, size_t size) {
    for (size_t child = 2 * root + 1; child < size; root = child, child = 2 * root + 1) {
      if (child + 1 < size && compare(first[child], first[child + 1])) ++child;
      if (!compare(first[root], first[child])) return;
      ranges::swap(first[root], first[child]);
    }
  };
  auto size = static_cast<size_t>(last - first);
  for (size_t root = size / 2; root-- > 0;) sink(root, size);
  while (size > 1) {
    ranges::swap(first[0], first[--size]);
    sink(0, size);
  }
}
_LIBCPP_END_NAMESPACE_STD
// NOLINTEND
