// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ask.hpp"
#include "node/commands/commands.hpp"
#include "node/format/item_json.hpp"
#include "node/util/text.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr Duration answer_within = std::chrono::seconds{20};

std::string contract_words(const Json& item) {
  const auto contract = contract_from(item.value("contract", Json::object()));
  return contract ? in_words(*contract) : "";
}

// The first rows of a topic's description.
std::vector<std::vector<std::string>> contract_rows(const Json& item) {
  std::vector<std::vector<std::string>> rows{{"topic", printable(item.value("topic", ""))},
                                             {"contract", contract_words(item)}};
  const auto contract = contract_from(item.value("contract", Json::object()));
  if (contract && !contract->note.empty()) rows.push_back({"note", printable(contract->note)});
  if (contract && contract->signing == Signing::none)
    rows.push_back({"signed", "no: a member that forwards or stores events could forge them"});
  return rows;
}

std::string count(const Json& item, const char* key) {
  return std::to_string(item.value(key, std::uint64_t{0}));
}

void print_list(const std::vector<Json>& items, Report& report) {
  std::vector<std::vector<std::string>> rows{{"TOPIC", "MEMBERS", "CONTRACT"}};
  for (const Json& item : items) {
    rows.push_back({printable(item.value("topic", "")),
                    item.value("open", false) ? count(item, "members") : "-", contract_words(item)});
  }
  report.out.write(table(rows));
}

// `total`: else the topic is uniform, and numbers are the voters' own affair.
void add_order(const Json& order, bool total, std::vector<std::vector<std::string>>& rows) {
  rows.push_back(total ? std::vector<std::string>{"sequence numbers", "up to " + count(order, "number")}
                       : std::vector<std::string>{"decided", count(order, "number") + " events"});
  if (!order.value("voter", false)) return;
  const bool all = order.value("seated", 0) >= order.value("reachable", 0);
  rows.push_back({"voters", count(order, "reachable") + " reachable, " + count(order, "needed") + " needed" +
                                (all ? "" : ", " + count(order, "seated") + " can vote")});
  rows.push_back({"epoch, turn", count(order, "epoch") + ", " + count(order, "turn")});
  rows.push_back(
      {total ? "leader" : "leader",
       order.value("holder", "none") +
           (order.contains("holder_name") ? "  " + printable(order.value("holder_name", "")) : "")});
  rows.push_back({"turns", printable(order.value("rotation", ""))});
}

// "q3f...:1764...:5, 3 events"; "for q3f...:1764...:4, which comes before them"
void add_waiting(const Json& waiting, std::vector<std::vector<std::string>>& rows) {
  const std::uint64_t events = waiting.value("count", std::uint64_t{0});
  rows.push_back({"held back", waiting.value("first", "") +
                                   (events > 1 ? " and " + std::to_string(events - 1) + " more" : "") +
                                   " for " + awaited_words(waiting)});
}

// "cqop...  a, 1204 events", "yvml...  b, 1100 events, 104 behind"
void add_replicas(const Json& item, std::vector<std::vector<std::string>>& rows) {
  const Json stores = item.value("stores", Json::array());
  std::uint64_t configuration = 0;
  for (const Json& s : stores)
    configuration = std::max(configuration, s.value("configuration", std::uint64_t{0}));
  // A recovery raises the high 32 bits of the number, and restarts the low 8 bits.
  if (configuration > 0)
    rows.push_back(
        {"replica set",
         "no. " + std::to_string(configuration >> 32 > 0 ? configuration & 0xff : configuration) +
             (configuration >> 32 > 0 ? " after recovery " + std::to_string(configuration >> 32) : "")});
  for (const Json& replica : item.value("replicas", Json::array())) {
    if (!replica.is_string()) continue;
    const std::string id = replica.get<std::string>();
    const auto store = std::ranges::find_if(stores, [&](const Json& s) { return s.value("id", "") == id; });
    const std::string name = store == stores.end() ? "" : printable(store->value("name", "")) + ", ";
    std::string says = "does not answer";
    if (store != stores.end() && store->value("answered", false)) {
      says = count(*store, "kept") + " events";
      if (store->value("behind", std::uint64_t{0}) > 0) says += ", " + count(*store, "behind") + " behind";
      if (store->value("configuration", std::uint64_t{0}) == 0) says = "has no data for this topic yet";
    }
    rows.push_back({"replica", id + "  " + name + says});
  }
}

