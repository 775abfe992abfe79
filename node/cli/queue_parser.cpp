// SPDX-License-Identifier: Apache-2.0
#include "node/cli/queue_parser.hpp"

#include "node/format/item_json.hpp"
#include "node/format/queue_json.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

namespace boato {
namespace {

constexpr std::uint64_t watch_at_once = 16;

}  // namespace

CLI::App* QueueParser::action(const char* name, const char* what, bool has_timeout) {
  CLI::App* app = command_->add_subcommand(name, what);
  if (std::string_view{name} != "ls" && std::string_view{name} != "import")
    app->add_option("NAME", args_.queue.name, "the queue")->required();
  if (has_timeout) option(app, "-W,--within", "TIME", "timeout (default 10s)");
  add_common_(app);
  return app;
}

void QueueParser::option(CLI::App* app, const std::string& names, const char* type, const char* what) {
  app->add_option(names, texts_[names.substr(names.rfind(',') + 1)], what)->type_name(type);
}

void QueueParser::add_to(CLI::App& command, const std::function<void(CLI::App*)>& add_common) {
  command_ = &command;
  add_common_ = add_common;
  command.require_subcommand(1);
  add_create();
  add_put();
  add_taking();
  add_settling();
  add_transfers();
  action("poll", "print how many messages wait, without taking one");
  action("info", "show the options and figures of a queue");
  action("ls", "list all queues");
  action("rm", "remove a queue with its messages");
}

void QueueParser::add_create() {
  CLI::App* app = action("create", "create a queue, unless it exists with the same options");
  app->add_flag("--durable", durable_, "keep the messages on disk instead of in memory");
  option(app, "--replicas", "N", "number of peers that store the queue (default 3)");
  option(app, "--place", "PREDICATE", "store it only on the nodes whose attributes match");
  option(app, "--lease", "TIME", "how long a consumer may hold a message (default 30s)");
  option(app, "--tries", "N", "deliveries before a message is dead (default 5); 0 means no limit");
  option(app, "--dead-letter", "QUEUE", "the queue for dead messages (default NAME/dead)");
  app->add_flag("--discard", discard_, "discard the messages whose tries are used up");
  option(app, "--depth", "N", "refuse puts while so many messages are unsettled");
  option(app, "--bind", "PATTERN", "put every event of the matching topics into the queue");
  option(app, "-w,--where", "PREDICATE", "with --bind: only the events that match");
  option(app, "--from", "START", "with --bind: start position in disk topics, as for 'boato sub'");
  app->add_flag("--keyed", keyed_, "lease only one message of a key at a time, in order");
  option(app, "--priority", "ATTRIBUTE", "lease the messages with a higher value, from 0 to 255, first");
  app->add_flag("--single-consumer", single_consumer_,
                "serve one consumer; the next takes over when it ends");
  option(app, "--bytes", "SIZE", "refuse puts while the unsettled payloads have so many bytes");
  app->add_flag("--drop-oldest", drop_oldest_, "at a limit, the oldest waiting message dies instead");
}

void QueueParser::add_put() {
  CLI::App* app = action("put", "put a message into a queue");
  app->add_option("DATA", args_.pub.data, "the payload; if omitted or '-', it is read from stdin");
  app->add_flag("--lines", args_.pub.lines, "put each line of stdin as one message");
  option(app, "-k,--key", "KEY", "key of the message");
  app->add_option("-a,--attr", attributes_, "attribute of the message; types: str i64 f64 bool hex nil")
      ->type_name("name[:type]=value")
      ->allow_extra_args(false);
  option(app, "--type", "MIME", "content type");
  option(app, "--delay", "TIME", "deliver the message no earlier than this from now");
  option(app, "--ttl", "TIME", "the message is dead if it still waits after this time");
  app->add_option("--receipt", args_.pub.receipt,
                  "ordered (default), all, or accepted: in this node's outbox")
      ->type_name("LEVEL");
  option(app, "--once", "KEY", "for ten minutes, another put with this key adds no message");
  option(app, "--ack-lease", "LEASE", "also acknowledge this lease: both or neither");
  option(app, "--ack-queue", "QUEUE", "the queue of that lease");
}

void QueueParser::add_taking() {
  CLI::App* get = action("get", "wait for one message and print it", false);
  CLI::App* watch = action("watch", "print messages as they arrive", false);
  for (CLI::App* app : {get, watch}) {
    app->add_flag("--ack", args_.queue.ack, "acknowledge each message after printing it");
    option(app, "-C,--count", "COUNT",
           app == get ? "get so many messages (default 1)" : "exit after COUNT messages");
    option(app, "-W,--within", "TIME", "exit after this time; exit code 6 if the count was not reached");
    app->add_option("--format", args_.queue.format,
                    "as for 'boato sub', with %l for the lease and %r for the tries")
        ->type_name("FMT");
    app->add_flag("--ready", args_.queue.ready, "print a ready line on stderr once messages can arrive");
  }
  option(watch, "--at-once", "N", "most unsettled messages (default: 16 with --ack, else 1)");
}

void QueueParser::add_settling() {
  CLI::App* ack = action("ack", "acknowledge messages");
  CLI::App* nack = action("nack", "give messages back for another try");
  CLI::App* extend = action("extend", "keep messages for longer");
  for (CLI::App* app : {ack, nack, extend})
    app->add_option("LEASE", args_.queue.leases, "as printed by 'boato queue get --json'")->required();
  option(nack, "--delay", "TIME", "deliver them again no earlier than this from now");
  option(extend, "--by,--lease", "TIME",
         "the leases last at least this long from now (default: the queue's lease)");
}

void QueueParser::add_transfers() {
  CLI::App* peek = action("peek", "print the oldest messages, without taking one", false);
  option(peek, "-C,--count", "COUNT", "so many messages (default 100)");
  peek->add_option("--format", args_.queue.format, "as for 'boato sub'")->type_name("FMT");
  CLI::App* move =
      action("move", "move the waiting messages to another queue, such as dead ones back", false);
  move->add_option("TO", texts_["TO"], "the other queue")->required();
  option(move, "-C,--count", "COUNT", "at most so many messages");
  CLI::App* out = action("export", "write the options and the messages to a file, without taking one", false);
  CLI::App* in = action("import", "put the messages of an exported file into a queue", false);
  for (CLI::App* app : {out, in}) app->add_option("FILE", texts_["FILE"], "the file")->required();
  in->add_option("NAME", args_.queue.name, "the queue (default: the exported queue's name)");
}

Result<void> QueueParser::finish_transfer() {
  Json& request = args_.transfer;
  request = {{"do", "transfer"}, {"action", args_.queue.action}, {"queue", args_.queue.name}};
  if (auto valid = read("--count", args_.queue.count); !valid) return valid;
  if (given("--count")) request["count"] = args_.queue.count;
  if (given("TO")) request["to"] = texts_.at("TO");
  if (!given("FILE")) return {};
  if (auto valid = make_absolute(texts_.at("FILE")); !valid) return valid;
  request["file"] = texts_.at("FILE");
  return {};
}

bool QueueParser::given(const std::string& name) const {
  const CLI::Option* found = command_->get_subcommands().front()->get_option_no_throw(name);
  return found && found->count() > 0;
}

Result<void> QueueParser::read(const std::string& name, Duration& into) const {
  if (!given(name)) return {};
  const auto duration = parse_duration(texts_.at(name));
  if (!duration) return Error{Errc::bad_config, name + " needs a duration with a unit, such as 10s"};
  into = bounded(*duration);
  return {};
}

Result<void> QueueParser::read(const std::string& name, std::uint64_t& into) const {
  if (!given(name)) return {};
  const auto count = parse_count(texts_.at(name));
  if (!count)
    return Error{Errc::bad_config,
                 name + " needs a non-negative integer, not '" + printable(texts_.at(name)) + "'"};
  into = *count;
  return {};
}

Result<void> QueueParser::finish_create() {
  Json& options = args_.queue.options;
  if (durable_) options["durability"] = "disk";
  if (discard_) options["discard"] = true;
  if (keyed_) options["keyed"] = true;
  if (single_consumer_) options["single_consumer"] = true;
  if (drop_oldest_) options["drop_oldest"] = true;
  for (const std::string key : {"replicas", "tries", "depth"}) {
    std::uint64_t number = 0;
    if (auto valid = read("--" + key, number); !valid) return valid;
    if (given("--" + key)) options[key] = number;
  }
  if (given("--bytes")) options["bytes"] = texts_.at("--bytes");
  for (const std::string key : {"lease", "bind", "where", "from", "place", "priority"})
    if (given("--" + key)) options[key] = texts_.at("--" + key);
  if (given("--dead-letter")) options["dead_letter"] = texts_.at("--dead-letter");
  const auto checked = queue_options_from(options);
  if (checked && given("--bytes")) options["bytes"] = checked->bytes_max;  // an older node takes no unit
  return checked ? Result<void>{} : checked.error();
}

Result<void> QueueParser::finish_put() {
  PubArguments& pub = args_.pub;
  pub.topic = args_.queue.name;
  pub.data_given = given("DATA");
  pub.key = texts_.at("--key");
  pub.type = texts_.at("--type");
  pub.within = args_.queue.within.value_or(pub.within);
  auto attributes = attributes_from(attributes_);
  if (!attributes) return attributes.error();
  pub.attributes = std::move(*attributes);
  Duration ttl{};
  if (auto valid = read("--ttl", ttl); !valid) return valid;
  if (ttl > Duration{0}) pub.ttl = ttl;
  pub.queue = Json{{"queue", args_.queue.name}};
  if (given("--delay")) pub.queue["delay_us"] = args_.queue.duration.count();
  if (given("--once")) pub.queue["once"] = texts_.at("--once");
  if (given("--ack-lease") != given("--ack-queue"))
    return Error{Errc::bad_config, "--ack-lease and --ack-queue need each other"};
  if (given("--ack-lease")) {
    pub.queue["ack"] = texts_.at("--ack-lease");
    pub.queue["ack_queue"] = texts_.at("--ack-queue");
  }
  if (pub.lines && (given("--once") || given("--ack-lease")))
    return Error{Errc::bad_config,
                 "--once and --ack-lease apply to one message and cannot be combined with --lines"};
  if (pub.lines && pub.data_given && pub.data != "-")
    return Error{Errc::bad_config, "--lines reads stdin and cannot be combined with DATA"};
  return {};
}

Result<void> QueueParser::finish_taking() {
  QueueArguments& queue = args_.queue;
  const bool get = queue.action == "get";
  queue.count = get ? 1 : 0;
  queue.at_once = queue.ack ? watch_at_once : 1;
  if (auto valid = read("--count", queue.count); !valid) return valid;
  if (auto valid = read("--at-once", queue.at_once); !valid) return valid;
  if (queue.at_once == 0 || (get && queue.count == 0))
    return Error{Errc::bad_config, std::string{get ? "--count" : "--at-once"} + " must be at least 1"};
  return {};
}

Result<void> QueueParser::finish() {
  QueueArguments& queue = args_.queue;
  queue.action = command_->get_subcommands().front()->get_name();
  if (!is_text(queue.name))
    return Error{Errc::bad_config, "the queue '" + printable(queue.name) + "' is not UTF-8"};
  for (const std::string& lease : queue.leases)
    if (!is_text(lease)) return Error{Errc::bad_config, "the lease '" + printable(lease) + "' is not UTF-8"};
  for (const auto& [name, text] : texts_) {
    if (!is_text(text)) return Error{Errc::bad_config, name + " '" + printable(text) + "' is not UTF-8"};
    // An unset variable of a shell must not quietly switch an option off.
    if (text.empty() && given(name) && name != "--key" && name != "--type")
      return Error{Errc::bad_config, name + " is empty: give a value, or omit the option"};
  }
  if (given("--within"))
    if (auto valid = read("--within", queue.within.emplace()); !valid) return valid;
  if (queue.action == "create") return finish_create();
  if (given("FILE") || queue.action == "peek" || queue.action == "move") return finish_transfer();
  if (queue.action == "get" || queue.action == "watch") return finish_taking();
  if (auto valid = read(queue.action == "extend" ? "--lease" : "--delay", queue.duration); !valid)
    return valid;
  return queue.action == "put" ? finish_put() : Result<void>{};
}

}  // namespace boato
