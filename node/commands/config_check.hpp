// SPDX-License-Identifier: Apache-2.0
// Finds the values that a node would refuse at its start.
#pragma once

#include "node/config/config.hpp"

#include <vector>

namespace boato {

// Each error begins with the origin of its value, such as "boato.toml:3:1". The checks open no socket and
// create no file.
[[nodiscard]] std::vector<Error> find_config_faults(Config config);

}  // namespace boato
