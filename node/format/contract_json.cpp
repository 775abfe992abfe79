// SPDX-License-Identifier: Apache-2.0
#include "node/format/contract_json.hpp"

#include <boato/compaction.hpp>

#include "node/util/default_retention.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <array>

namespace boato {
namespace {

constexpr std::size_t note_size_max = 2048;
constexpr std::array<std::string_view, 3> reliabilities{"unreliable", "reliable", "uniform"};
constexpr std::array<std::string_view, 5> orders{"none", "fifo", "causal", "total", "total-causal"};
constexpr std::array<std::string_view, 2> durabilities{"memory", "disk"};
constexpr std::array<std::string_view, 2> sequencers{"decentralised", "centralised"};
constexpr std::array<std::string_view, 3> hold_words{"none", "cursors", "checkpoint"};
template <std::size_t n, class Enum>
std::string_view word(const std::array<std::string_view, n>& words, Enum value) {
  return words[static_cast<std::size_t>(value)];
}

template <std::size_t n, class Enum>
Result<void> read_word(const Json& json, std::string_view field, const std::array<std::string_view, n>& words,
                       Enum& out) {
  if (json.is_string()) {
    for (std::size_t i = 0; i < n; ++i) {
      if (json.get_ref<const std::string&>() == words[i]) return out = static_cast<Enum>(i), Result<void>{};
    }
  }
  std::string why = std::string{field} + " must be one of ";
  for (std::size_t i = 0; i < n; ++i) why.append(i == 0 ? "" : i + 1 == n ? " or " : ", ").append(words[i]);
  return Error{Errc::bad_config,
               why + ", not " + printable(json.is_string() ? json.get<std::string>() : to_line(json))};
}

Result<std::uint64_t> read_count(const Json& json, std::string_view field) {
  if (json.is_number_unsigned() || (json.is_number_integer() && json >= 0)) return json.get<std::uint64_t>();
  if (json.is_string()) {
    const auto& text = json.get_ref<const std::string&>();
    if (const auto count = parse_count(text)) return *count;
    if (field == "retain_bytes") {
      if (const auto bytes = parse_size(text)) return *bytes;
    }
  }
  return Error{Errc::bad_config,
               std::string{field} +
                   (field == "retain_bytes" ? " needs a size, such as 64MiB" : " needs a whole number")};
}

Result<Duration> read_duration(const Json& json, std::string_view field) {
  if (json.is_number_unsigned() && json.get<std::int64_t>() >= 0) return Duration{json.get<std::int64_t>()};
  if (json.is_string()) {
    if (const auto duration = parse_duration(json.get_ref<const std::string&>())) return *duration;
  }
  return Error{Errc::bad_config, std::string{field} + " needs a duration with a unit, such as 10m"};
}

Result<void> read_note(const Json& json, bool base64, std::string& note) {
  if (!json.is_string()) return Error{Errc::bad_config, "note needs a text"};
  const auto& given = json.get_ref<const std::string&>();
  const auto decoded = base64 ? from_base64(given) : given;
  if (!decoded) return Error{Errc::bad_config, "note_b64 is not base64"};
  if (decoded->size() > note_size_max) return Error{Errc::bad_config, "a note may have at most 2048 bytes"};
  note = *decoded;
  return {};
}

Result<void> read_field(const std::string& field, const Json& json, Contract& contract) {
  if (field == "reliability") return read_word(json, field, reliabilities, contract.reliability);
  if (field == "order") return read_word(json, field, orders, contract.order);
  if (field == "durability") return read_word(json, field, durabilities, contract.durability);
  if (field == "sequencer") return read_word(json, field, sequencers, contract.sequencer);
  if (field == "hold") return read_word(json, field, hold_words, contract.hold);
  if (field == "note" || field == "note_b64") return read_note(json, field == "note_b64", contract.note);
  if (field == "compact") {
    if (json.is_boolean() || json == "true" || json == "false") return {};
    return Error{Errc::bad_config, "compact must be true or false"};
  }
  if (field == "signed") {
    if (!json.is_boolean() && json != "true" && json != "false")
      return Error{Errc::bad_config, "signed must be true or false"};
    contract.signing = json == true || json == "true" ? Signing::publisher : Signing::none;
    return {};
  }
  if (field == "place") {
    if (!json.is_string()) return Error{Errc::bad_config, "place needs a predicate, such as \"site = 'eu'\""};
    contract.place = json.get<std::string>();
    return {};
  }
  if (field == "domain") {
    if (!json.is_string()) return Error{Errc::bad_config, "domain needs a name"};
    contract.domain = json.get<std::string>();
    return {};
  }
  if (field == "retain_for" || field == "retain_us") {
    const auto duration = read_duration(json, field);
    if (!duration) return duration.error();
    contract.retain_for = *duration;
    return {};
  }
  if (field != "replicas" && field != "min_replicas" && field != "retain_bytes" && field != "retain_count") {
    return Error{Errc::bad_config, "a contract has no field " + printable(field)};
  }
  const auto count = read_count(json, field);
  if (!count) return count.error();
  if (field == "retain_bytes") contract.retain_bytes = *count;
  if (field == "retain_count") contract.retain_count = *count;
  if (field == "min_replicas") {
    if (*count > 7) return Error{Errc::bad_config, "min_replicas must be a number from 0 to 7"};
    contract.min_replicas = static_cast<std::uint32_t>(*count);
  }
  if (field == "replicas") {
    if (*count < 1 || *count > 63) return Error{Errc::bad_config, "replicas must be a number from 1 to 63"};
    contract.replicas = static_cast<std::uint32_t>(*count);
  }
  return {};
}

}  // namespace

bool has_replicas(const Contract& contract) {
  return contract.durability == Durability::disk || contract.order >= Order::total ||
         contract.reliability == Reliability::uniform;
}

Json to_json(const Contract& contract) {
  Json json{{"reliability", word(reliabilities, contract.reliability)},
            {"order", word(orders, contract.order)},
            {"durability", word(durabilities, contract.durability)},
            {"replicas", contract.replicas},
            {"retain_us", contract.age_limit().count()},
            {"retain_bytes", contract.retain_bytes},
            {"retain_count", contract.retain_count},
            {"hold", word(hold_words, contract.hold)},
            {"sequencer", word(sequencers, contract.sequencer)},
            {"domain", contract.domain},
            {"min_replicas", contract.min_replicas}};
  if (is_compacted(contract)) json["compact"] = true;
  // Programs of earlier releases refuse a contract with an unknown field.
  if (contract.signing == Signing::none) json["signed"] = false;
  if (!contract.place.empty()) json["place"] = contract.place;
  if (!is_text(contract.note))
    json["note_b64"] = to_base64(contract.note);
  else if (!contract.note.empty())
    json["note"] = contract.note;
  return json;
}

Result<Contract> contract_from(const Json& fields, Contract start) {
  if (!fields.is_object()) return Error{Errc::bad_config, "a contract must be a JSON object"};
  for (const auto& [field, json] : fields.items()) {
    const auto read = read_field(field, json, start);
    if (!read) return read.error();
  }
  if (const Json compact = fields.value("compact", Json{}); compact != true && compact != "true")
    return start;
  if (!start.domain.empty() && !fields.contains("hold"))
    return Error{Errc::bad_config, "a topic in a domain cannot be compacted"};
  if (!fields.contains("durability")) start.durability = Durability::disk;
  return compacted(std::move(start));
}

Contract declared_by(Contract contract, const Json& fields) {
  const bool unlimited = (fields.contains("retain_bytes") || fields.contains("retain_count")) &&
                         contract.retain_bytes == 0 && contract.retain_count == 0;
  if (contract.retain_for == Contract::default_age && contract.domain.empty() &&
      (unlimited || contract.hold == Hold::checkpoint))
    contract.retain_for = Duration{0};
  return contract;
}

Contract with_default_retention(Contract contract, const Json& fields) {
  return with_default_retention(declared_by(std::move(contract), fields));
}

std::string in_words(const Contract& contract) {
  std::string text;
  text.append(word(reliabilities, contract.reliability)).append(", ").append(word(orders, contract.order));
  text.append(", ").append(word(durabilities, contract.durability));
  text += ", " + std::to_string(contract.replicas) + (contract.replicas == 1 ? " replica" : " replicas");
  if (contract.min_replicas > 0) text += " (at least " + std::to_string(contract.min_replicas) + ")";
  if (contract.hold != Hold::checkpoint) {
    if (contract.retain_for.count() > 0) text += ", retain " + to_text(contract.age_limit());
    if (contract.retain_bytes > 0) text += ", retain " + size_text(contract.retain_bytes);
    if (contract.retain_count > 0) text += ", retain " + std::to_string(contract.retain_count) + " events";
  }
  if (is_compacted(contract))
    text += ", compacted";
  else if (contract.hold != Hold::none)
    text.append(", hold ").append(word(hold_words, contract.hold));
  if (contract.sequencer == Sequencer::centralised) text += ", centralised";
  if (contract.signing == Signing::none) text += ", unsigned";
  if (!contract.place.empty()) text += ", placed where " + printable(contract.place);
  if (!contract.domain.empty()) text += ", domain " + printable(contract.domain);
  return text;
}

}  // namespace boato
