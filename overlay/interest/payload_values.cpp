// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/payload_values.hpp"

#include "overlay/interest/json_walk.hpp"
#include "overlay/interest/payload_problem.hpp"

#include <algorithm>

namespace boato {

bool is_json(std::string_view type) {
  type = type.substr(0, type.find(';'));
  while (type.ends_with(' ')) type.remove_suffix(1);
  const auto ends_with = [&](std::string_view end) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    return type.size() >= end.size() &&
           std::ranges::equal(type.substr(type.size() - end.size()), end, {}, lower);
  };
  constexpr std::string_view plain = "application/json";
  return ends_with("+json") || (type.size() == plain.size() && ends_with(plain));
}

std::string payload_problem(std::string_view payload) {
  std::vector<char> unescaped(payload.size());
  JsonWalk walk{JsonLexer{payload, unescaped.data()},
                [](std::string_view /*path*/, const Value& /*value*/) {}};
  if (walk.run()) return {};
  const std::size_t word = payload.find_first_not_of(" \t\r\n", payload.size() - walk.left());
  if (word == std::string_view::npos)
    return "the payload is not JSON: it ends too early, after byte " + std::to_string(payload.size());
  return "the payload is not JSON at byte " + std::to_string(word + 1) +
         (payload.starts_with("\xef\xbb\xbf") ? " (a byte order mark)" : "");
}

Value PayloadValues::find(std::string_view name) {
  if (!read_) begin();
  if (!is_complete_ && !known(name)) read_only({&name, 1});
  const Attribute* found = known(name);
  return found ? found->value : Value{};
}

std::span<const Attribute> PayloadValues::list(const PayloadNames& wanted) {
  if (!read_) begin();
  if (is_complete_) return list_;
  std::vector<std::string_view> names;
  for (const auto& [name, predicates] : wanted)
    if (!known(name)) names.emplace_back(name);
  if (!names.empty()) read_only(names);
  return list_;
}

const Attribute* PayloadValues::known(std::string_view name) const {
  const auto at = std::ranges::lower_bound(list_, name, {}, &Attribute::name);
  return at == list_.end() || at->name != name ? nullptr : &*at;
}

void PayloadValues::begin() {
  read_ = is_complete_ = true;
  list_.clear();
  copies_.clear();
  passes_ = 0;
  if (!is_json(type_)) return;
  is_complete_ = !is_large();
  if (is_complete_) read_all();
}

// The names move while they grow, so an entry gets the place of its name only afterwards.
void PayloadValues::read_all() {
  names_.clear();
  if (unescaped_.size() < payload_.size()) unescaped_.resize(payload_.size());
  const auto keep = [this](std::string_view path, const Value& value) {
    names_.insert(names_.end(), path.begin(), path.end());
    list_.push_back({path, value});
  };
  if (!JsonWalk{JsonLexer{payload_, unescaped_.data()}, keep}.run()) return list_.clear();
  const char* place = names_.data();
  for (Attribute& entry : list_) {
    entry.name = {place, entry.name.size()};
    place += entry.name.size();
  }
  std::ranges::sort(list_, [](const Attribute& a, const Attribute& b) {
    const int order = a.name.compare(b.name);
    return order != 0 ? order < 0 : a.name.data() < b.name.data();
  });
  list_.erase(std::ranges::unique(list_, {}, &Attribute::name).begin(), list_.end());
}

void PayloadValues::read_only(std::span<const std::string_view> names) {
  ++passes_;
  const std::size_t before = list_.size();
  for (const std::string_view name : names) list_.push_back({copies_.emplace_front(name), Value{}});
  std::vector<bool> is_found(names.size());
  const auto keep = [&](std::string_view path, const Value& value) {
    const auto index = static_cast<std::size_t>(std::ranges::lower_bound(names, path) - names.begin());
    if (index == names.size() || names[index] != path || is_found[index]) return;
    is_found[index] = true;
    const auto* text = std::get_if<std::string_view>(&value);
    list_[before + index].value = text ? Value{std::string_view{copies_.emplace_front(*text)}} : value;
  };
  std::vector<char> unescaped(payload_.find('\\') == std::string_view::npos ? 0 : payload_.size());
  is_complete_ = !JsonWalk{JsonLexer{payload_, unescaped.data()}, keep}.run();
  if (is_complete_) return list_.clear();
  std::ranges::inplace_merge(list_, list_.begin() + static_cast<std::ptrdiff_t>(before), {},
                             &Attribute::name);
}

}  // namespace boato
