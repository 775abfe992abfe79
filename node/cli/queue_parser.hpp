// SPDX-License-Identifier: Apache-2.0
// The command line of `boato queue`.
#pragma once

#include "node/cli/arguments.hpp"

#include <CLI/CLI.hpp>

#include <functional>
#include <map>

namespace boato {

class QueueParser {
 public:
  explicit QueueParser(Arguments& arguments) : args_{arguments} {}

  // `add_common` adds the options that every action has.
  void add_to(CLI::App& command, const std::function<void(CLI::App*)>& add_common);
  // Reads the texts into values, after the command line is parsed.
  [[nodiscard]] Result<void> finish();

 private:
  CLI::App* action(const char* name, const char* what, bool has_timeout = true);
  void option(CLI::App* app, const std::string& names, const char* type, const char* what);
  void add_create();
  void add_put();
  void add_taking();
  void add_settling();
  void add_transfers();

  [[nodiscard]] bool given(const std::string& name) const;
  Result<void> read(const std::string& name, Duration& into) const;
  Result<void> read(const std::string& name, std::uint64_t& into) const;
  Result<void> finish_create();
  Result<void> finish_put();
  Result<void> finish_taking();
  Result<void> finish_transfer();

  Arguments& args_;
  CLI::App* command_ = nullptr;
  std::function<void(CLI::App*)> add_common_;
  std::map<std::string, std::string> texts_;  // by the last name of the option
  std::vector<std::string> attributes_;
  bool durable_ = false, discard_ = false, keyed_ = false, single_consumer_ = false, drop_oldest_ = false;
};

}  // namespace boato
