// SPDX-License-Identifier: Apache-2.0
// Of events that come by rising number: the newest one of each key. Keeps one batch alive for each, so what
// it costs follows the number of keys. Loop thread only.
#pragma once

#include "node/engine/delivery/shared_batch.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace boato {

class Newest {
 public:
  Newest() = default;
  ~Newest();
  Newest(const Newest&) = delete;
  Newest& operator=(const Newest&) = delete;

  void add(SharedBatch* batch, std::uint32_t index, std::uint32_t count);
  // f(SharedBatch*, std::uint32_t index) by rising number; then there is none.
  template <class F>
  void each(F&& f) {
    for (const Kept& kept : take()) {
      f(kept.batch, kept.index);
      BatchHome::drop(kept.batch);
    }
  }

 private:
  struct Kept {
    SharedBatch* batch = nullptr;  // one reference
    std::uint32_t index = 0;
  };
  [[nodiscard]] std::vector<Kept> take();

  std::map<std::string, Kept> by_key_;  // events without a key have the empty one
};

}  // namespace boato
