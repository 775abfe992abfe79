// SPDX-License-Identifier: Apache-2.0
// The JSON payloads of the batch that is being handed out, for predicates: the subscriptions share what has
// been read of each. Loop thread only.
#pragma once

#include "overlay/interest/payload_values.hpp"

#include <cstddef>
#include <string_view>
#include <vector>

namespace boato {

class BatchPayloads {
 public:
  // Another batch follows. Its memory may be that of the one before.
  void begin() { looked_.clear(); }

  PayloadValues& at(std::size_t index, std::string_view type, std::string_view payload) {
    if (index >= looked_.size()) looked_.resize(index + 1);
    if (index >= values_.size()) values_.resize(index + 1);
    if (!looked_[index]) values_[index].look_at(type, payload);
    looked_[index] = true;
    return values_[index];
  }

 private:
  std::vector<bool> looked_;
  std::vector<PayloadValues> values_;  // by index in the batch
};

}  // namespace boato
