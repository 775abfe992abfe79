// SPDX-License-Identifier: Apache-2.0
// The actions and options of `boato kv`.
#pragma once

#include "node/cli/arguments.hpp"

#include <CLI/CLI.hpp>

#include <functional>

namespace boato {

void add_key_value_actions(CLI::App& command, Arguments& args,
                           const std::function<void(CLI::App*)>& add_join);

}  // namespace boato
