// SPDX-License-Identifier: Apache-2.0
#include "node/format/queue_json.hpp"

#include "node/format/item_json.hpp"
#include "node/util/start_text.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <limits>

namespace boato {
namespace {

std::string start_text(const Start& start) {
  switch (start.kind()) {
    case Start::Kind::now: break;
    case Start::Kind::beginning: return "beginning";
    case Start::Kind::number: return std::to_string(start.value());
    case Start::Kind::events: return "last:" + std::to_string(start.value());
    case Start::Kind::time: return to_text(WallTime{Duration{static_cast<Duration::rep>(start.value())}});
    case Start::Kind::last: return "last";
  }
  return "now";
}

Json options_json(const QueueOptions& options) {
  return {{"durability", options.durability == Durability::disk ? "disk" : "memory"},
          {"replicas", options.replicas},
          {"lease", to_text(options.lease)},
          {"tries", options.tries_max},
          {"dead_letter", options.dead_letter},
          {"discard", options.discard},
          {"depth", options.depth_max},
          {"bind", options.pattern},
          {"where", options.where},
          {"from", start_text(options.from)},
          {"keyed", options.keyed},
          {"place", options.place},
          {"priority", options.priority},
          {"priority_max", options.priority_max},
          {"single_consumer", options.single_consumer},
          {"bytes", options.bytes_max},
          {"drop_oldest", options.drop_oldest}};
}

// Each returns what the value must be, or nothing if it was read.
template <class Number>
std::string_view read_option(const Json& value, Number& into) {
  const std::string text = value.is_string() ? value.get<std::string>() : to_line(value);
  const auto number = parse_count(text) ? parse_count(text) : parse_size(text);
  if (!number || *number > std::numeric_limits<Number>::max())
    return sizeof(Number) == 1   ? "a whole number from 0 to 255"
           : sizeof(Number) == 4 ? "a whole number from 0 to 4294967295"
                                 : "a whole number from 0";
  into = static_cast<Number>(*number);
  return {};
}

std::string_view read_option(const Json& value, bool& into) {
  if (!value.is_boolean() && value != "true" && value != "false") return "true or false";
  into = value == true || value == "true";
  return {};
}

std::string_view read_option(const Json& value, std::string& into) {
  if (!value.is_string()) return "a string";
  into = value.get<std::string>();
  return {};
}

std::string_view read_queue_option(const std::string& key, const Json& value, QueueOptions& options) {
  if (key == "replicas") return read_option(value, options.replicas);
  if (key == "tries") return read_option(value, options.tries_max);
  if (key == "depth") return read_option(value, options.depth_max);
  if (key == "keyed") return read_option(value, options.keyed);
  if (key == "priority") return read_option(value, options.priority);
  if (key == "priority_max") return read_option(value, options.priority_max);
  if (key == "single_consumer") return read_option(value, options.single_consumer);
  if (key == "bytes")
    return read_option(value, options.bytes_max).empty() ? "" : "a whole number or a size, such as 64MiB";
  if (key == "durable") {
    bool durable = false;
    const std::string_view needed = read_option(value, durable);
    options.durability = durable ? Durability::disk : Durability::memory;
    return needed;
  }
  if (key == "drop_oldest") return read_option(value, options.drop_oldest);
  if (key == "discard") return read_option(value, options.discard);
  if (key == "dead_letter") return read_option(value, options.dead_letter);
  if (key == "bind") return read_option(value, options.pattern);
  if (key == "place") return read_option(value, options.place);
  if (key == "where") return read_option(value, options.where);
  const std::string text = value.is_string() ? value.get<std::string>() : to_line(value);
  if (key == "durability") {
    options.durability = text == "disk" ? Durability::disk : Durability::memory;
    return text == "disk" || text == "memory" ? "" : "memory or disk";
  }
  if (key == "lease") {
    const auto lease = parse_duration(text);
    options.lease = lease.value_or(options.lease);
    return lease ? "" : "a duration with a unit, such as 30s";
  }
  if (key != "from")
    return "one of durable, durability, replicas, lease, tries, dead_letter, discard, depth, bind, where, "
           "from, "
           "keyed, place, priority, priority_max, single_consumer, bytes, drop_oldest";
  const auto from = text == "0" ? Start::number(0) : parse_start(text);
  if (from) options.from = *from;
  return from ? "" : "now, beginning, last, last:N, N, 5m-ago or a UTC time";
}

std::string figure(const Json& queue, const char* key) {
  return queue.contains(key) ? to_line(queue[key]) : "-";
}

std::string oldest_text(const Json& queue) {
  if (queue.value("depth", std::uint64_t{0}) == 0) return "-";
  const Duration age{queue.value("oldest_age_us", Duration::rep{0})};
  return std::to_string(std::chrono::duration_cast<std::chrono::seconds>(age).count()) + "s";
}

}  // namespace

Json to_json(const QueueInfo& info) {
  Json replicas = Json::array();
  for (const PeerId& replica : info.replicas) replicas.push_back(to_text(replica));
  Json item{
      {"t", "queue"}, {"queue", info.name}, {"options", options_json(info.options)}, {"replicas", replicas}};
  item["dead_letter_queue"] = dead_letter_queue(info.name, info.options);
  if (!info.measured) return item;
  for (const auto& [key, value] : std::initializer_list<std::pair<const char*, std::uint64_t>>{
           {"depth", info.depth()},
           {"waiting", info.waiting},
           {"leases", info.leased},
           {"delayed", info.delayed},
           {"forwarding", info.forwarding},
           {"consumers", info.consumers},
           {"oldest_age_us", static_cast<std::uint64_t>(info.oldest_age.count())},
           {"log_bytes", info.log_bytes},
           {"put", info.put},
           {"acked", info.acked},
           {"redeliveries", info.redelivered},
           {"dead_letters", info.dead},
           {"missed", info.missed}})
    item[key] = value;
  item["full"] = info.full;
  if (info.coming > 0) item["coming"] = info.coming;
  return item;
}

Json to_json(const Lease& lease, const std::string& queue) {
  Json item = to_json(lease.event());
  item["queue"] = queue;
  item["lease"] = lease.id();
  item["tries"] = lease.tries();
  return item;
}

Result<QueueOptions> queue_options_from(const Json& object) {
  QueueOptions options;
  if (object.contains("durable") && object.contains("durability"))
    return Error{Errc::bad_config, "the queue options 'durable' and 'durability' exclude each other"};
  for (const auto& [key, value] : object.items())
    if (const std::string_view needed = read_queue_option(key, value, options); !needed.empty())
      return Error{Errc::bad_config,
                   "the queue option '" + printable(key.substr(0, 64)) + "' must be " + std::string{needed}};
  return options;
}

std::vector<std::vector<std::string>> queue_rows(const Json& queues) {
  std::vector<std::vector<std::string>> rows{
      {"QUEUE", "DEPTH", "OLDEST", "LEASES", "CONSUMERS", "REDELIVERIES", "DEAD LETTERS", ""}};
  for (const Json& queue : queues)
    rows.push_back({printable(queue.value("queue", "")), figure(queue, "depth"), oldest_text(queue),
                    figure(queue, "leases"), figure(queue, "consumers"), figure(queue, "redeliveries"),
                    figure(queue, "dead_letters"), queue.value("full", false) ? "full" : ""});
  return rows;
}

std::vector<std::vector<std::string>> queue_facts(const Json& queue, bool figures) {
  const Json options = queue.value("options", Json::object());
  const auto text = [&](const char* key) { return printable(options.value(key, "")); };
  const std::size_t replicas = queue.value("replicas", Json::array()).size();
  const bool grows = replicas < options.value("replicas", std::size_t{0});
  const std::string target = queue.value("dead_letter_queue", options.value("dead_letter", ""));
  const std::string dead = target.empty() ? "is discarded" : "goes to " + printable(target);
  std::vector<std::vector<std::string>> rows{
      {"queue", printable(queue.value("queue", ""))},
      {"durability", text("durability")},
      {"replicas",
       std::to_string(replicas) +
           (grows ? " of " + figure(options, "replicas") + "; it grows when more nodes join" : "")},
      {"lease", text("lease")},
      {"tries",
       figure(options, "tries") == "0" ? "no limit" : figure(options, "tries") + "; then a message " + dead}};
  if (figure(options, "depth") != "0") rows.push_back({"depth limit", figure(options, "depth")});
  if (options.value("keyed", false)) rows.push_back({"order", "one message of a key at a time"});
  if (options.value("bytes", std::uint64_t{0}) > 0) rows.push_back({"byte limit", figure(options, "bytes")});
  if (options.value("drop_oldest", false)) rows.push_back({"when full", "the oldest waiting message dies"});
  if (!text("priority").empty()) rows.push_back({"priority", "the attribute " + text("priority")});
  if (options.value("single_consumer", false)) rows.push_back({"active", "one consumer at a time"});
  if (!text("place").empty()) rows.push_back({"placement", text("place")});
  if (!text("bind").empty())
    rows.push_back({"binding", text("bind") + (text("where").empty() ? "" : " where " + text("where"))});
  if (!figures) return rows;
  rows.push_back(
      {"depth", figure(queue, "depth") + (queue.value("full", false) ? "; a replica's store is full" : "")});
  rows.push_back({"oldest age", oldest_text(queue)});
  for (const char* key :
       {"waiting", "leases", "delayed", "forwarding", "consumers", "put", "acked", "redeliveries"})
    rows.push_back({key, figure(queue, key)});
  rows.push_back({"dead letters", figure(queue, "dead_letters")});
  if (!text("bind").empty()) rows.push_back({"missed events", figure(queue, "missed")});
  return rows;
}

}  // namespace boato
