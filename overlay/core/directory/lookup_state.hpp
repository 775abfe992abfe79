// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace boato {

// How far the question for a topic name has come.
enum class LookupState : std::uint8_t {
  pending,       // Answers are outstanding. No amount of time ends this state.
  answered,      // The directory has what the overlay knows of the name, so a missing record is absent.
  out_of_touch,  // All reachable peers have answered, but others may know more.
  undecided,     // A storage node that is stopped or out of reach may know of a creation.
};

}  // namespace boato
