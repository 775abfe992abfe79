// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/subject.hpp"

#include "overlay/base/text.hpp"
#include "overlay/interest/payload_values.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace boato {
namespace {

// In the order of Reserved.
constexpr std::array<std::string_view, 10> reserved_list{
    "$topic", "$levels", "$publisher", "$seq", "$time", "$key", "$type", "$size", "$payload", "$level1"};

Value text(std::string_view value) { return value.empty() ? Value{} : Value{value}; }

std::int64_t levels(std::string_view topic) {
  return topic.empty() ? 0 : 1 + std::count(topic.begin(), topic.end(), '/');
}

Value level(std::string_view topic, std::size_t index) {
  for (; index > 0; --index) {
    const std::size_t slash = topic.find('/');
    if (slash == std::string_view::npos) return {};
    topic.remove_prefix(slash + 1);
  }
  return text(topic.substr(0, topic.find('/')));
}

Value find(std::span<const Attribute> sorted, std::string_view name) {
  const auto at = std::ranges::lower_bound(sorted, name, {}, &Attribute::name);
  return at == sorted.end() || at->name != name ? Value{} : at->value;
}

Value find(const EventFacts& event, const FieldName& name) {
  switch (name.reserved) {
    case Reserved::none: return {};
    case Reserved::topic: return text(event.topic);
    case Reserved::levels: return levels(event.topic);
    case Reserved::publisher: return text(event.publisher);
    case Reserved::seq: return event.seq;
    case Reserved::time: return event.time_us;
    case Reserved::key: return text(event.key);
    case Reserved::type: return text(event.type);
    case Reserved::size: return event.size;
    case Reserved::payload: return event.payload ? event.payload->find(name.text) : Value{};
    case Reserved::level: break;
  }
  return level(event.topic,
               static_cast<std::size_t>(name.reserved) - static_cast<std::size_t>(Reserved::level));
}

}  // namespace

std::span<const std::string_view> reserved_names() { return reserved_list; }

std::optional<Reserved> reserved_from(std::string_view name) {
  constexpr std::string_view level = "$level";
  for (std::size_t i = 0; i + 1 < reserved_list.size(); ++i)
    if (reserved_list[i] == name) return static_cast<Reserved>(i + 1);
  if (name.starts_with("$payload.")) return Reserved::payload;
  if (!name.starts_with(level) || name == level || name[level.size()] == '0') return std::nullopt;
  name.remove_prefix(level.size());
  std::size_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
  if (error != std::errc{} || end != name.data() + name.size() || number == 0 || number > topic_levels_max)
    return std::nullopt;
  return static_cast<Reserved>(static_cast<std::size_t>(Reserved::level) + number - 1);
}

void read_together(const Subject& subject, const PayloadNames& names) {
  if (subject.event && subject.event->payload && subject.event->payload->is_large())
    static_cast<void>(subject.event->payload->list(names));
}

Value find(const Subject& subject, const FieldName& name) {
  if (name.reserved != Reserved::none) return subject.event ? find(*subject.event, name) : Value{};
  return find(subject.attributes, name.text);
}

}  // namespace boato
