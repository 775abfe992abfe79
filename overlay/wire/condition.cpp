// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/condition.hpp"

#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"

namespace boato::wire {

std::optional<Condition> condition_of(Seq seq, const EventView& event) {
  if ((event.flags & event_with_condition) == 0) return std::nullopt;
  EventExt ext;
  if (!decode_ext(event.ext, ext) || (ext.only_as == 0 && ext.group.count == 0)) return std::nullopt;
  return Condition{seq, ext.only_as, ext.only_as == 0 ? ext.group : EventGroup{}};
}

}  // namespace boato::wire