// A node of an older release sends only the ids.
std::vector<std::string> replica_names(const Json& item) {
  auto names = item.value("replicas", std::vector<std::string>{});
  const auto given = item.value("replica_names", std::vector<std::string>{});
  for (std::size_t i = 0; i < names.size(); ++i)
    names[i] = i < given.size() ? printable(given[i]) : names[i].substr(0, 12);
  return names;
}

void print_created(const Json& item, Report& report) {
  auto rows = contract_rows(item);
  const auto ids = item.value("replicas", std::vector<std::string>{}), names = replica_names(item);
  for (std::size_t i = 0; i < ids.size(); ++i) rows.push_back({"replica", ids[i] + "  " + names[i]});
  report.out.write(table(rows));
}

void print_partitions(const Json& item, Report& report) {
  auto rows = contract_rows(item);
  rows.push_back({"partitions", count(item, "partitions")});
  for (const Json& part : item.value("parts", Json::array())) {
    std::string text =
        part.contains("order") ? "sequence numbers up to " + count(part["order"], "number") : "";
    if (part.value("keeps", false))
      text += (text.empty() ? "" : ", ") + count(part, "kept") + " events stored here";
    const char* separator = text.empty() ? "replicas " : ", replicas ";
    for (const std::string& replica : replica_names(part)) text += std::exchange(separator, " ") + replica;
    rows.push_back({printable(part.value("topic", "")), text.empty() ? "no replicas" : text});
  }
  report.out.write(table(rows));
}

void print_recovery(const Json& item, Report& report) {
  std::vector<std::vector<std::string>> rows{{"topic", printable(item.value("topic", ""))}};
  add_replicas(item, rows);
  rows.push_back({"survivor", item.value("survivor", "")});
  report.out.write(table(rows));
  report.out.line(item.value("risk", ""));
}

Json topic_request(const TopicArguments& topic) {
  const std::string& action = topic.action;
  if (action == "ls") return Json{{"do", "topics"}};
  Json request{{"do", "topic"}, {"topic", topic.name}};
  if (action == "info") request["stores"] = true;
  if (action == "rm") request["remove"] = true;
  if (action == "forget") request["forget"] = topic.cursor;
  if (action == "create" || action == "update")
    request.update(Json{{action, true}, {"contract", topic.contract}});
  if (topic.partitions) request["partitions"] = *topic.partitions;
  if (action == "recover")
    request.update(Json{{"recover", true}, {"from", topic.survivor}, {"force", topic.force}});
  return request;
}

// `fields` are those that the user gave, and `item` has the contract in force.
void warn_of_unused_fields(const Json& fields, const Json& item, Report& report) {
  const auto contract = contract_from(item.value("contract", Json::object()));
  if (!contract || !contract->domain.empty()) return;
  const auto warn = [&](const char* field, const std::string& text) {
    if (fields.contains(field)) report.say("warning: " + text);
  };
  if (contract->hold == Hold::checkpoint)
    for (const char* field : {"retain_for", "retain_bytes", "retain_count"})
      warn(field, "--retain has no effect: only checkpoints delete the events of this topic");
  if (has_replicas(*contract)) {
    if (contract->replicas % 2 == 0 || contract->replicas > 7)
      warn("replicas", "a topic has 1, 3, 5 or 7 replicas, so --replicas is rounded down");
    return;
  }
  const std::string reason = " has no effect: only disk, uniform and totally ordered topics have replicas";
  warn("replicas", "--replicas" + reason);
  warn("retain_bytes", "--retain with a size" + reason);
  warn("retain_count", "--retain with a number of events" + reason);
  if (contract->reliability == Reliability::unreliable)
    warn("retain_for", "--retain has no effect: an unreliable topic retains nothing");
}

