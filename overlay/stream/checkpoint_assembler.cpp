// SPDX-License-Identifier: Apache-2.0
#include "overlay/stream/checkpoint_assembler.hpp"

#include <utility>

namespace boato {

std::optional<std::string> CheckpointAssembler::add(const StreamKey& writer, const Part& part) {
  Assembly& assembly = open_[writer];
  // A writer that begins a checkpoint has abandoned its previous one.
  if (part.position == 0) assembly = {part.version, 0, {}};
  if (part.version != assembly.version || part.position != assembly.next) return std::nullopt;
  assembly.state += text(part.data);
  assembly.next = part.next;
  if (!part.is_last) return std::nullopt;
  return std::move(open_.extract(writer).mapped().state);
}

}  // namespace boato
