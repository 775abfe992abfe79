// SPDX-License-Identifier: Apache-2.0
#include "node/config/config_text.hpp"

#include "node/format/contract_json.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <algorithm>

namespace boato {
namespace {

// A TOML string has JSON's escapes, and must also escape DEL.
std::string toml_string(const std::string& text) {
  std::string out;
  for (const char c : to_line(Json(text))) out += c == '\x7f' ? std::string{"\\u007f"} : std::string{c};
  return out;
}

std::string toml_value(const Json& value) {
  if (value.is_null()) return "{}";
  if (value.is_object()) return "{ hex = " + toml_string(value.value("hex", "")) + " }";
  return value.is_string() ? toml_string(value.get<std::string>()) : to_line(value);
}

// As TOML.
std::string toml_setting(const ConfigKey& key, const std::vector<std::string>& values,
                         const Json& attributes) {
  if (key.kind == ConfigKind::list) return '[' + join_texts(values, ", ", toml_string) + ']';
  if (key.kind == ConfigKind::attributes) {
    const std::string list = join_texts(attributes.items(), ", ", [](const auto& attribute) {
      return toml_string(attribute.key()) + " = " + toml_value(attribute.value());
    });
    return list.empty() ? "{}" : "{ " + list + " }";
  }
  const std::string& text = values.front();
  // TOML has no leading zeros, and no integers above 2^63.
  const auto integer = key.kind == ConfigKind::count ? parse_integer(text) : std::nullopt;
  return integer ? std::to_string(*integer) : key.kind == ConfigKind::flag ? text : toml_string(text);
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

}  // namespace

std::string default_config_text() {
  std::string text =
      "# boato configuration. Every key is shown with its default. Uncomment a key to change it.\n"
      "# The environment (BOATO_LOG_LEVEL=debug), flags and --set log.level=debug override this file.\n";
  by_table([&](std::string_view table) { text += "\n[" + std::string{table} + "]\n"; },
           [&](std::string_view name, const ConfigKey& key) {
             std::vector<std::string> values;
             if (key.kind != ConfigKind::list || !key.standard.empty()) values.emplace_back(key.standard);
             text += "# " + std::string{key.reason} + (key.reloads ? "; reloaded on SIGHUP\n" : "\n");
             text += '#' + std::string{name} + " = " + toml_setting(key, values, Json::object()) + '\n';
           });
  return text +
         "\n# Topics to create at startup. List only the contract fields that differ from the defaults.\n"
         "#[topics.\"readings/raw\"]\n#reliability = \"unreliable\"\n#order = \"none\"\n#retain_for = "
         "\"10m\"\n";
}

std::string config_text(const Config& config) {
  std::string text;
  by_table([&](std::string_view table) { text += (text.empty() ? "[" : "\n[") + std::string{table} + "]\n"; },
           [&](std::string_view name, const ConfigKey& key) {
             const ConfigValue& value = config.value(key.key);
             std::string line =
                 std::string{name} + " = " + toml_setting(key, value.texts, config.attributes());
             line.resize(std::max<std::size_t>(line.size() + 2, 48), ' ');
             text += line + "# " + printable(value.origin) + '\n';
           });
  for (const auto& [name, declared] : config.topics()) {
    text += "\n[topics." + toml_string(name) + "]  # " + printable(declared.origin) + ": " +
            in_words(with_default_retention(declared.contract, declared.fields)) + '\n';
    for (const auto& [field, value] : declared.fields.items())
      text += field + " = " + toml_value(value) + '\n';
  }
  return text;
}

}  // namespace boato
