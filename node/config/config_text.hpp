// SPDX-License-Identifier: Apache-2.0
// Writes configuration files.
#pragma once

#include "node/config/config.hpp"

#include <string>

namespace boato {

// Every key with its description and its default, as comments.
[[nodiscard]] std::string default_config_text();
// Every key with its value, and the value's origin as a comment. Reading the text gives the same values.
[[nodiscard]] std::string config_text(const Config& config);

}  // namespace boato
