// SPDX-License-Identifier: Apache-2.0
#include <boato/version.hpp>

#include "node/cli/arguments.hpp"
#include "node/cli/beside.hpp"
#include "node/commands/commands.hpp"
#include "node/host/base/process.hpp"
#include "node/util/build_commit.hpp"
#include "node/util/start_threads.hpp"

#include <signal.h>

#include <array>
#include <utility>

namespace boato {
namespace {

Exit run_version(Report& report) {
  const std::string commit = build_commit();
  Json object{{"t", "version"}, {"version", version}, {"protocol", 1}};
  if (!commit.empty()) object["commit"] = commit;
  report.out.line(report.json()
                      ? to_line(object)
                      : "boato " + std::string{version} + (commit.empty() ? "" : " (commit " + commit + ")"));
  report.out.flush();
  return Exit::done;
}

using Command = Exit (*)(const Arguments&, const Config&, Report&);
constexpr std::array<std::pair<std::string_view, Command>, 25> commands{
    {{"node", run_node},      {"pub", run_pub},         {"sub", run_sub},          {"topic", run_topic},
     {"queue", run_queue},    {"status", run_status},   {"set", run_set},          {"leave", run_leave},
     {"nodes", run_nodes},    {"backup", run_transfer}, {"restore", run_transfer}, {"group", run_group},
     {"req", run_req},        {"reply", run_reply},     {"peers", run_peers},      {"topo", run_topo},
     {"trace", run_trace},    {"access", run_access},   {"top", run_top},          {"doctor", run_doctor},
     {"invite", run_invite},  {"health", run_health},   {"kv", run_key_value},     {"outbox", run_outbox},
     {"devices", run_devices}}};

Exit run_command(const Arguments& arguments, Report& report) {
  if (arguments.command == "version") return run_version(report);
  if (arguments.command == "completion") return run_completion(arguments, report);
  if (arguments.command == "key") return run_key(arguments, report);
  if (arguments.command == "init") return run_init(arguments, report);
  if (arguments.command == "join") return run_join(arguments, report);
  if (arguments.command == "filter") return run_filter(arguments, report);
  if (arguments.command == "config") return run_config(arguments, report);
  if (arguments.backup.list || arguments.backup.verify) return run_backup_inspection(arguments, report);
  const auto config = Config::load(arguments.sources);
  if (!config) return report.error(config.error());
  for (const auto& [name, command] : commands) {
    if (arguments.command == name) return command(arguments, *config, report);
  }
  return Exit::fault;
}

Exit run(int argc, char** argv) {
  occupy_standard_descriptors();
  ::signal(SIGPIPE, SIG_IGN);  // a reader that goes is an ordinary end
  ::signal(SIGXFSZ, SIG_IGN);  // a write beyond the file size limit fails, and is reported
  run_program_beside(argc, argv);
  const auto parsed = parse_arguments(argc, argv);
  if (const Exit* exit = std::get_if<Exit>(&parsed)) return *exit;
  const Arguments& arguments = std::get<Arguments>(parsed);
  Report report{"boato " + arguments.command, arguments.json, arguments.quiet, arguments.verbose};
  for (const std::string& warning : arguments.warnings) report.say("warning: " + warning);
  Exit exit = Exit::fault;
  const auto ran = start_threads([&] { exit = run_command(arguments, report); });
  return report.end(ran ? exit : report.error(ran.error()));
}

}  // namespace
}  // namespace boato

int main(int argc, char** argv) { return boato::code(boato::run(argc, argv)); }
