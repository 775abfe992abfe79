// SPDX-License-Identifier: Apache-2.0
// Attributes of a running node.
#include "node/cli/ask.hpp"
#include "node/commands/commands.hpp"

namespace boato {

Exit run_set(const Arguments& arguments, const Config& config, Report& report) {
  constexpr Duration answer_within = std::chrono::seconds{10};
  const Json request{{"do", "set"}, {"attrs", arguments.set.attributes}};
  return ask_once(arguments, config, report, request, answer_within).failed.value_or(Exit::done);
}

}  // namespace boato
