// SPDX-License-Identifier: Apache-2.0
// `boato health`: the problems of the whole overlay.
#include "node/cli/ask.hpp"
#include "node/cli/overlay_text.hpp"
#include "node/commands/commands.hpp"
#include "node/util/printable.hpp"

namespace boato {

Exit run_health(const Arguments& arguments, const Config& config, Report& report) {
  const HealthArguments& wanted = arguments.health;
  Json request{{"do", "health"}};
  if (wanted.resolve) request["resolve"] = *wanted.resolve;
  const Asked asked = ask_once(arguments, config, report, request, health_answer_within);
  if (asked.failed) return *asked.failed;
  const Json health = asked.items.empty() ? Json::object() : asked.items.front();
  if (report.json()) {
    report.out.line(to_line(health));
  } else if (!report.quiet()) {
    TableRows problems = problem_rows(health, true);
    for (const Json& risk : health.value("risks", Json::array())) {
      problems.push_back({"warning", "", printable(risk.value("detail", ""))});
      problems.push_back({"", "", "-> " + printable(risk.value("remedy", ""))});
    }
    report.out.write(table(problems) + (problems.empty() ? "" : "\n"));
    report.out.line(health_line(health));
  }
  const std::string state = health.value("state", "");
  const bool passes = wanted.resolve || state == "ok" || (state == "warning" && wanted.critical_only);
  return passes ? Exit::done : Exit::check_failed;
}

}  // namespace boato
