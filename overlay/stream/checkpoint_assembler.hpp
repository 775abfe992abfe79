// SPDX-License-Identifier: Apache-2.0
// Joins the parts of a checkpoint that a reader finds in a log. The parts of several writers may interleave.
// The reader decodes its own format, and decides which checkpoints it can use.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/stream/stream_key.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace boato {

class CheckpointAssembler {
 public:
  struct Part {
    std::uint64_t version = 0;  // The state includes the events up to this number.
    // The position of this part and of the next one, counted in parts or in bytes. The first part is at 0.
    std::uint64_t position = 0, next = 0;
    bool is_last = false;
    Bytes data;
  };

  // Returns the state if this part completes it. A checkpoint that lacks a part is never returned.
  [[nodiscard]] std::optional<std::string> add(const StreamKey& writer, const Part& part);
  void clear() { open_.clear(); }

 private:
  struct Assembly {
    std::uint64_t version = 0, next = 0;
    std::string state;
  };

  std::map<StreamKey, Assembly> open_;  // Each writer has at most one incomplete checkpoint.
};

}  // namespace boato
