// SPDX-License-Identifier: Apache-2.0
#include "node/commands/commands.hpp"
#include "node/commands/config_check.hpp"
#include "node/config/config_text.hpp"
#include "node/format/item_json.hpp"

#include <string>

namespace boato {
namespace {

void print_default_json(Report& report) {
  for (const ConfigKey& key : config_keys()) {
    report.out.line(to_line(Json{{"t", "setting"},
                                 {"key", key.key},
                                 {"default", key.standard},
                                 {"reloads", key.reloads},
                                 {"reason", key.reason}}));
  }
}

void print_values_json(const Config& config, Report& report) {
  for (const ConfigKey& key : config_keys()) {
    const ConfigValue& value = config.value(key.key);
    const Json shown = key.kind == ConfigKind::attributes ? config.attributes()
                       : key.kind == ConfigKind::list     ? Json(value.texts)
                                                          : Json(value.texts.front());
    report.out.line(
        to_line(Json{{"t", "setting"}, {"key", key.key}, {"value", shown}, {"origin", value.origin}}));
  }
  for (const auto& [name, declared] : config.topics()) {
    report.out.line(
        to_line(Json{{"t", "topic"},
                     {"topic", name},
                     {"contract", to_json(with_default_retention(declared.contract, declared.fields))},
                     {"origin", declared.origin}}));
  }
}

}  // namespace

Exit run_config(const Arguments& arguments, Report& report) {
  const std::string& action = arguments.config.action;
  if (action == "default") {
    report.json() ? print_default_json(report) : report.out.write(default_config_text());
  } else {
    const auto config = Config::load(arguments.sources);
    if (!config) {
      const Exit exit = report.error(config.error());
      return action == "check" ? Exit::check_failed : exit;
    }
    if (action == "check") {
      const std::vector<Error> faults = find_config_faults(*config);
      for (const Error& fault : faults) static_cast<void>(report.error(fault));
      if (!faults.empty()) return Exit::check_failed;
      report.say(config->file().empty() ? "ok; no configuration file was found, so the defaults apply"
                                        : config->file() + ": ok");
    } else {
      report.json() ? print_values_json(*config, report) : report.out.write(config_text(*config));
    }
  }
  report.out.flush();
  return Exit::done;
}

}  // namespace boato
