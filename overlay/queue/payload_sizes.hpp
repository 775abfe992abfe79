// SPDX-License-Identifier: Apache-2.0
// The exact sizes of the unsettled messages, for a queue with a limit on its bytes.
#pragma once

#include "overlay/queue/codec.hpp"

#include <map>

namespace boato::queue {

class PayloadSizes {
 public:
  void add(std::uint64_t number, std::uint64_t size) {
    if (sizes_.emplace(number, size).second) total_ += size;
  }
  void erase(std::uint64_t number) {
    if (const auto size = sizes_.extract(number)) total_ -= size.mapped();
  }
  [[nodiscard]] std::uint64_t of(std::uint64_t number) const {
    const auto at = sizes_.find(number);
    return at == sizes_.end() ? 0 : at->second;
  }
  [[nodiscard]] std::uint64_t total() const { return total_; }
  [[nodiscard]] std::size_t entries() const { return sizes_.size(); }

  void write(Writer& out) const {
    out.number(sizes_.size());
    for (const auto& [number, size] : sizes_) out.numbers(number, size);
  }
  void read(Reader& in) {
    for (auto left = in.count(); left > 0; --left) {
      const std::uint64_t number = in.number();
      add(number, in.at_most(UINT32_MAX));
    }
  }

 private:
  std::map<std::uint64_t, std::uint64_t> sizes_;  // by number
  std::uint64_t total_ = 0;
};

}  // namespace boato::queue
