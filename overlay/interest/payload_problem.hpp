// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace boato {

// Why PayloadValues does not read all of a JSON payload: a syntax error with its position, or a limit. Empty
// if it reads all of it.
[[nodiscard]] std::string payload_problem(std::string_view payload);

}  // namespace boato
