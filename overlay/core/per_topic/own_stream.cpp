// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/per_topic/own_stream.hpp"

#include <algorithm>
#include <functional>

namespace boato {

void OwnStream::add_refusal(const PeerId& peer, Seq upto) {
  constexpr std::size_t refusals_max = 64;
  const auto known = std::ranges::find(refusals_, peer, &Refused::peer);
  if (known == refusals_.end())
    refusals_.push_back({peer, upto});
  else
    known->upto = std::max(known->upto, upto);
  std::ranges::sort(refusals_, std::greater{}, &Refused::upto);
  if (refusals_.size() > refusals_max) refusals_.pop_back();
}

std::optional<Seq> OwnStream::refused_by(std::size_t peers) const {
  if (refusals_.size() < peers) return std::nullopt;
  return refusals_[peers - 1].upto;
}

}  // namespace boato
