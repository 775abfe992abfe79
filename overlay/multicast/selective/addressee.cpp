// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/addressee.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/interest/predicate.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <vector>

namespace boato {

bool takes_member(std::string_view where, Bytes attributes) {
  const auto predicate = Predicate::parse(where);
  std::vector<Attribute> has;
  return predicate && wire::decode_attributes(attributes, has) && predicate->matches({has, nullptr});
}

void Addressee::set_attributes(Bytes attributes) {
  attributes_.assign(text(attributes));
  for (Known& known : known_) known.where.clear();
}

bool Addressee::is_meant(const wire::EventView& event) {
  const Bytes bytes = wire::target_of(event);
  if (bytes.empty() || BOATO_MUTANT(240)) return true;  // 240: takes what is for others
  wire::Target target;
  if (!wire::parse_target(bytes, target)) return false;
  if (target.where.empty()) return target.key(0) == id_;
  const auto known = std::ranges::find(known_, target.where, &Known::where);
  if (known != known_.end()) return known->takes;
  Known& fresh = known_[next_++ % known_max];
  fresh.where.assign(target.where);
  return fresh.takes = takes_member(target.where, std::as_bytes(std::span{attributes_}));
}

}  // namespace boato
