// SPDX-License-Identifier: Apache-2.0
// Nobody can dial a leaf, so only its parent can see it fail. A verdict is the parent's accusation after it
// has waited in vain for the leaf to attach again. It needs no further accuser.
#pragma once

#include "overlay/roster/record_pool.hpp"
#include "overlay/wire/roster_messages.hpp"

#include <optional>

namespace boato {

namespace wire {

// Release 0.4.0 skips the appended field, and sees an ordinary accusation.
struct LeafVerdict {
  Suspicion suspicion;
  bool has_waited = true;
  static constexpr auto fields = Fields<&LeafVerdict::suspicion, &LeafVerdict::has_waited>{};
};

}  // namespace wire

// The parent that a leaf's entry names. Empty for an ordinary member, and for a leaf that had no parent.
[[nodiscard]] std::optional<PeerId> parent_named_by(const MemberRecord& member);
[[nodiscard]] bool is_verdict_on(const MemberRecord& member, const Accusation& accusation);

}  // namespace boato
