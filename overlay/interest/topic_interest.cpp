// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/topic_interest.hpp"

#include "overlay/base/check.hpp"
#include "overlay/base/text.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace boato {
namespace {

std::string quoted(std::string_view text) {
  std::string out{"'"};
  for (const char c : text) out.append(c == '\'' ? 2 : 1, c);
  return out += "'";
}

std::string condition_of(std::string_view pattern) {
  if (!has_wildcard(pattern)) return "$topic = " + quoted(pattern);
  std::string out;
  const auto also = [&](const std::string& condition) { out += (out.empty() ? "" : " AND ") + condition; };
  std::size_t levels = 0;
  for (Levels rest = pattern; rest;) {
    const std::string_view level = take_level(rest);
    if (level == "#") {
      also("$levels >= " + std::to_string(levels));
      return out;
    }
    ++levels;
    if (level != "+") also("$level" + std::to_string(levels) + " = " + quoted(level));
  }
  also("$levels = " + std::to_string(levels));
  return out;
}

bool is_of_topic(const FieldName& name) {
  return name.reserved == Reserved::topic || name.reserved == Reserved::levels ||
         name.reserved >= Reserved::level;
}

bool asks_topic_alone(const Program& program, const Program::Node& n) {
  switch (n.kind) {
    case NodeKind::truth:
    case NodeKind::literal: return true;
    case NodeKind::compare:
    case NodeKind::calculate:
      return asks_topic_alone(program, program.node(n.a)) && asks_topic_alone(program, program.node(n.b));
    case NodeKind::in:
    case NodeKind::negate: return asks_topic_alone(program, program.node(n.a));
    case NodeKind::like:
    case NodeKind::null:
    case NodeKind::flag:
    case NodeKind::name: return is_of_topic(program.names()[n.a]);
    default: return false;
  }
}

class Reach {
 public:
  Reach(const Program& program, std::string_view topic) : program_{program} { facts_.topic = topic; }

  // Whether the condition may be true; sure only where it asks about the topic alone.
  [[nodiscard]] bool may(const Program::Node& n) const {
    const auto part = [this](std::uint16_t child) { return may(program_.node(child)); };
    if (n.kind == NodeKind::all) return std::ranges::all_of(program_.children(n), part);
    if (n.kind == NodeKind::any) return std::ranges::any_of(program_.children(n), part);
    return !asks_topic_alone(program_, n) || program_.test(n, Subject{{}, &facts_}) == Truth::yes;
  }

 private:
  const Program& program_;
  EventFacts facts_;
};

using IsVisible = std::function<bool(std::string_view)>;

// The texts of which a field must be one, if the condition says so.
std::vector<std::string_view> required_texts(const Program& program, const Program::Node& n) {
  const bool is_equality = n.kind == NodeKind::compare &&
                           static_cast<Relation>(n.detail) == Relation::equal &&
                           program.node(n.b).kind == NodeKind::literal;
  if ((!is_equality && (n.kind != NodeKind::in || n.negated)) || program.node(n.a).kind != NodeKind::name)
    return {};
  std::vector<std::string_view> texts;
  const auto add = [&](const Value& value) {
    if (const auto* text = std::get_if<std::string_view>(&value)) texts.push_back(*text);
  };
  if (is_equality)
    add(program.constant(program.node(n.b).a));
  else
    for (const Value& value : program.list(n.b)) add(value);
  return texts;
}

// Reads the conditions of condition_of() back into a pattern.
bool requires_visible_name(const Program& program, const Program::Node& all, const IsVisible& is_visible) {
  std::vector<std::string_view> levels;
  bool is_open = true;
  for (const std::uint16_t child : program.children(all)) {
    const Program::Node& n = program.node(child);
    if ((n.kind != NodeKind::compare && n.kind != NodeKind::in) || program.node(n.a).kind != NodeKind::name)
      continue;
    const Reserved field = program.names()[program.node(n.a).a].reserved;
    const std::vector<std::string_view> texts = required_texts(program, n);
    if (field == Reserved::topic && !texts.empty() && std::ranges::all_of(texts, is_visible)) return true;
    if (field >= Reserved::level && texts.size() == 1) {
      const auto index = static_cast<std::size_t>(field) - static_cast<std::size_t>(Reserved::level);
      levels.resize(std::max(levels.size(), index + 1), "+");
      levels[index] = texts.front();
    }
    if (field != Reserved::levels || n.kind != NodeKind::compare ||
        program.node(n.b).kind != NodeKind::literal)
      continue;
    const Value count = program.constant(program.node(n.b).a);
    const auto* number = std::get_if<std::int64_t>(&count);
    const auto relation = static_cast<Relation>(n.detail);
    if (!number || *number < 0 || *number > 255 ||
        (relation != Relation::equal && relation != Relation::at_least))
      continue;
    levels.resize(std::max(levels.size(), static_cast<std::size_t>(*number)), "+");
    is_open = is_open && relation != Relation::equal;
  }
  if (is_open) levels.emplace_back("#");
  std::string pattern;
  for (const std::string_view level : levels) pattern.append(level) += '/';
  return !levels.empty() && is_visible(std::string_view{pattern}.substr(0, pattern.size() - 1));
}

bool is_confined_at(const Program& program, const Program::Node& n, const IsVisible& is_visible) {
  if (n.kind != NodeKind::all && n.kind != NodeKind::any) return asks_topic_alone(program, n);
  return std::ranges::all_of(
             program.children(n),
             [&](std::uint16_t child) { return is_confined_at(program, program.node(child), is_visible); }) ||
         (n.kind == NodeKind::all && requires_visible_name(program, n, is_visible));
}

}  // namespace

bool is_confined(const Predicate& interest, const std::function<bool(std::string_view)>& is_visible) {
  return is_confined_at(interest.program(), interest.program().root(), is_visible);
}

Predicate topic_interest(std::string_view pattern, const Predicate* where) {
  const std::string condition = condition_of(pattern);
  if (where)
    if (auto both = Predicate::parse("(" + condition + ") AND (" + where->text() + ")"))
      return std::move(*both);
  if (auto alone = Predicate::parse(condition)) return std::move(*alone);
  auto all = Predicate::parse("TRUE");
  BOATO_CHECK(all.has_value());
  return std::move(*all);
}

bool reaches(const Predicate& interest, std::string_view topic) {
  return Reach{interest.program(), topic}.may(interest.program().root());
}

}  // namespace boato
