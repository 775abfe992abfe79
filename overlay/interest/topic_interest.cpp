// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/topic_interest.hpp"

#include "overlay/base/check.hpp"
#include "overlay/base/text.hpp"

#include <algorithm>
#include <string>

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

class Reach {
 public:
  Reach(const Program& program, std::string_view topic) : program_{program} { facts_.topic = topic; }

  // Whether the condition may be true; sure only where it asks about the topic alone.
  [[nodiscard]] bool may(const Program::Node& n) const {
    const auto part = [this](std::uint16_t child) { return may(program_.node(child)); };
    if (n.kind == NodeKind::all) return std::ranges::all_of(program_.children(n), part);
    if (n.kind == NodeKind::any) return std::ranges::any_of(program_.children(n), part);
    return !asks_topic_alone(n) || program_.test(n, Subject{{}, &facts_}) == Truth::yes;
  }

 private:
  [[nodiscard]] bool asks_topic_alone(const Program::Node& n) const {
    switch (n.kind) {
      case NodeKind::truth:
      case NodeKind::literal: return true;
      case NodeKind::compare:
      case NodeKind::calculate:
        return asks_topic_alone(program_.node(n.a)) && asks_topic_alone(program_.node(n.b));
      case NodeKind::in:
      case NodeKind::negate: return asks_topic_alone(program_.node(n.a));
      case NodeKind::like:
      case NodeKind::null:
      case NodeKind::flag:
      case NodeKind::name: return is_of_topic(program_.names()[n.a]);
      default: return false;
    }
  }
  const Program& program_;
  EventFacts facts_;
};

}  // namespace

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
