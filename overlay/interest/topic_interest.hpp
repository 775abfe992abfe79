// SPDX-License-Identifier: Apache-2.0
// Subscriptions to topics of a domain, as interests in the topic that carries them: which topic an event is
// of is one more thing that a predicate asks about it.
#pragma once

#include "overlay/interest/predicate.hpp"

#include <functional>
#include <string_view>

namespace boato {

// Takes what `where` does (null: everything) of the topics that the pattern takes. May take more where that
// is above a limit of predicates: whoever hands events out looks again.
[[nodiscard]] Predicate topic_interest(std::string_view pattern, const Predicate* where);

// Whether some event of this topic may be wanted, whatever else it is.
[[nodiscard]] bool reaches(const Predicate& interest, std::string_view topic);

// Whether the interest asks about the content only of events whose names `is_visible` accepts. It is given
// names and patterns. False says nothing.
[[nodiscard]] bool is_confined(const Predicate& interest,
                               const std::function<bool(std::string_view)>& is_visible);

}  // namespace boato
