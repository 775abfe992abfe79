// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace boato {

// The syntax error of a payload, with its position. Empty if the payload is JSON.
[[nodiscard]] std::string payload_problem(std::string_view payload);

}  // namespace boato
