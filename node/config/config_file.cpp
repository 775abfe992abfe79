// SPDX-License-Identifier: Apache-2.0
#include "node/config/config_file.hpp"

#include "node/util/file_text.hpp"
#include "node/util/line_ends.hpp"
#include "node/util/nearest.hpp"
#include "node/util/text.hpp"

#include <toml++/toml.h>

#include <algorithm>
#include <cmath>
#include <optional>

namespace boato {
namespace {

constexpr std::size_t config_bytes_max = std::size_t{4} << 20;
constexpr std::size_t entry_dots_max = 1024;
constexpr std::size_t configured_attributes_max =
    1024;  // far above the real limit; insertion takes linear time

// The position behind the TOML string that begins at `at`.
std::size_t end_of_string(std::string_view text, std::size_t at) {
  const char quote = text[at];
  const std::string triple(3, quote);
  const bool multi_line = text.substr(at).starts_with(triple);
  for (at += multi_line ? 3 : 1; at < text.size(); ++at) {
    if (multi_line && text.substr(at).starts_with(triple)) return text.find_first_not_of(quote, at);
    if (!multi_line && (text[at] == quote || text[at] == '\n')) return at + 1;
    if (quote == '"' && text[at] == '\\') ++at;
  }
  return std::string_view::npos;
}

// Each dot of a key nests a table, and the TOML library recurses over them without a limit. An entry can span
// lines within brackets. Returns the line on which an entry gets too many dots, or 0.
std::size_t line_with_deep_key(std::string_view text) {
  std::size_t dots = 0, brackets = 0;
  for (std::size_t at = 0; at < text.size();) {
    const char c = text[at];
    at = c == '"' || c == '\'' ? end_of_string(text, at) : c == '#' ? text.find('\n', at) : at + 1;
    if (c == '[' || c == '{') ++brackets;
    if ((c == ']' || c == '}') && brackets > 0) --brackets;
    if (c == '\n' && brackets == 0) dots = 0;
    if (c == '.' && ++dots > entry_dots_max)
      return 1 + static_cast<std::size_t>(std::ranges::count(text.substr(0, at), '\n'));
  }
  return 0;
}

// Whether a number would not give back the text that was written for it, as 1.10 and 0x10 do.
bool is_respelled(const toml::node& node, const std::string& text) {
  const auto* integer = node.as_integer();
  return node.is_number() && (node.source().end.column - node.source().begin.column != text.size() ||
                              (integer != nullptr && integer->flags() != toml::value_flags::none));
}

std::string place(const std::string& path, const toml::source_position& at) {
  return path + ':' + std::to_string(at.line) + ':' + std::to_string(at.column);
}

// As it would stand after --set; empty for what has no such form.
std::optional<std::string> plain_text(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* integer = node.as_integer()) return std::to_string(integer->get());
  if (const auto* flag = node.as_boolean()) return flag->get() ? "true" : "false";
  if (node.is_floating_point()) return to_line(Json(node.as_floating_point()->get()));
  return std::nullopt;
}

std::optional<Json> typed(const toml::node& node) {
  if (const auto* text = node.as_string()) return Json(text->get());
  if (const auto* integer = node.as_integer()) return Json(integer->get());
  if (const auto* flag = node.as_boolean()) return Json(flag->get());
  if (const auto* number = node.as_floating_point(); number && std::isfinite(number->get()))
    return Json(number->get());
  // TOML has no bytes and no nil: they are written { hex = "00ff" } and {}.
  const toml::table* table = node.as_table();
  if (table && table->empty()) return Json(nullptr);
  if (const auto* hex = table && table->size() == 1 ? table->get_as<std::string>("hex") : nullptr;
      hex && from_hex(hex->get()))
    return Json{{"hex", hex->get()}};
  return std::nullopt;
}

}  // namespace