void print_one(const Json& item, Report& report) {
  auto rows = contract_rows(item);
  if (const auto contract = contract_from(item.value("contract", Json::object()));
      contract && !contract->domain.empty())
    rows.push_back({"domain", printable(contract->domain) + "; the rows below cover all its topics"});
  if (item.contains("open")) {
    rows.push_back(
        {"joined", item.value("open", false) ? (item.value("ready", false) ? "yes" : "joining") : "no"});
    for (const char* key :
         {"members", "receivers", "mesh", "streams", "received", "held", "delivered", "duplicates", "lost"}) {
      rows.push_back({key, count(item, key)});
    }
    for (const Json& waiting : item.value("waiting", Json::array()))
      if (waiting.is_object()) add_waiting(waiting, rows);
    if (item.value("held_for_quorum", std::uint64_t{0}) > 0)
      rows.push_back(
          {"held back", count(item, "held_for_quorum") + " events until a quorum of replicas has them"});
    const Json replicas = item.value("replicas", Json::array());
    add_replicas(item, rows);
    if (!replicas.empty()) {
      rows.push_back({"reachable", count(item, "reachable")});
      rows.push_back({"stored here", item.value("keeps", false) ? count(item, "kept") + " events" : "no"});
      if (!item.value("keeps", false)) rows.push_back({"cursors", "run this command at a replica"});
      for (const Json& cursor : item.value("cursors", Json::array()))
        rows.push_back(
            {"cursor " + printable(cursor.value("label", cursor.value("name", ""))),
             count(cursor, "behind") + " events behind, last used by " +
                 cursor.value("owner", "").substr(0, 12) +
                 (cursor.contains("owner_name") ? " (" + printable(cursor.value("owner_name", "")) + ")"
                                                : "")});
    }
    const auto bytes_of = [&](const char* key) { return std::to_string(item.value(key, std::uint64_t{0})); };
    if (item.contains("bytes_received")) {
      rows.push_back({"bytes received", bytes_of("bytes_received") + ", " +
                                            bytes_of("bytes_from_other_sites") +
                                            " of them from other sites"});
      rows.push_back({"bytes delivered", bytes_of("bytes_delivered")});
    }
    rows.push_back({"with a predicate", count(item, "filtered")});
    if (const std::string interest = item.value("interest", ""); !interest.empty())
      rows.push_back({"local filter", printable(interest)});
    if (const std::string unrouted = item.value("unrouted", ""); !unrouted.empty())
      rows.push_back({"filter not routed", printable(unrouted)});
    for (const Json& local : item.value("local", Json::array())) {
      const std::string covered = local.value("covered_by", "");
      rows.push_back({"subscription", printable(local.value("where", "")) +
                                          (covered.empty() ? "" : ", covered by " + printable(covered))});
    }
    if (item.contains("order") && item["order"].is_object()) {
      const auto contract = contract_from(item.value("contract", Json::object()));
      const Order order = contract ? contract->order : Order::total;
      add_order(item["order"], order == Order::total || order == Order::total_causal, rows);
    }
  }
  report.out.write(table(rows));
}

}  // namespace

Exit run_topic(const Arguments& arguments, const Config& config, Report& report) {
  if (!arguments.transfer.is_null()) return run_transfer(arguments, config, report);
  const std::string& action = arguments.topic.action;
  const Json request = topic_request(arguments.topic);
  const bool declares = action == "create" || action == "update";
  const bool looks = action == "ls" || action == "info";
  const auto answers = [](const Json& store) { return store.value("answered", false); };
  const auto enough = [&](const Result<std::vector<Json>>& items) {
    // A guest has no links to the replicas yet when it asks them first.
    return !looks || !items ||
           (!items->empty() && (action != "info" ||
                                std::ranges::all_of(items->front().value("stores", Json::array()), answers)));
  };
  const Asked asked =
      ask_once(arguments, config, report, request,
               arguments.topic.partitions ? arguments.topic.within + answer_within : answer_within, enough,
               std::chrono::seconds{action == "info" ? 3 : 1});
  if (asked.failed) return *asked.failed;
  const Json item = asked.items.empty() ? Json::object() : asked.items.front();
  if (declares) warn_of_unused_fields(arguments.topic.contract, item, report);
  if (report.json()) {
    for (const Json& each : asked.items) report.out.line(to_line(each));
  } else if (action == "ls") {
    print_list(asked.items, report);
  } else if (item.contains("partitions")) {
    print_partitions(item, report);
  } else if (action == "info") {
    print_one(item, report);
  } else if (declares) {
    print_created(item, report);
  } else if (action == "recover") {
    print_recovery(item, report);
  }
  report.out.flush();
  if (action == "recover" && !arguments.topic.force)
    return report.error(
        Error{Errc::not_allowed, "nothing was changed: add --force to accept the possible loss"});
  return Exit::done;
}

}  // namespace boato
