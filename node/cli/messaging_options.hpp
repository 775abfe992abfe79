// SPDX-License-Identifier: Apache-2.0
// The options of `boato group`, `boato req` and `boato reply`.
#pragma once

#include "node/cli/arguments.hpp"

#include <CLI/CLI.hpp>

#include <functional>
#include <string>
#include <vector>

namespace boato {

class MessagingOptions {
 public:
  using AddJoin = std::function<void(CLI::App*)>;

  explicit MessagingOptions(Arguments& args) : args_{args} {}

  void add_group(CLI::App* group, const AddJoin& add_join);
  void add_req(CLI::App* req);
  void add_reply(CLI::App* reply);
  // Checks the options of the parsed command, and stores their values. It ignores other commands.
  Result<void> finish(const CLI::App& command);

 private:
  void add_content(CLI::App* app);
  void add_count(CLI::App* app, const std::string& what);
  void add_ready(CLI::App* app);
  Result<void> finish_numbers(const CLI::App& command);
  Result<void> finish_contract();

  Arguments& args_;
  std::string within_{}, count_{}, ready_fd_{}, replies_{}, jobs_{}, reliability_{}, order_{}, durability_{};
  std::vector<std::string> attributes_{};
};

}  // namespace boato
