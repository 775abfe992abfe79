// SPDX-License-Identifier: Apache-2.0
// One event against the index.
#include "overlay/base/check.hpp"
#include "overlay/interest/interest_index.hpp"
#include "overlay/interest/payload_values.hpp"

#include <algorithm>
#include <cmath>

namespace boato {
// What the event has in this attribute, in the forms in which demands are tested.
void InterestIndex::see(std::uint32_t slot, const Value& value) {
  if (std::holds_alternative<std::monostate>(value)) return;
  seen_.push_back(slot);
  Extent& number = has_[number_of(slot)];
  Value form = value;
  if (const auto* i = std::get_if<std::int64_t>(&value)) {
    number.low = number.high = static_cast<double>(*i);
    if (*i > exact_integer_max || *i < -exact_integer_max) {
      number = {std::nextafter(number.low, -endless_), std::nextafter(number.high, endless_)};
      inexact_ = true;
    }
  } else if (const auto* d = std::get_if<double>(&value); d && !std::isnan(*d)) {
    number = {*d, *d};
    if (*d >= -0x1p63 && *d < 0x1p63 && std::trunc(*d) == *d) form = static_cast<std::int64_t>(*d);
  }
  if (slots_[slot].values == 0) return;
  const std::uint32_t found = find_value(slot, form, hash_of_value(slot, form));
  if (found != none_) has_[value_of(slot)] = {static_cast<double>(found), static_cast<double>(found)};
}

void InterestIndex::see_all(std::span<const Attribute> list, Reserved sort) {
  for (const Attribute& a : list)
    if (const std::uint32_t slot = find_slot(a.name); slot != none_ && slots_[slot].reserved == sort)
      see(slot, a.value);
}

// Everything that is filed under what the event has and whose first demand is met; the end of what was
// written.
const Filed** InterestIndex::bring_up(const Filed** out) const {
  const Extent* const has = has_.data();
  const auto bring = [&](const Bucket& bucket) {
    for (const Filed& candidate : bucket) {
      *out = &candidate;
      out += candidate.passes(0, has);
    }
  };
  for (const std::uint32_t number : seen_) {
    const Slot& slot = slots_[number];
    const Extent value = has[value_of(number)], at = has[number_of(number)];
    if (!value.empty()) bring(values_[static_cast<std::size_t>(value.low)].bucket);
    bring(slot.present);
    if (at.empty()) continue;
    out = slot.both.find(at, has, out);
    out = slot.above.find(at, has, out);
    out = slot.below.find({-at.high, -at.low}, has, out);
  }
  bring(always_);
  return out;
}

void InterestIndex::match(const Subject& subject, std::vector<InterestId>& out) {
  out.clear();
  ++epoch_;
  inexact_ = false;
  see_all(subject.attributes, Reserved::none);
  // One pass over a large payload also finds the names that no slot has.
  if (PayloadValues* payload = subject.event ? subject.event->payload : nullptr;
      payload && (payload_slots_ > 0 || (payload->is_large() && !payload_names_.empty())))
    see_all(payload->list(payload_names_), Reserved::payload);
  for (const std::uint32_t slot : reserved_slots_)
    see(slot, find(subject, {slots_[slot].name, slots_[slot].reserved}));
  candidates_.resize(entries_.size() + 1);
  const Filed** const begin = candidates_.data();
  const Filed** passed = begin;
  const Filed** const end = bring_up(begin);
  for (const Filed** at = begin; at != end; ++at) {
    *passed = *at;
    passed += (*at)->passes(1, has_.data());
  }
  for (const Filed** at = begin; at != passed; ++at) {
    const Filed& found = **at;
    const std::uint32_t predicate = found.predicate;
    const bool evaluate = found.evaluate || inexact_;
    if (!found.only && looked_[predicate] == epoch_) continue;
    // Evaluated, it is decided for all its conjunctions; taken, too.
    if (!found.only) looked_[predicate] = epoch_;
    if (evaluate && !predicates_[predicate].predicate->matches(subject)) continue;
    out.push_back(InterestId{predicate});
  }
  for (const std::uint32_t slot : seen_) has_[number_of(slot)] = has_[value_of(slot)] = Extent{};
  seen_.clear();
}

void InterestIndex::check_invariants() const {
  std::size_t filed = always_.size();
  for (const Slot& slot : slots_) {
    slot.both.check_invariants();
    slot.above.check_invariants();
    slot.below.check_invariants();
    filed += slot.present.size() + slot.both.size() + slot.above.size() + slot.below.size();
  }
  for (const KeptValue& value : values_) filed += value.bucket.size();
  BOATO_CHECK(filed == entries_.size() - free_entries_.size());
  BOATO_CHECK(slot_table_.size() == slots_.size() - free_slots_.size());
  BOATO_CHECK(value_table_.size() == values_.size() - free_values_.size());
}

}  // namespace boato
