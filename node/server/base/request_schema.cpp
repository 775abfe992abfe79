// SPDX-License-Identifier: Apache-2.0
#include "node/server/base/request_schema.hpp"

#include "node/server/base/request_fields.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/text.hpp"

#include <algorithm>
#include <span>
#include <string_view>
#include <vector>

namespace boato {
namespace {

enum class FieldType : std::uint8_t { text, count, micros, flag, object, texts };

struct RequestField {
  std::string_view name;
  FieldType type = FieldType::text;
};

struct Verb {
  std::string_view name;
  std::vector<RequestField> fields{};
  std::vector<std::vector<const char*>> exclusive{};  // a request uses at most one field of each list
  std::vector<std::vector<const char*>> dependent{};  // the first field of each list needs one of the others
};

const std::vector<Verb>& verbs() {
  using enum FieldType;
  static const std::vector<Verb> all{
      {"pub",
       {{"topic"},        {"payload"},       {"payload_b64"},   {"more", flag},       {"key"},
        {"key_b64"},      {"type"},          {"attrs", object}, {"ttl_us", micros},   {"wait_for_slow", flag},
        {"receipt"},      {"copies", count}, {"expect", count}, {"keep_from", count}, {"to"},
        {"any"},          {"members"},       {"queue"},         {"delay_us", micros}, {"once"},
        {"ack"},          {"ack_queue"},     {"producer"},      {"sequence", count},  {"stage", flag},
        {"staged", count}},
       {{"payload", "payload_b64"},
        {"key", "key_b64"},
        {"to", "any"},
        {"to", "members"},
        {"queue", "topic"},
        {"queue", "to"},
        {"queue", "any"},
        {"queue", "members"},
        {"queue", "keep_from"},
        {"queue", "stage", "staged"},
        {"ack", "delay_us"},
        {"ack", "once"}},
       {{"delay_us", "queue"},
        {"producer", "sequence"},
        {"sequence", "producer"},
        {"once", "queue"},
        {"ack", "ack_queue"},
        {"ack_queue", "ack"},
        {"ack", "queue"}}},
      {"queue",
       {{"queue"},
        {"action"},
        {"options", object},
        {"leases", texts},
        {"duration_us", micros},
        {"within_us", micros},
        {"at_once", count},
        {"count", count},
        {"take", count},
        {"extend", flag}}},
      {"sub",
       {{"pattern"},
        {"where"},
        {"order"},
        {"from"},
        {"durable"},
        {"group"},
        {"show_filtered", flag},
        {"optimistic", flag}}},
      {"unsub", {{"sub", count}}},
      {"commit", {{"sub", count}, {"topic"}, {"upto", texts}, {"events", count}, {"wait", flag}}},
      {"seek", {{"sub", count}, {"to"}}},
      {"pause", {{"sub", count}, {"on", flag}}},
      {"read", {{"topic"}, {"first", count}, {"bytes", count}, {"within_us", micros}}},
      {"bounds", {{"topic"}, {"time_us", micros}, {"within_us", micros}}},
      {"topics"},
      {"topic",
       {{"topic"},
        {"create", flag},
        {"update", flag},
        {"contract", object},
        {"remove", flag},
        {"recover", flag},
        {"from"},
        {"force", flag},
        {"file"},
        {"import", flag},
        {"from_minority", flag},
        {"within_us", micros},
        {"forget"},
        {"members", flag},
        {"stores", flag},
        {"partitions", count},
        {"find_partitions", flag},
        {"wait_subs", count}},
       {{"create", "update", "remove", "recover", "file", "forget", "members", "wait_subs",
         "find_partitions"}},
       {{"contract", "create", "update"},
        {"import", "file"},
        {"from_minority", "file"},
        {"from", "recover"},
        {"force", "recover"},
        {"partitions", "create"}}},
      {"group",
       {{"group"},
        {"create", flag},
        {"contract", object},
        {"hidden", flag},
        {"destroy", flag},
        {"join", flag},
        {"leave", flag},
        {"receive", flag},
        {"within_us", micros},
        {"members", flag}},
       {{"create", "destroy", "join", "leave", "receive", "members"}},
       {{"contract", "create"}, {"hidden", "create"}, {"within_us", "receive"}}},
      {"req",
       {{"topic"},
        {"payload"},
        {"payload_b64"},
        {"more", flag},
        {"key"},
        {"type"},
        {"attrs", object},
        {"replies", count},
        {"all", flag},
        {"within_us", micros}},
       {{"payload", "payload_b64"}, {"replies", "all"}}},
      {"kv",
       {{"topic"},
        {"action"},
        {"key"},
        {"key_b64"},
        {"payload"},
        {"payload_b64"},
        {"more", flag},
        {"expect", count},
        {"within_us", micros}},
       {{"payload", "payload_b64"}, {"key", "key_b64"}}},
      {"respond", {{"pattern"}, {"group"}}},
      {"reply",
       {{"request", count}, {"payload"}, {"payload_b64"}, {"more", flag}, {"fail"}, {"decline", flag}},
       {{"payload", "payload_b64", "fail", "decline"}}},
      {"access",
       {{"deny"}, {"allow"}, {"find"}, {"rule_b64"}, {"rules_b64"}},
       {{"deny", "allow", "find", "rule_b64", "rules_b64"}}},
      {"nodes",
       {{"forget"}, {"check"}, {"within_us", micros}},
       {{"forget", "check"}},
       {{"within_us", "check"}}},
      {"transfer",
       {{"action"},
        {"file"},
        {"passed"},
        {"queue"},
        {"to"},
        {"count", count},
        {"topics", texts},
        {"queues", texts},
        {"place"},
        {"topic"},
        {"from_minority", flag},
        {"within_us", micros}},
       {{"file", "passed"}}},
      {"status"},
      {"health", {{"resolve"}}},
      {"overlay", {{"view"}, {"name"}}},
      {"outbox",
       {{"topic"}, {"after"}, {"discard", flag}},
       {{"after", "discard"}},
       {{"after", "topic"}, {"discard", "topic"}}},
      {"devices",
       {{"name"},
        {"parent"},
        {"state"},
        {"old_key", flag},
        {"after"},
        {"limit", count},
        {"forget"},
        {"invited", texts}},
       {{"forget", "invited", "name"},
        {"forget", "invited", "parent"},
        {"forget", "invited", "state"},
        {"forget", "invited", "old_key"}}},
      {"net"},
      {"frames", {{"version", count}}},
      {"peers"},
      {"topology", {{"within_us", micros}, {"topic"}, {"publisher"}}, {}, {{"publisher", "topic"}}},
      {"trace", {{"within_us", micros}, {"topic"}, {"event"}}},
      {"timeline", {{"within_us", micros}, {"since_us", micros}}},
      {"metrics"},
      {"logs", {{"after", count}}},
      {"set", {{"attrs", object}}},
      {"leave", {{"within_us", micros}}},
      {"close"}};
  return all;
}

// What the value would have to be, or nothing if it has the type.
std::string_view unmet_type(FieldType type, const Json& value) {
  const auto unless = [](bool holds, std::string_view needed) { return holds ? std::string_view{} : needed; };
  switch (type) {
    case FieldType::text: return unless(value.is_string(), "a string");
    case FieldType::count: return unless(value.is_number_unsigned(), "a whole number from 0");
    case FieldType::micros:
      return unless(value.is_number_unsigned() && value.get<std::int64_t>() >= 0,
                    "a whole number from 0 to 2^63 - 1");
    case FieldType::flag: return unless(value.is_boolean(), "true or false");
    case FieldType::object: return unless(value.is_object(), "an object");
    case FieldType::texts:
      return unless(value.is_array() &&
                        std::all_of(value.begin(), value.end(), [](const Json& v) { return v.is_string(); }),
                    "an array of strings");
  }
  return {};
}

template <class Named>
std::string names_of(const std::vector<Named>& known) {
  return join_texts(known, ", ", &Named::name);
}

Result<void> check_field(const Verb& verb, const std::string& name, const Json& value) {
  const auto field = std::ranges::find(verb.fields, name, &RequestField::name);
  if (field == verb.fields.end()) {
    const std::string shown = printable(name.substr(0, 64));
    return Error{Errc::bad_config, "'" + std::string{verb.name} + "' has no field '" + shown + "'" +
                                       (verb.fields.empty() ? "" : "; it has " + names_of(verb.fields))};
  }
  const std::string_view needed = value.is_null() ? "" : unmet_type(field->type, value);
  if (needed.empty()) return {};
  return Error{Errc::bad_config, "'" + name + "' must be " + std::string{needed} + ", not the " +
                                     value.type_name() + " " + printable(to_line(value).substr(0, 40))};
}

// Whether the field has another value than an absent one stands for.
bool is_used(const Json& request, const char* name) {
  const auto value = request.find(name);
  return value != request.end() && !value->empty() && *value != false && *value != 0 && *value != "";
}

Result<void> check_dependent(const Json& request, const std::vector<const char*>& names) {
  const auto needed = std::span{names}.subspan(1);
  const auto used = [&](const char* name) { return is_used(request, name); };
  if (!used(names.front()) || std::ranges::any_of(needed, used)) return {};
  return Error{Errc::bad_config,
               "'" + std::string{names.front()} + "' needs '" + join_texts(needed, "' or '") + "'"};
}

Result<void> check_exclusive(const Json& request, const std::vector<const char*>& names) {
  std::string used;
  for (const char* name : names) {
    if (!is_used(request, name)) continue;
    if (!used.empty())
      return Error{Errc::bad_config, "'" + used + "' cannot be combined with '" + name + "'"};
    used = name;
  }
  return {};
}

}  // namespace

Result<void> check_request(Json& request) {
  const std::string name = text_in(request, "do");
  const auto verb = std::ranges::find(verbs(), name, &Verb::name);
  if (verb == verbs().end()) return Error{Errc::bad_config, "'do' must be one of " + names_of(verbs())};
  for (auto field = request.begin(); field != request.end();) {
    if (field.key() != "id" && field.key() != "do")
      if (auto checked = check_field(*verb, field.key(), *field); !checked) return checked;
    field = field->is_null() ? request.erase(field) : std::next(field);
  }
  for (const auto& names : verb->exclusive)
    if (auto checked = check_exclusive(request, names); !checked) return checked;
  for (const auto& names : verb->dependent)
    if (auto checked = check_dependent(request, names); !checked) return checked;
  for (const char* field : {"file", "forget"})
    if (request.contains(field) && !is_used(request, field))
      return Error{Errc::bad_config, "'" + std::string{field} + "' must not be empty"};
  return {};
}

}  // namespace boato
