// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/key_print.hpp"
#include "overlay/base/check.hpp"

#include <sys/random.h>

namespace boato {

Key32 fresh_key() {
  Key32 key{};
  BOATO_CHECK(::getrandom(key.data(), key.size(), 0) ==
              static_cast<ssize_t>(key.size()));  // 32 bytes never come in parts
  return key;
}

}  // namespace boato
