// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/roster_targets.hpp"

#include "overlay/interest/predicate.hpp"
#include "overlay/multicast/selective/addressee.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>

namespace boato {

void RosterTargets::learn(const RingMember& member) {
  for (Known& known : known_)
    if (takes_member(known.where, member.record->attributes()))
      known.places.insert(std::ranges::upper_bound(known.places, member.place), member.place);
}

void RosterTargets::forget(std::uint64_t place) {
  for (Known& known : known_) {
    const auto at = std::ranges::lower_bound(known.places, place);
    if (at != known.places.end() && *at == place) known.places.erase(at);
  }
}

std::span<const std::uint64_t> RosterTargets::places(std::string_view where,
                                                     std::span<const RingMember> members) {
  const auto at = std::ranges::find(known_, where, &Known::where);
  if (at != known_.end()) return at->places;
  if (known_.size() < known_max) known_.emplace_back();
  Known& fresh = known_[next_++ % known_max];
  fresh.where.assign(where);
  fresh.places.clear();
  const auto predicate = Predicate::parse(where);
  std::vector<Attribute> has;
  for (const RingMember& m : predicate ? members : std::span<const RingMember>{})
    if (wire::decode_attributes(m.record->attributes(), has) && predicate->matches({has, nullptr}))
      fresh.places.push_back(m.place);
  return fresh.places;
}

bool RosterTargets::takes(std::string_view where, const RingMember& member) const {
  const auto at = std::ranges::find(known_, where, &Known::where);
  return at != known_.end() ? std::ranges::binary_search(at->places, member.place)
                            : takes_member(where, member.record->attributes());
}

}  // namespace boato
