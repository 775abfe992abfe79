// SPDX-License-Identifier: Apache-2.0
// What is said of a text that is not a predicate: the sentence, the line, and a caret under the column.
#pragma once

#include "node/format/report.hpp"
#include "node/host/config/predicates.hpp"

#include <string_view>

namespace boato {

// Exit::usage.
Exit refuse_predicate(const SyntaxError& error, std::string_view text, const Report& report);

// SQL quotes a name as "room", which is a string here. Returns a warning if such a string is compared with
// another constant, and else nothing.
[[nodiscard]] std::string quoted_name_warning(std::string_view predicate);

}  // namespace boato
