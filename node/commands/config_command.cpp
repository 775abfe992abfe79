// SPDX-License-Identifier: Apache-2.0
#include "node/commands/commands.hpp"
#include "node/commands/config_check.hpp"
#include "node/format/item_json.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <string>

namespace boato {
namespace {

// A TOML string has JSON's escapes, and must also escape DEL.
std::string quoted(const std::string& text) {
  std::string out;
  for (const char c : to_line(Json(text))) out += c == '\x7f' ? std::string{"\\u007f"} : std::string{c};
  return out;
}

std::string toml_value(const Json& value) {
  if (value.is_null()) return "{}";
  if (value.is_object()) return "{ hex = " + quoted(value.value("hex", "")) + " }";
  return value.is_string() ? quoted(value.get<std::string>()) : to_line(value);
}

// As TOML.
std::string written(const ConfigKey& key, const std::vector<std::string>& texts, const Json& attributes) {
  if (key.kind == ConfigKind::list) {
    std::string list;
    for (const std::string& text : texts) list += (list.empty() ? "" : ", ") + quoted(text);
    return '[' + list + ']';
  }
  if (key.kind == ConfigKind::attributes) {
    std::string list;
    for (const auto& [name, value] : attributes.items()) {
      list += (list.empty() ? "" : ", ") + quoted(name) + " = " + toml_value(value);
    }
    return list.empty() ? "{}" : "{ " + list + " }";
  }
  const std::string& text = texts.front();
  // TOML has no leading zeros, and no integers above 2^63.
  const auto integer = key.kind == ConfigKind::count ? parse_integer(text) : std::nullopt;
  return integer ? std::to_string(*integer) : key.kind == ConfigKind::flag ? text : quoted(text);
}

// Calls `row(name in the table, key)` for each, and `head(table)` before the first of each table.
template <class Head, class Row>
void by_table(const Head& head, const Row& row) {
  std::string_view table;
  for (const ConfigKey& key : config_keys()) {
    const std::size_t dot = key.key.find('.');
    if (key.key.substr(0, dot) != table) head(table = key.key.substr(0, dot));
    row(key.key.substr(dot + 1), key);
  }
}

void print_default(Report& report) {
  report.out.line(
      "# boato configuration. Every key is shown with its default. Uncomment a key to change it.");
  report.out.line(
      "# The environment (BOATO_LOG_LEVEL=debug), flags and --set log.level=debug override this file.");
  by_table([&](std::string_view table) { report.out.line("\n[" + std::string{table} + ']'); },
           [&](std::string_view name, const ConfigKey& key) {
             std::vector<std::string> texts;
             if (key.kind != ConfigKind::list || !key.standard.empty()) texts.emplace_back(key.standard);
             const std::string value = written(key, texts, Json::object());
             report.out.line("# " + std::string{key.reason} + (key.reloads ? "; reloaded on SIGHUP" : ""));
             report.out.line('#' + std::string{name} + " = " + value);
           });
  report.out.line(
      "\n# Topics to create at startup. List only the contract fields that differ from the defaults.");
  report.out.line(
      "#[topics.\"readings/raw\"]\n#reliability = \"unreliable\"\n#order = \"none\"\n#retain_for = \"10m\"");
}

void print_default_json(Report& report) {
  for (const ConfigKey& key : config_keys()) {
    report.out.line(to_line(Json{{"t", "setting"},
                                 {"key", key.key},
                                 {"default", key.standard},
                                 {"reloads", key.reloads},
                                 {"reason", key.reason}}));
  }
}

void print_values(const Config& config, Report& report) {
  by_table(
      [&](std::string_view table) {
        report.out.line((table == "node" ? "[" : "\n[") + std::string{table} + ']');
      },
      [&](std::string_view name, const ConfigKey& key) {
        const ConfigValue& value = config.value(key.key);
        std::string line = std::string{name} + " = " + written(key, value.texts, config.attributes());
        line.resize(std::max<std::size_t>(line.size() + 2, 48), ' ');
        report.out.line(line + "# " + printable(value.origin));
      });
  for (const auto& [name, declared] : config.topics()) {
    report.out.line("\n[topics." + quoted(name) + "]  # " + printable(declared.origin) + ": " +
                    in_words(declared.contract));
    for (const auto& [field, value] : declared.fields.items())
      report.out.line(field + " = " + toml_value(value));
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
    report.out.line(to_line(Json{{"t", "topic"},
                                 {"topic", name},
                                 {"contract", to_json(declared.contract)},
                                 {"origin", declared.origin}}));
  }
}

}  // namespace

Exit run_config(const Arguments& arguments, Report& report) {
  const std::string& action = arguments.config.action;
  if (action == "default") {
    report.json() ? print_default_json(report) : print_default(report);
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
      report.json() ? print_values_json(*config, report) : print_values(*config, report);
    }
  }
  report.out.flush();
  return Exit::done;
}

}  // namespace boato
