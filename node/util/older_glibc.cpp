// SPDX-License-Identifier: Apache-2.0
// std::random_device refers to arc4random, which glibc has only since 2.36. A portable build brings its own.
#include <sodium.h>

#include <cstdint>
#include <cstdlib>

extern "C" std::uint32_t arc4random() noexcept {
  if (sodium_init() < 0) std::abort();
  return randombytes_random();
}
