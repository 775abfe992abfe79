// SPDX-License-Identifier: Apache-2.0
// What the declaration of a restored topic says beyond its contract.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstdint>
#include <string>

namespace boato {

struct RestoredTopic {
  std::string name;
  TopicTag succeeds{};             // the topic in the backup
  std::uint64_t first_number = 1;  // of its total order
};

}  // namespace boato
