// SPDX-License-Identifier: Apache-2.0
// What predicates find in a JSON payload, by another reader of JSON: nlohmann-json tells the values, and the
// rules of overlay/interest/README.md are written down here once more.
#pragma once

#include "overlay/interest/limits.hpp"
#include "overlay/interest/payload_values.hpp"
#include "overlay/interest/values.hpp"

#include <nlohmann/json.hpp>

#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

using NamedValues = std::map<std::string, std::string>;  // the value as text; "" for one that is missing

// As predicates find them. A large payload has only the values of the names in `wanted`.
inline NamedValues values(std::string_view payload, const NamedValues& wanted = {}) {
  PayloadValues reader;
  reader.look_at("application/json", payload);
  PayloadNames names;
  for (const auto& [name, value] : wanted) names[name] = 1;
  NamedValues out;
  for (const Attribute& a : reader.list(names))
    out[std::string{a.name}] =
        std::holds_alternative<std::monostate>(a.value) ? "" : to_text(literal_of(a.value));
  return out;
}

class PayloadOracle final : public nlohmann::json_sax<nlohmann::json> {
 public:
  // Empty: the other reader differs in what it takes for JSON, so it cannot say.
  static std::optional<NamedValues> read(std::string_view text) {
    // A zero byte ends its input, and it passes over a byte order mark.
    if (text.find('\0') != std::string_view::npos || text.starts_with('\xef')) return std::nullopt;
    PayloadOracle oracle;
    const bool is_json = nlohmann::json::sax_parse(text, &oracle);
    if (oracle.undecided_) return std::nullopt;
    return is_json ? oracle.found_ : NamedValues{};
  }

  bool null() override { return put({}); }
  bool boolean(bool b) override { return put(Literal{b}); }
  bool number_integer(std::int64_t i) override { return put(Literal{i}); }
  bool number_unsigned(std::uint64_t u) override {
    constexpr auto most = static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());
    return put(u > most ? Literal{static_cast<double>(u)} : Literal{static_cast<std::int64_t>(u)});
  }
  bool number_float(double d, const std::string& /*text*/) override { return put(Literal{d}); }
  bool string(std::string& s) override { return put(Literal{s}); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_object(std::size_t /*elements*/) override { return open(false); }
  bool key(std::string& name) override { return levels_.back().name = name, true; }
  bool end_object() override { return close(); }
  bool start_array(std::size_t /*elements*/) override { return open(true); }
  bool end_array() override { return close(); }
  // A number above all doubles ends its reading, and so does half of a surrogate pair.
  bool parse_error(std::size_t /*at*/, const std::string& /*token*/,
                   const nlohmann::json::exception& error) override {
    const std::string said = error.what();
    const std::string why = said.substr(0, said.find("; last read"));  // not what the payload says itself
    undecided_ = error.id == 406 || why.find("surrogate") != std::string::npos;
    return false;
  }

 private:
  struct Level {
    bool array = false;
    std::size_t next = 0;
    std::string name{};
  };

  [[nodiscard]] std::string path() const {
    std::string out = "$payload";
    for (const Level& level : levels_) out += "." + (level.array ? std::to_string(level.next) : level.name);
    return out;
  }
  void step() {
    if (!levels_.empty()) ++levels_.back().next;
  }
  bool put(const Literal& value) {
    const bool missing = std::holds_alternative<std::monostate>(value.held);
    if (const std::string name = path(); name.size() <= predicate_name_bytes_max)
      found_.emplace(name, missing ? "" : to_text(value));
    step();
    return true;
  }
  bool open(bool array) {
    levels_.push_back({array});
    return true;
  }
  bool close() {
    levels_.pop_back();
    step();
    return true;
  }

  bool undecided_ = false;
  std::vector<Level> levels_;
  NamedValues found_;
};

}  // namespace boato
