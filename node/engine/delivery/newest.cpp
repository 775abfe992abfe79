// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/newest.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>

namespace boato {

Newest::~Newest() {
  for (const Kept& kept : take()) BatchHome::drop(kept.batch);
}

void Newest::add(SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
  for (std::uint32_t i = index; i < index + count; ++i) {
    wire::EventExt ext;
    std::string key;
    // Topics of one domain may use the same keys; no topic's name has a line's end.
    if (wire::decode_ext(batch->view(i).ext, ext))
      key = std::string{ext.topic} + '\n' + std::string{text(ext.key)};
    Kept& newest = by_key_[std::move(key)];
    BatchHome::add(*batch);
    if (newest.batch) BatchHome::drop(newest.batch);
    newest = {batch, i};
  }
}

std::vector<Newest::Kept> Newest::take() {
  std::vector<Kept> all;
  for (const auto& [key, kept] : by_key_) all.push_back(kept);
  by_key_.clear();
  std::ranges::sort(all, {}, [](const Kept& k) { return k.batch->number_of(k.index); });
  return all;
}

}  // namespace boato
