// SPDX-License-Identifier: Apache-2.0
// The JSON of the busiest links and the weak points. docs/http-api.md describes it.
#pragma once

#include "node/health/overlay.hpp"
#include "node/util/json.hpp"

namespace boato::health {

[[nodiscard]] Json links_json(const Overlay& overlay);

}  // namespace boato::health
