// SPDX-License-Identifier: Apache-2.0
#include "overlay/base/check.hpp"

#include <cstdio>
#include <cstdlib>

namespace boato {

void check_failed(const char* claim, const char* file, int line) noexcept {
  std::fprintf(stderr, "boato: %s:%d: assertion failed: %s\n", file, line, claim);
  std::abort();
}

}  // namespace boato
