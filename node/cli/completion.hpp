// SPDX-License-Identifier: Apache-2.0
// Finds what may follow on a partly typed command line.
#pragma once

#include "node/cli/arguments.hpp"

#include <CLI/CLI.hpp>

#include <span>
#include <string>

namespace boato {

// `words` follow the program's name. The last one is being typed, and may be empty.
[[nodiscard]] Arguments complete_words(const CLI::App& root, std::span<char* const> words);

}  // namespace boato