Result<void> ConfigFile::read(const std::string& path, Config& into) {
  auto content = read_file(path, config_bytes_max);
  if (!content) return Error{Errc::bad_config, "the configuration: " + content.error().detail};
  *content = with_line_feeds(std::move(*content));
  if (const std::size_t line = line_with_deep_key(*content); line > 0)
    return Error{Errc::bad_config, path + ':' + std::to_string(line) +
                                       ":1: the keys of one entry must not have more than " +
                                       std::to_string(entry_dots_max) + " dots"};
  if (content->starts_with("\xff\xfe") || content->starts_with("\xfe\xff"))
    return Error{Errc::bad_config, path + ":1:1: the file has a UTF-16 byte order mark: save it as UTF-8"};
  toml::table root;
  try {
    root = toml::parse(*content, path);
  } catch (const toml::parse_error& error) {
    return Error{Errc::bad_config, place(path, error.source().begin) + ": " + printable(error.description())};
  }
  const std::vector<std::string> known = config_key_names();
  std::vector<std::string> tables{"topics"};
  for (const std::string& key : known) tables.push_back(key.substr(0, key.find('.')));
  for (const auto& [table_key, table_node] : root) {
    const std::string table{table_key.str()};
    const std::string table_at = place(path, table_key.source().begin);
    if (std::find(tables.begin(), tables.end(), table) == tables.end()) {
      return Error{Errc::bad_config,
                   table_at + ": there is no table or key " + printable(table) + did_you_mean(table, tables)};
    }
    const toml::table* fields = table_node.as_table();
    if (fields == nullptr)
      return Error{Errc::bad_config, table_at + ": " + table + " must be a table: [" + table + "]"};
    for (const auto& [key, node] : *fields) {
      const std::string name = table + '.' + std::string{key.str()};
      const std::string at = place(path, key.source().begin);
      if (table == "topics") {
        const toml::table* contract = node.as_table();
        if (contract == nullptr)
          return Error{Errc::bad_config,
                       at + ": a topic must be a table: [topics.\"" + printable(key.str()) + "\"]"};
        if (const auto put = into.put_topic_field(std::string{key.str()}, "", Json{}, at); !put)
          return put.error();
        for (const auto& [field, value] : *contract) {
          const auto json = typed(value);
          const std::string value_at = place(path, field.source().begin);
          const auto put = into.put_topic_field(std::string{key.str()}, std::string{field.str()},
                                                json.value_or(Json::object()), value_at);
          if (!put) return put.error();
        }
        continue;
      }
      const ConfigKey* spec = find_config_key(name);
      if (spec == nullptr)
        return Error{Errc::bad_config,
                     at + ": there is no key " + printable(name) + did_you_mean(name, known)};
      if (spec->kind == ConfigKind::attributes) {
        const toml::table* attributes = node.as_table();
        if (attributes == nullptr)
          return Error{Errc::bad_config, at + ": " + name + " must be a table: { site = \"lab\" }"};
        if (attributes->size() > configured_attributes_max)
          return Error{Errc::bad_config, at + ": " + name + " has more than the limit of 32 attributes"};
        Json object = Json::object();
        for (const auto& [attribute, value] : *attributes) {
          const auto json = typed(value);
          if (!json)
            return Error{
                Errc::bad_config,
                place(path, attribute.source().begin) +
                    ": an attribute must be a string, a finite number, a boolean, { hex = \"00ff\" } or {}"};
          object[std::string{attribute.str()}] = *json;
        }
        into.attributes_ = object;
        into.values_[name] = ConfigValue{{to_line(object)}, at};
        continue;
      }
      ConfigValue value{{}, at};
      if (const toml::array* array = node.as_array(); array != nullptr && spec->kind == ConfigKind::list) {
        for (const toml::node& element : *array) {
          const auto text = plain_text(element);
          if (!text) return Error{Errc::bad_config, at + ": " + name + " must be a list of strings"};
          value.texts.push_back(*text);
        }
      } else {
        const auto text = plain_text(node);
        if (!text) return Error{Errc::bad_config, at + ": " + name + " has a value of the wrong type"};
        if ((spec->kind == ConfigKind::text || spec->kind == ConfigKind::file) && is_respelled(node, *text))
          return Error{Errc::bad_config,
                       at + ": " + name + " would be read as " + *text + ": put it in quotes"};
        value.texts.push_back(*text);
      }
      const auto put = into.put(*spec, std::move(value));
      if (!put) return put.error();
    }
  }
  into.file_ = path;
  return {};
}

}  // namespace boato
