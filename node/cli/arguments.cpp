// SPDX-License-Identifier: Apache-2.0
#include "node/cli/arguments.hpp"

#include "node/cli/access_parser.hpp"
#include "node/cli/argument_parser.hpp"
#include "node/cli/backup_parser.hpp"
#include "node/cli/command_list.hpp"
#include "node/cli/completion.hpp"
#include "node/cli/key_value_options.hpp"
#include "node/cli/literal_words.hpp"
#include "node/format/item_json.hpp"
#include "node/format/predicate_report.hpp"
#include "node/format/report.hpp"
#include "node/util/nearest.hpp"
#include "node/util/start_text.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <CLI/CLI.hpp>

#include <unistd.h>

#include <array>
#include <functional>
#include <limits>

namespace boato {
namespace {

std::vector<std::string> option_names(const CLI::App* app) {
  std::vector<std::string> names;
  for (const CLI::Option* option : app->get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

CLI::IsMember one_of_words(std::span<const char* const> words) {
  return CLI::IsMember{std::vector<std::string>{words.begin(), words.end()}};
}

// CLI11 alone would read 010 as octal, and -1 as the largest number.
template <class Number, class Into>
CLI::Option* add_count(CLI::App* app, const std::string& names, Into& into, const std::string& what) {
  const auto read = [&into, names](const std::string& text) {
    constexpr auto highest = static_cast<std::uint64_t>(std::numeric_limits<Number>::max());
    const auto count = parse_count(text);
    if (!count) throw CLI::ValidationError{names, "needs a non-negative integer, not '" + text + "'"};
    if (*count > highest) throw CLI::ValidationError{names, "must be at most " + std::to_string(highest)};
    into = static_cast<Number>(*count);
  };
  return app->add_option_function<std::string>(names, read, what);
}

template <class Number>
CLI::Option* add_number(CLI::App* app, const std::string& names, Number& into, const std::string& what) {
  return add_count<Number>(app, names, into, what);
}

}  // namespace

CLI::App* ArgumentParser::command(std::string_view name) {
  const CommandText& text = command_text(name);
  CLI::App* sub = app_.add_subcommand(std::string{name}, std::string{text.what});
  if (!text.examples.empty()) sub->footer("Examples:\n" + std::string{text.examples});
  return sub;
}

void ArgumentParser::join_option(CLI::App* app) {
  app->add_option("--join", join_, "join through this peer as a guest, even if a local node is running")
      ->type_name("ADDR")
      ->allow_extra_args(false);
}

ArgumentParser::ArgumentParser() {
  app_.fallthrough();
  app_.require_subcommand(0, 1);  // a later word is never a second command
  app_.add_option("--config", args_.sources.file, "the configuration file")->type_name("FILE");
  app_.add_option("--set", args_.sources.set, "set a configuration key; overrides all other sources")
      ->type_name("key=value")
      ->allow_extra_args(false);
  app_.add_flag("--json", args_.json, "print one JSON object per line");
  app_.add_flag("-v,--verbose", args_.verbose, "print more details");
  app_.add_flag("-q,--quiet", args_.quiet, "print no messages except errors");
  add_node();
  add_pub();
  add_sub();
  add_topic();
  queue_.add_to(*command("queue"), [this](CLI::App* app) { join_option(app); });
  add_key_value_actions(*command("kv"), args_, [this](CLI::App* app) { join_option(app); });
  add_messaging();
  add_looking();
  add_nodes();
  add_devices();
  add_outbox();
  CLI::App* backup = command("backup");
  CLI::App* restore = command("restore");
  add_backup_options(*backup, *restore, args_);
  for (CLI::App* app : {backup, restore}) join_option(app);
  add_tools();
  // The commands have taken the default layout. The list of commands needs a narrower one to fit 80 columns.
  app_.formatter(std::make_shared<CLI::Formatter>());
  app_.get_formatter()->column_width(20);
  app_.footer("Run 'boato COMMAND --help' for its options and examples.");
}

void ArgumentParser::add_node() {
  CLI::App* app = command("node");
  app->add_option("--name", name_, "node name; also names the control socket")->type_name("N");
  app->add_option("--listen", listen_,
                  "address or ws(s):// URL to listen on (127.0.0.1:7470); port 0 picks a free port")
      ->type_name("ADDR")
      ->allow_extra_args(false);
  app->add_option("--join", join_, "address or ws(s):// URL of any peer in the overlay to join")
      ->type_name("ADDR")
      ->allow_extra_args(false);
  app->add_option("--data-dir", data_dir_,
                  "folder for the identity and the store; without it each start has a new identity")
      ->type_name("DIR");
  app->add_flag("--leaf", leaf_, "be a device that pays only for its own traffic");
  app->add_option("--attr", node_attributes_, "attribute of this peer")
      ->type_name("name[:type]=value")
      ->allow_extra_args(false);
  app->add_option("--http", http_, "serve the console, /metrics, /healthz and /readyz on this address")
      ->type_name("ADDR");
  app->add_option("--kafka", gateways_["kafka"], "serve Kafka clients on this address")->type_name("ADDR");
  app->add_option("--amqp", gateways_["amqp"], "serve AMQP 0-9-1 and 1.0 clients on this address")
      ->type_name("ADDR");
  app->add_option("--mqtt", gateways_["mqtt"], "serve MQTT clients on this address")->type_name("ADDR");
  app->add_option("--mqtt-topics", mqtt_topics_, "MQTT names that are also boato topics, such as 'home/#'")
      ->type_name("PATTERN")
      ->allow_extra_args(false);
  add_number(app, "--ready-fd", args_.node.ready_fd,
             "also write the ready line to this file descriptor, then close it")
      ->type_name("N");
}

void ArgumentParser::add_pub() {
  CLI::App* app = command("pub");
  app->add_option("TOPIC", args_.pub.topic, "the topic")->required();
  app->add_option("DATA", args_.pub.data, "the payload; if omitted or '-', it is read from stdin");
  app->add_flag("--lines", args_.pub.lines, "publish each line of stdin as one event");
  app->add_option("-k,--key", args_.pub.key, "key of the event")->type_name("KEY");
  app->add_option("-a,--attr", pub_attributes_, "attribute of the event; types: str i64 f64 bool hex nil")
      ->type_name("name[:type]=value")
      ->allow_extra_args(false);
  app->add_option("--to", args_.pub.to,
                  "send only to this subscriber: its name, its peer id or a prefix of that")
      ->type_name("PEER");
  app->add_option("--any", args_.pub.any, "send to one subscriber: random, nearest or least-loaded")
      ->type_name("WHICH");
  app->add_option("--where-members", args_.pub.members,
                  "send only to subscribers whose attributes match; with --any, to one of them")
      ->type_name("PREDICATE");
  app->add_flag("--wait-for-slow", args_.pub.wait_for_slow,
                "publish no faster than the slowest subscriber reads; -W then defaults to 1d");
  app->add_option("--ttl", ttl_, "time to live of the event")->type_name("TIME");
  app->add_option("--type", args_.pub.type, "content type")->type_name("MIME");
  app->add_option(
         "--receipt", args_.pub.receipt,
         "receipt to wait for: accepted, stored, ordered or all; the default depends on the topic's contract")
      ->type_name("LEVEL");
  add_number(app, "--copies", args_.pub.copies,
             "number of other peers that must hold the event for a 'stored' receipt")
      ->type_name("K");
  add_number(app, "--wait-subs", args_.pub.wait_subs, "wait for K subscribers before publishing")
      ->type_name("K");
  app->add_option("-W,--within", within_, "timeout for subscribers and receipts (default 10s)")
      ->type_name("TIME");
  app->add_option("--rate", rate_, "maximum number of events per second")->type_name("R");
  join_option(app);
  add_count<std::uint64_t>(app, "--expect", args_.pub.expect,
                           "publish only if the topic's last sequence number is N; needs total order")
      ->type_name("N");
  add_number(app, "--keep-from", args_.pub.keep_from,
             "delete the events below sequence number N; needs hold checkpoint")
      ->type_name("N");
  CLI::Option* producer =
      app->add_option("--producer", args_.pub.producer,
                      "drop the events whose --sequence this name has reached before; needs total order")
          ->type_name("NAME");
  CLI::Option* sequence =
      add_count<std::int64_t>(app, "--sequence", args_.pub.sequence,
                              "the producer's number of the first event, from 1; --lines counts on")
          ->type_name("N");
  producer->needs(sequence);
  sequence->needs(producer);
}

void ArgumentParser::add_sub() {
  CLI::App* app = command("sub");
  app->add_option("PATTERN", args_.sub.patterns,
                  "topic names or patterns; + matches one level, # all remaining levels")
      ->required();
  app->add_option("-w,--where", args_.sub.where,
                  "print only events that match this predicate on attributes and JSON payloads")
      ->type_name("PREDICATE");
  app->add_flag("--show-filtered", args_.sub.show_filtered,
                "report events that do not match the predicate as gaps");
  add_number(app, "-C,--count", args_.sub.count, "exit after COUNT events; 0 means no limit")
      ->type_name("COUNT");
  app->add_option("-W,--within", sub_within_,
                  "exit after this time; exit code 6 if the count was not reached")
      ->type_name("TIME");
  app->add_option("--order", args_.sub.order, "deliver in a weaker order than the topic's, such as none")
      ->type_name("O");
  app->add_flag("--optimistic", args_.sub.optimistic,
                "total order only: print events before they are ordered (%n is 0), and report rollbacks");
  app->add_option("--format", args_.sub.format, "output format of an event (see below)")->type_name("FMT");
  app->add_flag("--ready", args_.sub.ready, "print a ready line on stderr once the subscription is active");
  add_number(app, "--ready-fd", args_.sub.ready_fd,
             "write the ready line to this file descriptor, then close it")
      ->type_name("N");
  join_option(app);
  app->add_option("--from", args_.sub.from,
                  "start position in a disk topic: now (default), beginning, last (per key), last:N, N, "
                  "5m-ago or a UTC time")
      ->type_name("START");
  app->add_flag("--exit-at-end", args_.sub.exit_at_end, "exit after the history is printed");
  app->add_option("--durable", args_.sub.durable,
                  "resume the durable subscription NAME, from any host; --from applies only to its first use")
      ->type_name("NAME");
  app->add_option("--group", args_.sub.group,
                  "share the events with the other members of the consumer group NAME, in order per key")
      ->type_name("NAME");
}

void ArgumentParser::add_topic() {
  CLI::App* app = command("topic");
  app->require_subcommand(1);
  const auto add = [&](const char* action, const char* what) {
    CLI::App* sub = app->add_subcommand(action, what);
    join_option(sub);
    return sub;
  };
  add("ls", "list all topics known to this peer");
  add("info", "show the contract and state of a topic")
      ->add_option("NAME", args_.topic.name, "the topic")
      ->required();
  add("rm", "remove a topic from all peers")->add_option("NAME", args_.topic.name, "the topic")->required();
  CLI::App* out = add("export", "write a topic's stored events and their signatures to a file");
  out->add_option("NAME", args_.topic.name, "the topic; its durability must be disk")->required();
  out->add_option("FILE", args_.topic.file, "the file; '-' is stdout")->required();
  out->add_flag("--from-minority", args_.topic.from_minority,
                "export without a quorum; acknowledged events may be missing");
  CLI::App* in = add("import", "verify an exported file and publish its events, in this or another overlay");
  in->add_option("FILE", args_.topic.file, "the file; '-' is stdin")->required();
  in->add_option("NAME", args_.topic.name, "the target topic (default: the exported topic's name)");
  for (CLI::App* transfer : {out, in})
    transfer->add_option("-W,--within", topic_within_, "timeout (default 1h)")->type_name("TIME");
  CLI::App* forget = add("forget", "delete a durable subscription (sub --durable)");
  forget->add_option("NAME", args_.topic.name, "the topic")->required();
  forget->add_option("CURSOR", args_.topic.cursor, "the name of the subscription")->required();
  CLI::App* recover = add("recover", "continue a topic that has lost a majority of its replicas for good");
  recover->add_option("NAME", args_.topic.name, "the topic")->required();
  recover
      ->add_option("--from", args_.topic.survivor,
                   "the replica to continue with (default: the one with the most events)")
      ->type_name("ID");
  recover->add_flag("--force", args_.topic.force,
                    "recover the topic; without it, only show what may be lost");
  CLI::App* update =
      add("update", "change the retention, the number of replicas or the placement of a topic");
  update->add_option("NAME", args_.topic.name, "the topic")->required();
  update->add_option("--replicas", replicas_, "number of peers that store the topic")->type_name("N");
  update
      ->add_option("--retain", retain_,
                   "retention limit: 10m, 64MiB, 1000; repeatable; replaces all present limits")
      ->type_name("LIMIT")
      ->allow_extra_args(false);
  CLI::App* create = add("create", "create a topic with a contract");
  create->add_option("NAME", args_.topic.name, "the topic")->required();
  create
      ->add_option("--reliability", reliability_,
                   "unreliable, reliable (default) or uniform (delivered only after a quorum of replicas has "
                   "the event)")
      ->type_name("R");
  create->add_option("--order", order_, "none, fifo (default), causal, total or total-causal")
      ->type_name("O");
  create->add_option("--durability", durability_, "memory (default) or disk")->type_name("D");
  create->add_option("--replicas", replicas_, "number of peers that store the topic (default 3)")
      ->type_name("N");
  create
      ->add_option("--min-replicas", min_replicas_,
                   "refuse events while the topic has fewer replicas (default: any number will do)")
      ->type_name("N");
  create
      ->add_option("--retain", retain_,
                   "retention limit by age, size or event count: 10m, 64MiB, 1000; repeatable (default: "
                   "10GiB on disk, 10m in memory)")
      ->type_name("LIMIT")
      ->allow_extra_args(false);
  create
      ->add_option("--hold", hold_,
                   "none (default); cursors: retain events that a durable subscription has not read; "
                   "checkpoint: retain events until a checkpoint releases them (needs a total order)")
      ->type_name("H");
  create->add_flag_callback(
      "--compact", [this] { args_.topic.contract["compact"] = true; },
      "retain only the newest event of each key; implies total order, and disk by default");
  create->add_flag_callback(
      "--unsigned", [this] { args_.topic.contract["signed"] = false; },
      "do not sign events: it is faster, but a member that forwards or stores them could forge events");
  add_count<std::uint32_t>(create, "--partitions", args_.topic.partitions,
                           "create NAME/0 to NAME/K-1; pub and sub then use NAME")
      ->type_name("K");
  create->add_option("--note", note_, "text for applications, at most 2 KiB; part of the contract")
      ->type_name("TEXT");
  for (CLI::App* placed : {create, update})
    placed
        ->add_option_function<std::string>(
            "--place", [this](const std::string& place) { place_ = place; },
            "store it only on the nodes whose attributes match, such as \"site = 'eu'\"; TRUE means any node")
        ->type_name("PREDICATE");
  create->add_option("--sequencer", sequencer_, "decentralised (default) or centralised")->type_name("S");
  create->add_option("--domain", domain_, "ordering domain; all topics in a domain share one order")
      ->type_name("D");
}

void ArgumentParser::add_messaging() {
  messaging_.add_group(command("group"), [this](CLI::App* app) { join_option(app); });
  CLI::App *req = command("req"), *reply = command("reply");
  messaging_.add_req(req);
  messaging_.add_reply(reply);
  for (CLI::App* app : {req, reply}) join_option(app);
}

void ArgumentParser::add_looking() {
  join_option(command("status"));
  CLI::App* health = command("health");
  health->require_subcommand(0, 1);
  health->add_flag("--critical", args_.health.critical_only, "exit with code 0 if there are only warnings");
  join_option(health);
  health->add_subcommand("resolve", "stop reporting a topic's fork or name conflict")
      ->add_option_function<std::string>(
          "TOPIC", [this](const std::string& topic) { args_.health.resolve = topic; }, "the topic")
      ->required();
  add_number(command("top"), "-C,--count", args_.top.count, "exit after this many screens")->type_name("N");
  command("leave")->add_option("-W,--within", topic_within_, "timeout (default 1h)")->type_name("TIME");
  command("set")
      ->add_option("ATTRIBUTE", set_attributes_,
                   "name=value or name:type=value; types: str i64 f64 bool hex nil")
      ->required();
  CLI::App* peers = command("peers");
  peers->add_option("--topic", args_.look.topic, "list the members of this topic")->type_name("NAME");
  join_option(peers);
  CLI::App* trace = command("trace");
  trace->add_option("TOPIC", args_.trace.topic, "the topic of the event")->required();
  trace->add_option("ID", args_.trace.event, "the event id, as printed by 'boato sub --format %i'")
      ->required();
  join_option(trace);
  CLI::App* topo = command("topo");
  topo->add_option("ACTION", args_.topo.action, "show, links, json, dot, svg, stats, diff, tree")
      ->required()
      ->check(one_of_words(topo_actions));
  topo->add_option("FILE|TOPIC", args_.topo.files,
                   "diff: two files written by 'topo json'; tree: the topic whose newest event is shown");
  topo->add_option("--publisher", args_.topo.publisher,
                   "tree: the publisher's name, its peer id or a prefix of that; optional if the topic has "
                   "one publisher")
      ->type_name("KEY");
  topo->add_option("--svg", args_.topo.svg, "tree: also draw the tree into this SVG file")->type_name("FILE");
  topo->add_option("--since", topo_since_,
                   "diff: list the changes of this period, such as 10m, without files")
      ->type_name("TIME");
  topo->add_option("-W,--within", topo_within_, "how long to wait for the peers' answers (default 2s)")
      ->type_name("TIME");
  join_option(topo);
}

void ArgumentParser::add_nodes() {
  CLI::App* app = command("nodes");
  app->require_subcommand(0, 1);
  join_option(app);
  for (const auto& [action, what] :
       {std::pair{"forget", "declare a node gone for good, so that its replicas are replaced now"},
        std::pair{"check",
                  "exit with code 0 only if every topic keeps its quorum without the node, and no node is "
                  "cut off"}}) {
    CLI::App* sub = app->add_subcommand(action, what);
    sub->add_option("NAME", args_.nodes.name, "the node's or device's name, its id or a prefix of that")
        ->required();
    join_option(sub);
  }
}

void ArgumentParser::add_devices() {
  constexpr std::array states{"connected", "offline", "invited", "expired", "denied"};
  DevicesArguments& devices = args_.devices;
  CLI::App* app = command("devices");
  app->require_subcommand(0, 1);
  const std::array filters{
      app->add_option("--name", devices.name, "only devices with this in a name, or whose id begins so")
          ->type_name("TEXT"),
      app->add_option("--parent", devices.parent, "only devices whose last parent has this name or id")
          ->type_name("PEER"),
      app->add_option("--state", devices.state, "only devices in this state")
          ->type_name("STATE")
          ->check(one_of_words(states)),
      app->add_flag("--old-key", devices.old_key, "only devices that need the current network key"),
      add_number(app, "--limit", devices.limit, "list at most so many devices")->type_name("N")};
  join_option(app);
  CLI::App* forget =
      app->add_subcommand("forget", "remove retired devices from the list; it does not deny them");
  forget->add_option("NAME", devices.names, "a device's name, its id or a prefix of that")->required();
  CLI::App* invited = app->add_subcommand("import", "add the devices that were invited where no node ran");
  add_authority_key(*invited, args_.access);
  for (CLI::App* action : {forget, invited}) {
    join_option(action);
    action->callback([filters] {
      for (const CLI::Option* filter : filters)
        if (filter->count() > 0) throw CLI::ValidationError{filter->get_name(), "applies only to the list"};
    });
  }
}

void ArgumentParser::add_outbox() {
  CLI::App* app = command("outbox");
  app->require_subcommand(1);
  app->add_subcommand("ls", "show the size and age of each topic's waiting events");
  for (const auto& [action, what] : {std::pair{"export", "print a topic's waiting events as JSON lines"},
                                     std::pair{"discard", "delete a topic's waiting events"}})
    app->add_subcommand(action, what)->add_option("NAME", args_.topic.name, "the topic")->required();
}

void ArgumentParser::add_tools() {
  CLI::App* key = command("key");
  key->require_subcommand(1);
  for (const auto& [action, what] :
       {std::pair{"new", "create a key; never overwrites a file"},
        std::pair{"show", "print the fingerprint of a network key, or the peer id of an identity"}}) {
    CLI::App* sub = key->add_subcommand(action, what);
    sub->add_option("FILE", args_.key.file, "the network key file; with --identity, the data folder")
        ->required();
    sub->add_flag("--identity", args_.key.identity, "use the identity in the data folder FILE");
  }
  key->add_subcommand("password", "read a password from stdin, and print its hash for gateway.users_file")
      ->add_flag("--scram", args_.key.scram, "also print the keys for Kafka's SCRAM-SHA-256 login");
  add_access_actions(*command("access"), args_.access, [this](CLI::App* app) { join_option(app); });
  CLI::App* init = command("init");
  CLI::App* invite = command("invite");
  add_setup_options(*init, *invite, *command("join"), args_);
  command("completion")
      ->add_option("SHELL", args_.completion.shell, "bash, zsh or fish")
      ->required()
      ->check(one_of_words(completion_shells));
  CLI::App* filter = command("filter");
  filter->require_subcommand(1);
  for (const auto& [action, what] :
       {std::pair{"check", "check a predicate's syntax, and whether events match it"},
        std::pair{"explain",
                  "show a predicate's canonical form, cost and index use, and why events match it"}}) {
    CLI::App* sub = filter->add_subcommand(action, what);
    sub->add_option("PREDICATE", args_.filter.expression, "the predicate")->required();
    sub->add_option(
           "--event", args_.filter.events,
           "test these events: JSON objects of attributes, or output of 'boato sub --json'; '-' is stdin")
        ->type_name("FILE");
  }
  CLI::App* doctor = command("doctor");
  doctor->add_option(
      "DATA_DIR", args_.doctor.folder,
      "the data folder of a peer (node.data_dir), or 'net' to check the running node's network");
  doctor->add_flag("--rescue", args_.doctor.rescue,
                   "copy the intact data of a damaged store into a new store; stop the node first");
  CLI::App* config = command("config");
  config->require_subcommand(1);
  config->add_subcommand("default",
                         "print every key with its default, its description and whether SIGHUP reloads it");
  config->add_subcommand("check", "validate the configuration; exit code 7 if it is invalid");
  config->add_subcommand("show", "print every key with its value and the source of that value");
  command("version");
  app_.add_flag("--version")->description("print the version and the commit");
  // Run before the parser, by run_program_beside; here for the list of commands.
  command("sim");
  command("bench");
  command("check-order");
}

Exit ArgumentParser::refuse(Exit exit, Errc errc, const std::string& sentence) {
  const std::string where = args_.command.empty() ? "boato" : "boato " + args_.command;
  return Report{where, args_.json, false, false}.error(exit, errc, sentence);
}

Exit ArgumentParser::wrong(const CLI::ParseError& error) {
  const CLI::App* at = &app_;
  while (!at->get_subcommands().empty()) at = at->get_subcommands().front();
  for (const CLI::App* up = at; up != &app_; up = up->get_parent()) {
    args_.command = args_.command.empty() ? up->get_name() : up->get_name() + ' ' + args_.command;
  }
  const std::string help = args_.command.empty() ? "boato --help" : "boato " + args_.command + " --help";
  std::vector<std::string> extras = app_.remaining(true);
  for (std::string& extra : extras) extra = unmarked(extra);
  if (at == &app_ && !extras.empty() && extras.front().substr(0, 1) != "-") {
    const std::string& word = extras.front();
    return refuse(Exit::usage, Errc::bad_config,
                  "there is no command " + printable(word) + did_you_mean(word, command_names()) +
                      " ('boato --help' lists them)");
  }
  for (const std::string& extra : extras) {
    if (extra.size() < 2 || extra[0] != '-') continue;
    std::vector<std::string> names = option_names(at);
    for (const CLI::App* up = at; up != nullptr; up = up->get_parent()) {
      for (std::string& name : option_names(up)) names.push_back(std::move(name));
    }
    const std::string option = extra.substr(0, extra.find('='));
    return refuse(Exit::usage, Errc::bad_config,
                  "there is no option " + printable(option) + did_you_mean(option, names) + " ('" + help +
                      "' lists them)");
  }
  if (!extras.empty()) {
    std::vector<std::string> actions;
    for (const CLI::App* action : at->get_subcommands([](const CLI::App*) { return true; })) {
      if (!action->get_group().empty()) actions.push_back(action->get_name());
    }
    const std::string word = printable(extras.front());
    const std::string what =
        actions.empty() ? "'" + word + "' is one argument too many"
                        : "there is no '" + args_.command + ' ' + word + "'" + did_you_mean(word, actions);
    return refuse(Exit::usage, Errc::bad_config, what + " ('" + help + "')");
  }
  return refuse(Exit::usage, Errc::bad_config, printable(error.what()) + " ('" + help + "')");
}

std::variant<Arguments, Exit> ArgumentParser::parse(int argc, char** argv) {
  if (argc <= 1) {
    write_all(STDERR_FILENO, command_list());
    return Exit::usage;
  }
  if (std::string_view{argv[1]} == "__complete")
    return complete_words(app_, std::span{argv, static_cast<std::size_t>(argc)}.subspan(2));
  try {
    parse_literally(app_, std::span{argv, static_cast<std::size_t>(argc)}.subspan(1));
  } catch (const CLI::CallForHelp&) {
    const CLI::App* at = &app_;
    std::string before;
    while (!at->get_subcommands().empty()) {
      before += (before.empty() ? "" : " ") + at->get_name();
      at = at->get_subcommands().front();
    }
    Report report{"boato", args_.json, false, false};
    report.out.write(at->help(before));
    return report.end(Exit::done);
  } catch (const CLI::ParseError& error) {
    return wrong(error);
  }
  args_.pub.data_given = app_.get_subcommand("pub")->get_option("DATA")->count() > 0;
  if (app_.count("--version") > 0) {
    args_.command = "version";
    return args_;
  }
  if (app_.get_subcommands().empty()) {
    return refuse(Exit::usage, Errc::bad_config, "no command given; 'boato --help' lists the commands");
  }
  if (const auto exit = finish()) return *exit;
  return args_;
}

std::variant<Arguments, Exit> parse_arguments(int argc, char** argv) {
  return ArgumentParser{}.parse(argc, argv);
}

}  // namespace boato
