// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boato/peer.hpp>

#include <string>
#include <vector>

namespace boato {

// The Prometheus text format 0.0.4, with HELP and TYPE lines.
[[nodiscard]] std::string metrics_text(const std::vector<Metric>& metrics);

}  // namespace boato
