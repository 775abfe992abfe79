// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/deferred_accusations.hpp"

#include <algorithm>

namespace boato {

bool DeferredAccusations::add(Time now, const AccusationRef& accusation) {
  const auto same = [&](const Deferred& d) {
    return d.accusation->accuser == accusation->accuser && d.accusation->accused == accusation->accused &&
           d.accusation->of == accusation->of;
  };
  if (std::ranges::any_of(deferred_, same)) return false;
  // A full list evicts its obsolete accusations first, and its oldest one only if that frees nothing.
  if (deferred_.size() >= ctx_.config.outweighed_max)
    std::erase_if(deferred_, [&](const Deferred& d) { return obsolete(*d.accusation); });
  if (deferred_.size() >= ctx_.config.outweighed_max) deferred_.erase(deferred_.begin());
  deferred_.push_back({accusation, now + ctx_.config.gone_after_hearsay});
  return true;
}

std::size_t DeferredAccusations::count_against(const PeerId& accused, EntryVersion version) const {
  return static_cast<std::size_t>(std::ranges::count_if(deferred_, [&](const Deferred& d) {
    return d.accusation->accused == accused && d.accusation->of == version;
  }));
}

std::vector<AccusationRef> DeferredAccusations::release(const PeerId& accused) {
  std::vector<AccusationRef> released;
  for (const Deferred& d : deferred_)
    if (d.accusation->accused == accused) released.push_back(d.accusation);
  discard(accused);
  return released;
}

void DeferredAccusations::discard(const PeerId& accused) {
  std::erase_if(deferred_, [&](const Deferred& d) { return d.accusation->accused == accused; });
}

std::vector<PeerId> DeferredAccusations::expire(Time now) {
  std::vector<PeerId> silent;
  for (std::size_t i = deferred_.size(); i-- > 0;) {
    Deferred& d = deferred_[i];
    if (d.until > now) continue;
    const PeerId& accused = d.accusation->accused;
    if (obsolete(*d.accusation))
      deferred_.erase(deferred_.begin() + static_cast<std::ptrdiff_t>(i));
    else if (!ctx_.linked(accused))
      d.until = never;  // The link has ended. The accusation waits until the accused is reported unreachable.
    else if (std::ranges::find(silent, accused) == silent.end())
      silent.push_back(accused);
  }
  return silent;
}

void DeferredAccusations::postpone(Time earliest) {
  for (Deferred& d : deferred_) d.until = std::max(d.until, earliest);
}

Time DeferredAccusations::next_deadline() const {
  Time at = never;
  for (const Deferred& d : deferred_) at = std::min(at, d.until);
  return at;
}

bool DeferredAccusations::obsolete(const Accusation& accusation) const {
  const MemberRecord* member = ctx_.roster.find(accusation.accused);
  return !member || member->entry_version() != accusation.of;
}

void DeferredAccusations::check_invariants() const {
  BOATO_CHECK(deferred_.size() <= ctx_.config.outweighed_max);
}

}  // namespace boato
