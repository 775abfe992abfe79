// SPDX-License-Identifier: Apache-2.0
// Random choices for plans and programs.
#pragma once

#include "overlay/base/rng.hpp"

#include <initializer_list>

namespace boato::sim {

[[nodiscard]] inline Duration draw_between(Rng& rng, Duration low, Duration high) {
  return low +
         Duration{static_cast<Duration::rep>(rng.below(static_cast<std::uint64_t>((high - low).count())))};
}

template <class T>
[[nodiscard]] T draw_one(Rng& rng, std::initializer_list<T> values) {
  return values.begin()[rng.below(values.size())];
}

}  // namespace boato::sim
