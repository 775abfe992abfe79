// SPDX-License-Identifier: Apache-2.0
#include "node/cli/argument_parser.hpp"
#include "node/cli/literal_words.hpp"
#include "node/format/contract_json.hpp"
#include "node/format/item_json.hpp"
#include "node/format/predicate_report.hpp"
#include "node/format/report.hpp"
#include "node/server/socket/control_path.hpp"
#include "node/util/named_event.hpp"
#include "node/util/start_text.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

namespace boato {
namespace {

std::optional<Duration> given_timeout(const CLI::App& app) {
  for (const CLI::App* command = &app; !command->get_subcommands().empty();) {
    command = command->get_subcommands().front();
    const CLI::Option* option = command->get_option_no_throw("-W");
    if (option != nullptr && !option->empty()) return parse_duration(option->results().back());
  }
  return std::nullopt;
}

}  // namespace

// An unset variable of a shell is an empty text, which would quietly mean everybody or everything.
bool ArgumentParser::given_empty(const char* option, const std::string& text) const {
  return text.empty() && app_.get_subcommand(args_.command)->get_option(option)->count() > 0;
}

// These words travel as JSON strings, which cannot hold other bytes.
Result<void> ArgumentParser::check_texts() const {
  std::vector<std::pair<const char*, std::string>> texts{
      {"the topic", args_.pub.topic},  {"the key", args_.pub.key},         {"the type", args_.pub.type},
      {"--to", args_.pub.to},          {"--durable", args_.sub.durable},   {"--group", args_.sub.group},
      {"the topic", args_.topic.name}, {"the cursor", args_.topic.cursor}, {"--from", args_.topic.survivor},
      {"the domain", domain_},         {"--producer", args_.pub.producer}, {"the topic", args_.look.topic},
      {"the topic", args_.trace.topic}};
  texts.insert(texts.end(), {{"--name", args_.devices.name}, {"--parent", args_.devices.parent}});
  for (const std::string& name : args_.devices.names) texts.emplace_back("the name", name);
  for (const std::string& pattern : args_.sub.patterns) texts.emplace_back("the pattern", pattern);
  if (args_.topo.action == "tree")
    for (const std::string& topic : args_.topo.files) texts.emplace_back("the topic", topic);
  for (const auto& [what, text] : texts)
    if (!is_text(text))
      return Error{Errc::bad_config, std::string{what} + " '" + printable(text) + "' is not UTF-8"};
  return {};
}

void ArgumentParser::warn_of_ignored_values() {
  // An empty key, type or format is a value like any other. finish_pub() and finish_sub() refuse the others.
  constexpr std::array<std::string_view, 8> handled{"--key", "--type",          "--format", "--to",
                                                    "--any", "--where-members", "--where",  "--durable"};
  for (const CLI::Option* option : all_options(app_))
    if (option->nonpositional() && option->get_items_expected_max() == 1 && option->count() > 0 &&
        option->results().front().empty() && std::ranges::count(handled, option->get_name()) == 0)
      args_.warnings.push_back(option->get_name() + " is empty and has no effect");
  for (const auto* attributes : {&pub_attributes_, &node_attributes_, &set_attributes_}) {
    std::set<std::string> names;
    for (const std::string& text : *attributes)
      if (const auto [name, added] = names.insert(text.substr(0, text.find_first_of(":="))); !added)
        args_.warnings.push_back("attribute " + printable(*name) + " is given again: the last value counts");
  }
  if (args_.pub.ttl == Duration{0})
    args_.warnings.emplace_back("--ttl 0 means that the event does not expire");
}

Result<void> ArgumentParser::finish_pub() {
  for (const auto& [option, text] : {std::pair{"--to", &args_.pub.to}, std::pair{"--any", &args_.pub.any},
                                     std::pair{"--where-members", &args_.pub.members}}) {
    if (given_empty(option, *text))
      return Error{Errc::bad_config,
                   std::string{option} + " is empty: omit it to publish to all subscribers"};
  }
  auto attributes = attributes_from(pub_attributes_);
  if (!attributes) return attributes.error();
  args_.pub.attributes = *attributes;
  for (const std::string& text : pub_attributes_) {
    const std::size_t equals = text.find('=');
    const std::string name = text.substr(0, equals), value = text.substr(equals + 1);
    if (name.find(':') != std::string::npos || !parse_number(value)) continue;
    args_.warnings.push_back("attribute " + name +
                             " is a string, which no comparison with a number matches: -a " + name +
                             (parse_integer(value) ? ":i64=" : ":f64=") + value + " makes it a number, and " +
                             name + ":str= a string");
  }
  if (args_.pub.wait_for_slow && within_.empty()) args_.pub.within = std::chrono::hours{24};
  if (!ttl_.empty()) {
    args_.pub.ttl = parse_duration(ttl_);
    if (!args_.pub.ttl) return Error{Errc::bad_config, "--ttl needs a duration with a unit, such as 10m"};
  }
  if (!within_.empty()) {
    const auto within = parse_duration(within_);
    if (!within) return Error{Errc::bad_config, "-W needs a duration with a unit, such as 10s"};
    args_.pub.within = bounded(*within);
  }
  const std::string& any = args_.pub.any;
  if (!any.empty() && any != "random" && any != "nearest" && any != "least-loaded")
    return Error{Errc::bad_config,
                 "--any must be random, nearest or least-loaded, not '" + printable(any) + "'"};
  if (!args_.pub.to.empty() && (!any.empty() || !args_.pub.members.empty()))
    return Error{Errc::bad_config, "--to cannot be combined with --any or --where-members"};
  const std::string& level = args_.pub.receipt;
  if (!level.empty() && level != "accepted" && level != "stored" && level != "ordered" && level != "all") {
    return Error{Errc::bad_config,
                 "--receipt must be accepted, stored, ordered or all, not '" + printable(level) + "'"};
  }
  if (given_empty("--producer", args_.pub.producer) ||
      (!args_.pub.producer.empty() && args_.pub.sequence == 0))
    return Error{Errc::bad_config, "--producer needs a name, and a --sequence of 1 or more"};
  if (args_.pub.expect && args_.pub.lines)
    return Error{Errc::bad_config, "--expect applies to one event and cannot be combined with --lines"};
  args_.pub.rate = rate_.empty() ? 0 : parse_number(rate_).value_or(-1);
  if (args_.pub.rate != 0 && args_.pub.rate < 1e-6)
    return Error{Errc::bad_config,
                 "--rate must be a number of events per second: 0 for no limit, or at least 0.000001"};
  if (args_.pub.lines && args_.pub.data_given && args_.pub.data != "-") {
    return Error{Errc::bad_config, "--lines reads stdin and cannot be combined with DATA"};
  }
  return {};
}

Result<void> ArgumentParser::finish_set() {
  auto attributes = attributes_from(set_attributes_);
  if (!attributes) return attributes.error();
  args_.set.attributes = *attributes;
  return {};
}

Result<void> ArgumentParser::finish_sub() {
  if (given_empty("--where", args_.sub.where))
    return Error{Errc::bad_predicate, "-w is empty: omit it to receive all events"};
  if (!sub_within_.empty()) {
    const auto within = parse_duration(sub_within_);
    if (!within) return Error{Errc::bad_config, "-W needs a duration with a unit, such as 10s"};
    args_.sub.within = bounded(*within);
  }
  if (given_empty("--durable", args_.sub.durable))
    return Error{Errc::bad_config, "--durable is empty: omit it for a subscription that does not resume"};
  const auto from = parse_start(args_.sub.from);
  if (!from) return Error{Errc::bad_config, "--from: " + from.error().detail};
  const bool past = from->kind() != Start::Kind::now || !args_.sub.durable.empty();
  if (given_empty("--group", args_.sub.group))
    return Error{Errc::bad_config, "--group is empty: omit it to receive every event"};
  if (!args_.sub.group.empty() && args_.sub.exit_at_end)
    return Error{Errc::bad_config,
                 "a consumer group has no end of its history: use -W or -C instead of --exit-at-end"};
  if (past && args_.sub.group.empty())
    for (const std::string& pattern : args_.sub.patterns)
      if (pattern.starts_with('+') || pattern.starts_with('#'))
        return Error{Errc::not_allowed,
                     "--from and --durable need exact topic names or patterns within a prefix topic, not " +
                         printable(pattern)};
  if (args_.sub.exit_at_end && !past)
    return Error{Errc::bad_config,
                 "--exit-at-end needs --from or --durable: without them no history is read"};
  if (args_.sub.show_filtered && args_.sub.where.empty())
    return Error{Errc::bad_config, "--show-filtered needs a predicate (-w)"};
  if (args_.sub.optimistic && app_.get_subcommand("sub")->get_option("--format")->count() == 0)
    args_.sub.format = "%n %p\\n";
  const std::string& order = args_.sub.order;
  constexpr std::array<std::string_view, 5> orders{"none", "fifo", "causal", "total", "total-causal"};
  if (!order.empty() && std::ranges::find(orders, order) == orders.end()) {
    return Error{Errc::bad_config,
                 "--order must be none, fifo, causal, total or total-causal, not '" + printable(order) + "'"};
  }
  return {};
}

Result<void> make_absolute(std::string& path) {
  if (path == "-") return {};
  std::error_code error;
  path = std::filesystem::absolute(path, error);
  if (error) return Error{Errc::bad_config, "the path is empty, or the working folder no longer exists"};
  if (!is_text(path)) return Error{Errc::bad_config, "the path '" + printable(path) + "' is not UTF-8"};
  return {};
}

Result<void> ArgumentParser::finish_topic() {
  if (!topic_within_.empty()) {
    const auto within = parse_duration(topic_within_);
    if (!within) return Error{Errc::bad_config, "-W needs a duration with a unit, such as 10m"};
    args_.topic.within = bounded(*within);
  }
  if (args_.topic.action == "export" || args_.topic.action == "import") {
    if (auto valid = make_absolute(args_.topic.file); !valid) return valid;
    args_.transfer = {{"do", "transfer"},
                      {"action", args_.topic.action},
                      {"topic", args_.topic.name},
                      {"file", args_.topic.file},
                      {"within_us", args_.topic.within.count()}};
    if (args_.topic.from_minority) args_.transfer["from_minority"] = true;
  }
  if (args_.topic.action == "forget" && args_.topic.cursor.empty())
    return Error{Errc::bad_config, "CURSOR is empty: give the name of a durable subscription"};
  if (args_.topic.action == "update" && replicas_.empty() && retain_.empty() && !place_)
    return Error{Errc::bad_config, "topic update needs --retain or --replicas, or --place"};
  if (args_.topic.action != "create" && args_.topic.action != "update") return {};
  Json& contract = args_.topic.contract;
  const std::array<std::pair<const char*, const std::string*>, 8> fields{{{"reliability", &reliability_},
                                                                          {"order", &order_},
                                                                          {"durability", &durability_},
                                                                          {"replicas", &replicas_},
                                                                          {"min_replicas", &min_replicas_},
                                                                          {"hold", &hold_},
                                                                          {"sequencer", &sequencer_},
                                                                          {"domain", &domain_}}};
  for (const auto& [field, text] : fields) {
    if (!text->empty()) contract[field] = *text;
  }
  if (place_ && !is_text(*place_)) return Error{Errc::bad_config, "--place is not UTF-8"};
  if (place_) contract["place"] = *place_;
  if (!note_.empty()) contract["note_b64"] = to_base64(note_);
  for (const std::string& limit : retain_) {
    const std::size_t fields_before = contract.size();
    if (parse_duration(limit)) {
      contract["retain_for"] = limit;
    } else if (parse_size(limit)) {
      contract["retain_bytes"] = limit;
    } else if (const auto count = parse_count(limit)) {
      contract["retain_count"] = *count;
    } else {
      return Error{Errc::bad_config,
                   "--retain needs a duration (10m), a size (64MiB) or a number of events (1000), not '" +
                       printable(limit) + "'"};
    }
    if (contract.size() == fields_before)
      args_.warnings.push_back("--retain " + limit + " replaces an earlier limit of its kind");
  }
  const auto checked = contract_from(contract);
  if (!checked) return checked.error();
  return {};
}

std::optional<Exit> ArgumentParser::finish() {
  for (const CLI::App* sub = &app_; !sub->get_subcommands().empty();) {
    sub = sub->get_subcommands().front();
    const std::string& name = sub->get_name();
    if (args_.command.empty()) {
      args_.command = name;
    } else {
      args_.topic.action = args_.access.action = args_.key.action = args_.filter.action =
          args_.config.action = args_.nodes.action = args_.devices.action = name;
    }
  }
  if (args_.command == "sub" && !args_.sub.where.empty()) {
    if (const auto predicate = Predicate::parse(args_.sub.where); !predicate)
      return refuse_predicate(predicate.error(), args_.sub.where, {"boato sub", args_.json, false, false});
  }
  if (args_.command == "pub" && !args_.pub.members.empty()) {
    if (const auto predicate = Predicate::parse(args_.pub.members); !predicate)
      return refuse_predicate(predicate.error(), args_.pub.members, {"boato pub", args_.json, false, false});
  }
  if (const auto texts = check_texts(); !texts)
    return refuse(Exit::usage, Errc::bad_config, texts.error().detail);
  for (const std::string* predicate : {&args_.sub.where, &args_.pub.members, &args_.filter.expression})
    if (std::string warning = quoted_name_warning(*predicate); !warning.empty())
      args_.warnings.push_back(std::move(warning));
  Result<void> checked = messaging_.finish(*app_.get_subcommands().front());
  if (args_.command == "set") checked = finish_set();
  if (args_.command == "queue") checked = queue_.finish();
  if (args_.command == "pub") checked = finish_pub();
  if (args_.command == "sub") checked = finish_sub();
  if (args_.command == "topic" || args_.command == "leave") checked = finish_topic();
  if (args_.command == "backup" || args_.command == "restore") {
    checked = make_absolute(args_.topic.file);
    args_.transfer = {{"do", "transfer"}, {"action", args_.command}, {"file", args_.topic.file}};
    if (!args_.backup.topics.empty()) args_.transfer["topics"] = args_.backup.topics;
    if (!args_.backup.queues.empty()) args_.transfer["queues"] = args_.backup.queues;
    if (args_.backup.place) args_.transfer["place"] = *args_.backup.place;
  }
  if (args_.command == "nodes" && !is_text(args_.nodes.name))
    checked = Error{Errc::bad_config, "NAME is not UTF-8"};
  if (args_.command == "trace" && !(is_text(args_.trace.event) && split_event_id(args_.trace.event)))
    checked = Error{Errc::bad_config, "'" + printable(args_.trace.event) +
                                          "' is not an event id: use PEER:INCARNATION:SEQ, as printed by "
                                          "'boato sub --format %i' and 'boato pub --json'"};
  if (args_.command == "topo") {
    const std::string& action = args_.topo.action;
    const bool has_since = app_.get_subcommand("topo")->count("--since") > 0;
    const std::size_t files = action == "diff" && !has_since ? 2 : action == "tree" ? 1 : 0;
    const bool of_tree = !args_.topo.publisher.empty() || !args_.topo.svg.empty();
    if (args_.topo.files.size() != files || (action == "tree" && args_.topo.files.front().empty())) {
      checked =
          Error{Errc::bad_config,
                action == "diff"
                    ? "topo diff needs two files written by 'boato topo json', or --since TIME without files"
                : action == "tree" ? "topo tree needs one topic, such as: boato topo tree hello/world"
                                   : "topo " + action + " takes no file"};
    } else if (of_tree && action != "tree") {
      checked = Error{Errc::bad_config, "--publisher and --svg apply only to topo tree"};
    } else if (!args_.topo.publisher.empty() && !is_node_name(args_.topo.publisher)) {
      checked = Error{Errc::bad_config,
                      "--publisher must be a node's name, a peer id or a prefix of one (a to z and 2 to 7), "
                      "as printed by 'boato peers'"};
    }
    if (has_since) {
      args_.topo.since = parse_duration(topo_since_);
      if (action != "diff") checked = Error{Errc::bad_config, "--since applies only to topo diff"};
      if (!args_.topo.since)
        checked = Error{Errc::bad_config, "--since needs a duration with a unit, such as 10m"};
      if (args_.topo.since) args_.topo.since = bounded(*args_.topo.since);
    }
    if (!topo_within_.empty()) {
      const auto within = parse_duration(topo_within_);
      if (!within) checked = Error{Errc::bad_config, "-W needs a duration with a unit, such as 2s"};
      if (within) args_.topo.within = bounded(*within);
    }
  }
  if (!checked) return refuse(exit_for(checked.error().code), checked.error().code, checked.error().detail);

  warn_of_ignored_values();

  auto& flags = args_.sources.flags;
  if (!name_.empty()) flags.push_back({"node.name", {{name_}, "--name"}});
  if (!listen_.empty()) flags.push_back({"network.listen", {listen_, "--listen"}});
  if (!join_.empty()) flags.push_back({"network.join", {join_, "--join"}});
  if (leaf_) flags.push_back({"node.leaf", {{"true"}, "--leaf"}});
  if (!data_dir_.empty()) flags.push_back({"node.data_dir", {{data_dir_}, "--data-dir"}});
  if (!node_attributes_.empty()) flags.push_back({"node.attributes", {node_attributes_, "--attr"}});
  if (!http_.empty()) flags.push_back({"http.listen", {{http_}, "--http"}});
  if (!mqtt_topics_.empty()) flags.push_back({"mqtt.topics", {mqtt_topics_, "--mqtt-topics"}});
  for (const auto& [protocol, address] : gateways_)
    if (!address.empty()) flags.push_back({protocol + ".listen", {{address}, "--" + protocol}});
  args_.join_given = !join_.empty();
  args_.within = given_timeout(app_);
  return std::nullopt;
}

}  // namespace boato
