// SPDX-License-Identifier: Apache-2.0
// Logs when the process runs out of file descriptors. One probe covers all their users: listeners, dials,
// the store and the application.
#pragma once

#include "node/engine/delivery/log.hpp"

namespace boato {

struct TightLimits;

class DescriptorWatch {
 public:
  void tick(Time now, HostLog& log);
  static void check_limit(TightLimits& limits);

 private:
  Time log_at_{};  // the earliest time of the next line
};

}  // namespace boato
