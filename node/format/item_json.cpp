// SPDX-License-Identifier: Apache-2.0
#include "node/format/item_json.hpp"

#include "node/engine/delivery/event_causes.hpp"
#include "node/util/reader_names.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <array>
#include <utility>

namespace boato {
namespace {

constexpr std::array<Errc, 19> all_codes{
    Errc::would_block,   Errc::timeout,      Errc::closed,        Errc::unreachable, Errc::no_quorum,
    Errc::expect_failed, Errc::conflict,     Errc::not_allowed,   Errc::no_such,     Errc::no_responders,
    Errc::too_large,     Errc::bad_name,     Errc::bad_predicate, Errc::bad_config,  Errc::disk_full,
    Errc::fenced,        Errc::wrong_thread, Errc::internal,      Errc::queue_full};

constexpr std::array<std::string_view, 5> receipt_levels{"by_contract", "accepted", "stored", "ordered",
                                                         "all"};

Result<Json> typed_value(std::string_view name, std::string_view type, const std::string& text) {
  const auto wrong = [&](std::string_view what) {
    return Error{Errc::bad_config, "attribute " + printable(name) + " needs " + std::string{what} +
                                       ", not '" + printable(text) + "'"};
  };
  if (type.empty() || type == "str") {
    if (!is_text(text)) return wrong("UTF-8 text (or the type hex)");
    return Json(text);
  }
  if (type == "i64") {
    const auto value = parse_integer(text);
    return value ? Result<Json>{Json(*value)} : Result<Json>{wrong("a 64-bit integer")};
  }
  if (type == "f64") {
    const auto value = parse_number(text);
    return value ? Result<Json>{Json(*value)} : Result<Json>{wrong("a number")};
  }
  if (type == "bool") {
    if (text != "true" && text != "false") return wrong("true or false");
    return Json(text == "true");
  }
  if (type == "hex") {
    if (!from_hex(text)) return wrong("pairs of hexadecimal digits");
    return Json{{"hex", text}};
  }
  if (type == "nil") {
    if (!text.empty()) return wrong("no value");
    return Json(nullptr);
  }
  return Error{Errc::bad_config, "attribute " + printable(name) + ": there is no type " + printable(type) +
                                     "; types are str i64 f64 bool hex nil"};
}

std::uint64_t since_us(WallTime time) { return static_cast<std::uint64_t>(time.time_since_epoch().count()); }

}  // namespace

void put_payload(Json& object, std::string_view payload) {
  if (is_text(payload)) {
    object["payload"] = payload;
  } else {
    object["payload_b64"] = to_base64(payload);
  }
}

Json to_json(const Value& value) {
  return std::visit(
      [](const auto& held) -> Json {
        using Held = std::remove_cvref_t<decltype(held)>;
        if constexpr (std::is_same_v<Held, std::monostate>) {
          return nullptr;
        } else if constexpr (std::is_same_v<Held, Bytes>) {
          return Json{{"hex", to_hex(text_of(held))}};
        } else {
          return Json(held);
        }
      },
      value);
}

Json to_json(const Event& event) {
  const EventId id = event.id();
  Json attrs = Json::object();
  for (const Attribute& attribute : event.attributes())
    attrs[std::string{attribute.name}] = to_json(attribute.value);
  Json json{{"t", "event"},
            {"topic", event.topic()},
            {"publisher", to_text(id.publisher)},
            {"incarnation", id.incarnation},
            {"seq", id.seq},
            {"id", to_text(id)},
            {"number", event.number()},
            {"time_us", event.time().time_since_epoch().count()},
            {"key", event.key()},
            {"type", event.content_type()},
            {"hops", event.hops()},
            {"attrs", std::move(attrs)}};
  if (event.domain() != event.topic()) json["domain"] = event.domain();
  if (!is_text(event.key())) json["key_b64"] = to_base64(event.key());
  put_payload(json, event.text());
  if (const auto before = causes(event); !before.empty()) {
    Json& after = json["after"] = Json::array();
    for (const EventCause& cause : before)
      after.push_back(std::to_string(cause.stream) + ':' + std::to_string(cause.seq));
  }
  return json;
}

Json to_json(const Gap& gap) {
  Json json{{"t", "gap"}, {"topic", gap.topic}};
  if (gap.stream) {
    json["publisher"] = to_text(gap.stream->publisher);
    json["incarnation"] = gap.stream->incarnation;
    json["first"] = gap.first;
    json["last"] = gap.last;
  } else {
    json["numbers"] = Json::array({gap.first, gap.last});
  }
  json["count"] = gap.last >= gap.first ? gap.last - gap.first + 1 : 0;
  json["reason"] = to_string(gap.reason);
  if (gap.between)
    json["between_us"] = Json::array(
        {gap.between->from.time_since_epoch().count(), gap.between->to.time_since_epoch().count()});
  if (!gap.cause.empty()) json["cause"] = gap.cause;
  return json;
}

Json to_json(const Status& status) {
  Json json{{"t", "status"}, {"topic", status.topic}, {"state", to_string(status.kind)}};
  const bool decided = status.kind == Status::Kind::decided;
  if (decided || status.kind == Status::Kind::lagging) json["behind"] = status.behind;
  if (decided) json["number"] = status.number;
  if (status.peer) json["peer"] = to_text(*status.peer);
  if (!status.detail.empty()) json["detail"] = status.detail;
  return json;
}

Json to_json(const Rollback& rollback) {
  return Json{{"t", "rollback"},
              {"topic", rollback.topic},
              {"from", to_text(rollback.from)},
              {"events", rollback.events}};
}

Json to_json(const Receipt& receipt, std::string_view topic, Duration took) {
  Json json{{"t", "receipt"},
            {"id", to_text(receipt.id)},
            {"topic", topic},
            {"level", receipt_levels[static_cast<std::size_t>(receipt.reached)]},
            {"stored_by", receipt.stored_by},
            {"number", receipt.number},
            {"generation", receipt.generation},
            {"lsn", receipt.lsn},
            {"duplicate", receipt.duplicate},
            {"took_us", took.count()}};
  if (receipt.taken_by) json["taken_by"] = to_text(*receipt.taken_by);
  return json;
}

Json waiting_json(const WaitingInfo& waiting) {
  Json json{{"first", to_text(waiting.first)}, {"count", waiting.count}, {"why", waiting.why}};
  if (waiting.awaits) json["awaits"] = to_text(*waiting.awaits);
  if (waiting.number > 0) json["number"] = waiting.number;
  return json;
}

Json to_json(const ReplicaInfo& replica) {
  Json json{{"id", to_text(replica.id)}, {"answered", replica.answered}};
  if (!replica.answered) return json;
  Json streams = Json::array();
  for (const Kept::Stream& s : replica.keeps.streams)
    streams.push_back(Json{{"publisher", to_text(s.publisher)},
                           {"incarnation", s.incarnation},
                           {"first", s.first},
                           {"last", s.last}});
  json["name"] = replica.name;
  json["configuration"] = replica.keeps.configuration;
  json["kept"] = replica.keeps.events;
  json["behind"] = replica.keeps.behind;
  json["streams"] = std::move(streams);
  return json;
}

namespace {

Json order_json(const OrderInfo& order) {
  Json json{{"number", order.number}, {"next", order.next}, {"voter", order.voter}};
  if (!order.waits_for.empty()) json["waits_for"] = order.waits_for;
  if (!order.voter) return json;
  json["generation"] = order.generation;
  json["epoch"] = order.epoch;
  json["turn"] = order.turn;
  if (order.holder) json["holder"] = to_text(*order.holder);
  json["reachable"] = order.reachable;
  json["needed"] = order.needed;
  json["seated"] = order.seated;
  json["rotation"] = order.rotation;
  return json;
}

}  // namespace

Json to_json(const TopicInfo& info) {
  Json replicas = Json::array();
  for (const PeerId& replica : info.replicas) replicas.push_back(to_text(replica));
  Json local = Json::array();
  for (const LocalInterest& interest : info.local) {
    Json row{{"where", interest.where}, {"subscriptions", interest.subscriptions}};
    if (!interest.covered_by.empty()) row["covered_by"] = interest.covered_by;
    local.push_back(std::move(row));
  }
  Json waiting = Json::array();
  for (const WaitingInfo& events : info.waiting) waiting.push_back(waiting_json(events));
  Json cursors = Json::array();
  for (const CursorInfo& cursor : info.cursors)
    cursors.push_back(Json{{"name", cursor.name},
                           {"label", cursor_label(cursor.name, cursor.queue)},
                           {"owner", to_text(cursor.owner)},
                           {"behind", cursor.behind}});
  Json json{{"t", "topic"},
            {"topic", info.name},
            {"contract", to_json(info.contract)},
            {"open", info.open},
            {"ready", info.ready},
            {"members", info.members},
            {"receivers", info.receivers},
            {"mesh", info.mesh},
            {"streams", info.streams},
            {"received", info.received},
            {"held", info.held},
            {"held_for_causes", info.held_for_causes},
            {"waiting", std::move(waiting)},
            {"held_for_quorum", info.held_for_quorum},
            {"full_replicas", info.full_replicas},
            {"delivered", info.delivered},
            {"duplicates", info.duplicates},
            {"lost", info.lost},
            {"replicas", std::move(replicas)},
            {"replica_names", info.replica_names},
            {"reachable", info.reachable},
            {"keeps", info.keeps},
            {"kept", info.kept},
            {"cursors", std::move(cursors)},
            {"filtered", info.filtered},
            {"selective", info.selective},
            {"interest", info.interest},
            {"unrouted", info.unrouted},
            {"bytes_received", info.bytes_received},
            {"bytes_delivered", info.bytes_delivered},
            {"bytes_from_other_sites", info.bytes_from_other_sites},
            {"local", std::move(local)}};
  if (info.order) json["order"] = order_json(*info.order);
  return json;
}

Json to_json(const Metric& metric) {
  Json labels = Json::object();
  for (const auto& [name, value] : metric.labels) labels[name] = value;
  return Json{{"t", "metric"}, {"name", metric.name}, {"labels", std::move(labels)}, {"value", metric.value}};
}

Json to_json(const Error& error, std::string_view t) {
  Json json{{"t", t}, {"code", to_string(error.code)}, {"detail", error.detail}};
  if (error.code == Errc::no_quorum) {
    json["reachable"] = error.reachable;
    json["needed"] = error.needed;
    json["since_us"] = since_us(error.since);
  }
  if (error.code == Errc::expect_failed) json["number"] = error.number;
  return json;
}

Errc errc_from(std::string_view name) {
  for (const Errc errc : all_codes) {
    if (to_string(errc) == name) return errc;
  }
  return Errc::internal;
}

Error error_of(const Json& item) {
  Error error{errc_from(item.value("code", "internal")), item.value("detail", "")};
  error.number = item.value("number", std::uint64_t{0});
  return error;
}

void AttributeSet::add(std::string_view name, const Value& value) {
  Attribute attribute{texts.emplace_back(name), value};
  if (const auto* text = std::get_if<std::string_view>(&value)) {
    attribute.value = std::string_view{texts.emplace_back(*text)};
  } else if (const auto* raw = std::get_if<Bytes>(&value)) {
    attribute.value = bytes(texts.emplace_back(text_of(*raw)));
  }
  list.push_back(attribute);
}

Result<AttributeSet> attributes_from(const Json& object) {
  AttributeSet set;
  if (object.is_null()) return set;
  if (!object.is_object()) return Error{Errc::bad_config, "attrs must be an object of names and values"};
  for (const auto& [name, json] : object.items()) {
    if (json.is_null()) {
      set.add(name, std::monostate{});
    } else if (json.is_boolean()) {
      set.add(name, json.get<bool>());
    } else if (json.is_number_float()) {
      set.add(name, json.get<double>());
    } else if (json.is_number_integer()) {
      if (json.is_number_unsigned() && json.get<std::int64_t>() < 0)
        return Error{Errc::bad_config,
                     "attribute " + printable(name) + " does not fit in a signed 64-bit integer"};
      set.add(name, json.get<std::int64_t>());
    } else if (json.is_string()) {
      set.add(name, std::string_view{json.get_ref<const std::string&>()});
    } else {
      const auto raw = json.is_object() && json.size() == 1 && json.contains("hex") && json["hex"].is_string()
                           ? from_hex(json["hex"].get_ref<const std::string&>())
                           : std::nullopt;
      if (!raw) return Error{Errc::bad_config, "attribute " + printable(name) + " has an unknown type"};
      set.add(name, bytes(*raw));
    }
  }
  return set;
}

Result<Json> attributes_from(const std::vector<std::string>& texts) {
  constexpr std::size_t texts_max = 1024;  // far above the real limit; insertion takes linear time
  if (texts.size() > texts_max)
    return Error{Errc::too_large, "there are more than the limit of 32 attributes"};
  Json object = Json::object();
  for (const std::string& text : texts) {
    const std::size_t equals = text.find('=');
    const std::string left = text.substr(0, equals);
    const std::size_t colon = left.find(':');
    const std::string name = left.substr(0, colon);
    if (equals == std::string::npos || name.empty() || !is_text(name)) {
      return Error{Errc::bad_config,
                   "an attribute must be name=value or name:type=value, not '" + printable(text) + "'"};
    }
    auto value = typed_value(name, colon == std::string::npos ? "" : std::string_view{left}.substr(colon + 1),
                             text.substr(equals + 1));
    if (!value) return value.error();
    object[name] = *value;
  }
  return object;
}

}  // namespace boato
