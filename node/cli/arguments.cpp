// SPDX-License-Identifier: Apache-2.0
#include "node/cli/arguments.hpp"

#include "node/cli/argument_parser.hpp"
#include "node/cli/command_list.hpp"
#include "node/format/item_json.hpp"
#include "node/format/predicate_report.hpp"
#include "node/format/report.hpp"
#include "node/format/start_text.hpp"
#include "node/util/nearest.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <CLI/CLI.hpp>

#include <unistd.h>

#include <array>
#include <functional>

namespace boato {
namespace {

constexpr std::string_view later_word = ": this version does not offer it";

std::vector<std::string> option_names(const CLI::App* app) {
  std::vector<std::string> names;
  for (const CLI::Option* option : app->get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

// All numbers from 0 up are read here: CLI11 alone takes -1 for the largest there is.
template <class Number>
CLI::Option* add_number(CLI::App* app, const std::string& names, Number& into, const std::string& what) {
  const std::function<std::string(const std::string&)> check = [](const std::string& text) {
    return parse_count(text) ? std::string{} : "needs a number from 0 up, not '" + text + "'";
  };
  return app->add_option(names, into, what)->check(check);
}

}  // namespace

CLI::App* ArgumentParser::command(std::string_view name) {
  const CommandText& text = command_text(name);
  CLI::App* sub = app_.add_subcommand(std::string{name}, std::string{text.what});
  if (!text.examples.empty()) sub->footer("Examples:\n" + std::string{text.examples});
  return sub;
}

void ArgumentParser::join_option(CLI::App* app) {
  app->add_option("--join", join_, "join through these peers as a guest, even if a local node answers")
      ->type_name("ADDR")
      ->allow_extra_args(false);
}

void ArgumentParser::later_option(CLI::App* app, const std::string& names, const std::string& sentence) {
  later_.push_back({app->add_option(names, sinks_)->allow_extra_args(false)->group(""), sentence});
}

ArgumentParser::ArgumentParser() {
  app_.fallthrough();
  app_.add_option("--config", args_.sources.file, "the configuration file")->type_name("FILE");
  app_.add_option("--set", args_.sources.set, "any key of the configuration; stronger than all else")
      ->type_name("key=value")
      ->allow_extra_args(false);
  app_.add_flag("--json", args_.json, "one JSON object per line");
  app_.add_flag("-v,--verbose", args_.verbose, "say more on stderr");
  app_.add_flag("-q,--quiet", args_.quiet, "say only errors");
  app_.footer("\n" + command_list());
  add_node();
  add_pub();
  add_sub();
  add_topic();
  add_looking();
  add_tools();
}

void ArgumentParser::add_node() {
  CLI::App* app = command("node");
  app->add_option("--name", name_, "for people, and for the control socket")->type_name("N");
  app->add_option("--listen", listen_, "address to listen on (127.0.0.1:7470); port 0: any free one")
      ->type_name("ADDR")
      ->allow_extra_args(false);
  app->add_option("--join", join_, "address of any peer of the overlay")
      ->type_name("ADDR")
      ->allow_extra_args(false);
  app->add_option("--data-dir", data_dir_, "where the identity is kept; without it each start has a new one")
      ->type_name("DIR");
  app->add_option("--attr", node_attributes_, "attribute of this peer")
      ->type_name("name[:type]=value")
      ->allow_extra_args(false);
  app->add_option("--http", http_, "serve metrics, healthz and readyz here")->type_name("ADDR");
  add_number(app, "--ready-fd", args_.node.ready_fd,
             "write the ready line to this descriptor too, and close it")
      ->type_name("N");
}

void ArgumentParser::add_pub() {
  CLI::App* app = command("pub");
  app->add_option("TOPIC", args_.pub.topic, "the topic")->required();
  app->add_option("DATA", args_.pub.data, "the payload; absent or '-': stdin");
  app->add_flag("--lines", args_.pub.lines, "each line of stdin is an event");
  app->add_option("-k,--key", args_.pub.key, "key of the event")->type_name("KEY");
  app->add_option("-a,--attr", pub_attributes_, "attribute; types: str i64 f64 bool hex nil")
      ->type_name("name[:type]=value")
      ->allow_extra_args(false);
  app->add_option("--to", args_.pub.to, "for this subscriber alone: its id, or how that begins")
      ->type_name("PEER");
  app->add_option("--any", args_.pub.any, "for one subscriber: random, nearest or least-loaded")
      ->type_name("WHICH");
  app->add_option("--where-members", args_.pub.members,
                  "for subscribers on whose attributes this is true; with --any: for one of them")
      ->type_name("PREDICATE");
  app->add_option("--ttl", ttl_, "how long the event is worth keeping")->type_name("TIME");
  app->add_option("--type", args_.pub.type, "content type")->type_name("MIME");
  app->add_option("--receipt", args_.pub.receipt,
                  "what to wait for: accepted, stored, ordered or all; default: as the contract says")
      ->type_name("LEVEL");
  add_number(app, "--copies", args_.pub.copies, "stored: held by so many other peers")->type_name("K");
  add_number(app, "--wait-subs", args_.pub.wait_subs, "first wait until so many subscribe")->type_name("K");
  app->add_option("-W,--within", within_, "give up after this time without a subscriber or a receipt (10s)")
      ->type_name("TIME");
  app->add_option("--rate", args_.pub.rate, "events per second")->type_name("R");
  join_option(app);
  add_number(app, "--expect", args_.pub.expect,
             "only if the topic, of order total, is at this number: its own is the next one then")
      ->type_name("N");
}

void ArgumentParser::add_sub() {
  CLI::App* app = command("sub");
  app->add_option("PATTERN", args_.sub.patterns, "topics; + is one level, # the rest")->required();
  app->add_option("-w,--where", args_.sub.where,
                  "only events that this predicate on attributes and JSON takes")
      ->type_name("PREDICATE");
  app->add_flag("--show-filtered", args_.sub.show_filtered, "tell which events the predicate does not take");
  add_number(app, "-C,--count", args_.sub.count, "end after so many events")->type_name("COUNT");
  app->add_option("-W,--within", sub_within_, "end after this time; exit 6 if the count was not reached")
      ->type_name("TIME");
  app->add_option("--order", args_.sub.order, "a weaker order than the contract's, such as none")
      ->type_name("O");
  app->add_flag(
      "--optimistic", args_.sub.optimistic,
      "of order total: print events as they come, before their numbers (%n is 0), and say what to undo");
  app->add_option("--format", args_.sub.format, "how an event is printed")->type_name("FMT");
  app->add_flag("--ready", args_.sub.ready, "say on stderr when nothing published after it is missed");
  add_number(app, "--ready-fd", args_.sub.ready_fd, "write the ready line to this descriptor, and close it")
      ->type_name("N");
  join_option(app);
  app->add_option("--from", args_.sub.from,
                  "where to begin in a topic on disk: beginning, last (of each key), last:N, N, 5m-ago, or a "
                  "time in UTC (now)")
      ->type_name("START");
  app->add_flag("--exit-at-end", args_.sub.exit_at_end, "end when all that was there is printed");
  app->add_option("--durable", args_.sub.durable,
                  "go on where the last 'sub' with this name was, on whatever host; --from counts the first "
                  "time")
      ->type_name("NAME");
  later_option(app, "--group", "--group: sharing events in a group is not offered by this version");
}

void ArgumentParser::add_topic() {
  CLI::App* app = command("topic");
  app->require_subcommand(1);
  const auto add = [&](const char* action, const char* what) {
    CLI::App* sub = app->add_subcommand(action, what);
    join_option(sub);
    return sub;
  };
  add("ls", "every topic this peer has heard of");
  add("info", "contract and state of one topic")
      ->add_option("NAME", args_.topic.name, "the topic")
      ->required();
  add("rm", "remove a topic everywhere")->add_option("NAME", args_.topic.name, "the topic")->required();
  CLI::App* out = add("export", "write all that the replicas keep of a topic into a file, as it was signed");
  out->add_option("NAME", args_.topic.name, "the topic, of durability disk")->required();
  out->add_option("FILE", args_.topic.file, "the file")->required();
  CLI::App* in = add("import", "check such a file, and publish its events, here or in another overlay");
  in->add_option("FILE", args_.topic.file, "the file")->required();
  in->add_option("NAME", args_.topic.name, "the topic; default: as it was called");
  for (CLI::App* transfer : {out, in})
    transfer->add_option("-W,--within", topic_within_, "give up after this time (1h)")->type_name("TIME");
  CLI::App* forget = add("forget", "have the replicas forget a durable subscription (sub --durable)");
  forget->add_option("NAME", args_.topic.name, "the topic")->required();
  forget->add_option("CURSOR", args_.topic.cursor, "the name of the subscription")->required();
  CLI::App* recover = add("recover", "");
  recover->group("");
  recover->add_option("NAME", args_.topic.name)->required();
  later_option(
      recover, "--from",
      "this version does not offer topic recover; lost replicas are replaced while a majority is there");
  CLI::App* create = add("create", "declare a topic with its contract");
  create->add_option("NAME", args_.topic.name, "the topic")->required();
  create
      ->add_option("--reliability", reliability_,
                   "unreliable, reliable (default) or uniform: delivered once most replicas have it")
      ->type_name("R");
  create->add_option("--order", order_, "none, fifo (default), causal, total or total-causal")
      ->type_name("O");
  create->add_option("--durability", durability_, "memory (default) or disk")->type_name("D");
  create->add_option("--replicas", replicas_, "how many peers keep the topic (3)")->type_name("N");
  create->add_option("--retain", retain_, "how long, how many bytes, how many events: 10m, 64MiB, 1000")
      ->type_name("LIMIT")
      ->allow_extra_args(false);
  create->add_option("--hold", hold_, "cursors: keep what a durable cursor has not passed")->type_name("H");
  create->add_option("--sequencer", sequencer_, "decentralised (default) or centralised")->type_name("S");
  create->add_option("--domain", domain_, "topics of one domain share one order")->type_name("D");
}

void ArgumentParser::add_looking() {
  join_option(command("status"));
  command("set")
      ->add_option("ATTRIBUTE", set_attributes_,
                   "name=value or name:type=value; types: str i64 f64 bool hex nil")
      ->required();
  CLI::App* peers = command("peers");
  peers->add_option("--topic", args_.look.topic, "the members of this topic")->type_name("NAME");
  join_option(peers);
  CLI::App* trace = command("trace");
  trace->add_option("TOPIC", args_.trace.topic, "the topic of the event")->required();
  trace->add_option("ID", args_.trace.event, "its id, as 'boato sub --format %i' prints it")->required();
  join_option(trace);
  CLI::App* topo = command("topo");
  topo->add_option("ACTION", args_.topo.action, "show, json, dot, svg, stats, diff, tree")
      ->required()
      ->check(CLI::IsMember({"show", "json", "dot", "svg", "stats", "diff", "tree"}));
  topo->add_option("FILE|TOPIC", args_.topo.files,
                   "diff: two files made by 'topo json'; tree: whose newest event is followed");
  topo->add_option("--publisher", args_.topo.publisher,
                   "tree: the key of its publisher, or how it begins (the topic's only one)")
      ->type_name("KEY");
  topo->add_option("--svg", args_.topo.svg, "tree: draw it into this file")->type_name("FILE");
  topo->add_option("-W,--within", topo_within_, "how long to ask peers for their view (2s)")
      ->type_name("TIME");
  join_option(topo);
}

void ArgumentParser::add_tools() {
  CLI::App* key = command("key");
  key->require_subcommand(1);
  for (const auto& [action, what] :
       {std::pair{"new", "make a key; never overwrites"}, std::pair{"show", "what may be shown of a key"}}) {
    CLI::App* sub = key->add_subcommand(action, what);
    sub->add_option("FILE", args_.key.file, "the network key, or with --identity the data folder")
        ->required();
    sub->add_flag("--identity", args_.key.identity, "the identity in the data folder FILE");
  }
  CLI::App* filter = command("filter");
  filter->require_subcommand(1);
  for (const auto& [action, what] :
       {std::pair{"check", "whether it is a predicate, and whether it takes events"},
        std::pair{"explain", "its canonical form, its cost, how it is indexed, and why it takes events"}}) {
    CLI::App* sub = filter->add_subcommand(action, what);
    sub->add_option("PREDICATE", args_.filter.expression, "the predicate")->required();
    sub->add_option("--event", args_.filter.events,
                    "try it on events: objects of attributes, or lines of 'boato sub --json'; '-': stdin")
        ->type_name("FILE");
  }
  CLI::App* doctor = command("doctor");
  doctor->add_option("DATA_DIR", args_.doctor.folder, "the data folder of a peer (node.data_dir)");
  doctor->add_flag("--rescue", args_.doctor.rescue,
                   "carry what checks of a store that is wrong into a new one; no node may run on it");
  CLI::App* config = command("config");
  config->require_subcommand(1);
  config->add_subcommand("default", "every key with its default, reason, and whether HUP changes it");
  config->add_subcommand("check", "reads the configuration and says what is wrong; exit 7 if something is");
  config->add_subcommand("show", "every key with its value and where that came from");
  command("version");
  app_.add_flag("--version")->description("as the command version");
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
  const std::vector<std::string> extras = app_.remaining(true);
  if (at == &app_ && !extras.empty() && extras.front().substr(0, 1) != "-") {
    const std::string& word = extras.front();
    if (is_later_command(word))
      return refuse(Exit::refused, Errc::not_allowed, printable(word) + std::string{later_word});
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
  try {
    app_.parse(argc, argv);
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
    return refuse(Exit::usage, Errc::bad_config, "which command? 'boato --help' lists them");
  }
  if (const auto exit = finish()) return *exit;
  return args_;
}

std::variant<Arguments, Exit> parse_arguments(int argc, char** argv) {
  return ArgumentParser{}.parse(argc, argv);
}

}  // namespace boato
