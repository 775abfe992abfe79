// SPDX-License-Identifier: Apache-2.0
// The option --reconnect of the long-running commands. It sets the key node.reconnect.
#pragma once

#include "node/cli/arguments.hpp"

#include <CLI/CLI.hpp>

namespace boato {

inline void add_reconnect_options(CLI::App& program, Arguments& args) {
  const auto add = [&](const char* command, const char* action = nullptr) {
    CLI::App* app = program.get_subcommand(command);
    if (action != nullptr) app = app->get_subcommand(action);
    app->add_flag_callback(
        "--reconnect", [&args] { args.sources.set.emplace_back("node.reconnect=true"); },
        "if the local node stops, wait for it and go on");
  };
  for (const char* command : {"pub", "sub", "reply"}) add(command);
  add("queue", "put");
  add("queue", "watch");
  add("kv", "watch");
  add("group", "join");
}

}  // namespace boato
