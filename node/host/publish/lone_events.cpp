// SPDX-License-Identifier: Apache-2.0
#include "node/host/publish/lone_events.hpp"

#include "node/host/base/clock.hpp"

#include <sodium.h>

namespace boato {

LoneEvents& LoneEvents::of_this_thread() {
  thread_local LoneEvents events;
  return events;
}

void LoneEvents::prepare_next() {
  if (!signature_.ready()) {
    Hash64 entropy;
    randombytes_buf(entropy.data(), entropy.size());
    signature_.prepare(entropy);
    sodium_memzero(entropy.data(), entropy.size());
  }
  last_us_ = wall_now_us();
}

}  // namespace boato
