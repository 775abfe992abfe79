// SPDX-License-Identifier: Apache-2.0
#include "overlay/base/check.hpp"

#include <cstdio>
#include <cstdlib>
#include <new>

namespace boato {

void check_failed(const char* claim, const char* file, int line) noexcept {
  std::fprintf(stderr, "boato: %s:%d: assertion failed: %s\n", file, line, claim);
  std::abort();
}

void out_of_memory() {
#ifdef __cpp_exceptions
  throw std::bad_alloc{};
#else
  std::fputs("boato: out of memory\n", stderr);
  std::abort();
#endif
}

}  // namespace boato
