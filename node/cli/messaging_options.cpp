// SPDX-License-Identifier: Apache-2.0
#include "node/cli/messaging_options.hpp"

#include <boato/group.hpp>
#include <boato/request.hpp>

#include "node/cli/reconnect_option.hpp"
#include "node/format/item_json.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <fcntl.h>

#include <limits>

namespace boato {
namespace {

bool is_given(const CLI::App& command, const std::string& name) {
  const CLI::Option* option = command.get_option_no_throw(name);
  return option != nullptr && option->count() > 0;
}

// Leaves `into` as it is if the option is absent.
Result<void> read_count(const CLI::App& command, const std::string& name, const std::string& text,
                        std::uint64_t least, std::uint64_t most, std::uint64_t& into) {
  if (!is_given(command, name)) return {};
  const auto count = parse_count(text);
  if (!count || *count < least || *count > most)
    return Error{Errc::bad_config, name + " needs a whole number from " + std::to_string(least) + " to " +
                                       std::to_string(most) + (name == "--replies" ? ", or 'all'" : "") +
                                       ", not '" + printable(text) + "'"};
  into = *count;
  return {};
}

}  // namespace

void MessagingOptions::add_content(CLI::App* app) {
  app->add_option("DATA", args_.pub.data, "the payload; if omitted or '-', it is read from stdin");
  app->add_option("-k,--key", args_.pub.key, "key of the message")->type_name("KEY");
  app->add_option("-a,--attr", attributes_, "attribute of the message; types: str i64 f64 bool hex nil")
      ->type_name("name[:type]=value")
      ->allow_extra_args(false);
  app->add_option("--type", args_.pub.type, "content type")->type_name("MIME");
}

void MessagingOptions::add_count(CLI::App* app, const std::string& what) {
  app->add_option("-C,--count", count_, what + "; 0 means no limit")->type_name("COUNT");
  app->add_option("-W,--within", within_, "exit after this time; exit code 6 if the count was not reached")
      ->type_name("TIME");
}

void MessagingOptions::add_ready(CLI::App* app) {
  app->add_flag("--ready", args_.sub.ready,
                "print a ready line on stderr once other peers can reach this one");
  app->add_option("--ready-fd", ready_fd_, "write the ready line to this file descriptor, then close it")
      ->type_name("N");
}

void MessagingOptions::add_group(CLI::App* group, const AddJoin& add_join) {
  group->require_subcommand(1);
  const auto add = [&](const char* action, const char* what) {
    CLI::App* sub = group->add_subcommand(action, what);
    sub->add_option("NAME", args_.group.name, "the group")->required();
    add_join(sub);
    return sub;
  };
  CLI::App* create = add("create", "create a group");
  create->add_flag("--hidden,--hide-members", args_.group.hidden, "refuse to list the members");
  create->add_option("--reliability", reliability_, "unreliable, reliable (default) or uniform")
      ->type_name("R");
  create->add_option("--order", order_, "none, fifo (default), causal, total or total-causal")
      ->type_name("O");
  create->add_option("--durability", durability_, "memory (default) or disk")->type_name("D");
  add("destroy", "remove a group from all peers");
  CLI::App* join = add("join", "be a member and print the group's messages, until 'leave' or 'destroy'");
  add_count(join, "exit after COUNT messages");
  add_ready(join);
  add("leave", "end every 'group join' of this group at this node");
  CLI::App* send = add("send", "send a message to all members; the sender need not be one");
  add_content(send);
  send->add_flag("--lines", args_.pub.lines, "send each line of stdin as one message");
  send->add_option("-W,--within", within_, "timeout for receipts (default 10s)")->type_name("TIME");
  CLI::App* receive = add("receive", "take the next message at a node that has joined the group");
  add_count(receive, "take COUNT messages (default 1)");
  add("members", "print the peer id of each member");
  for (CLI::App* prints : {join, receive})
    prints->add_option("--format", args_.sub.format, "output format of a message, as for 'boato sub'")
        ->type_name("FMT");
}

void MessagingOptions::add_req(CLI::App* req) {
  req->add_option("TOPIC", args_.request.name, "the name of the request")->required();
  add_content(req);
  req->add_option("--replies", replies_, "the number of replies to wait for (default 1), or 'all'")
      ->type_name("N|all");
  req->add_option("-W,--within", within_, "timeout (default 2s)")->type_name("TIME");
}

void MessagingOptions::add_reply(CLI::App* reply) {
  reply->add_option("PATTERN", args_.request.name, "a name or pattern; its first level has no wildcard")
      ->required();
  reply->add_option("CMD", args_.request.command, "the program to run for each request, and its arguments")
      ->required();
  reply->add_option("--group", args_.request.group, "only one responder of this group gets each request")
      ->type_name("NAME");
  reply->add_option("--jobs", jobs_, "run at most N programs at once (default 64)")->type_name("N");
  add_count(reply, "exit after COUNT requests");
  add_ready(reply);
  add_reconnect_options(*reply->get_parent(), args_);  // the other long-running commands exist by now
}

Result<void> MessagingOptions::finish_numbers(const CLI::App& command) {
  constexpr std::uint64_t most = std::numeric_limits<std::int32_t>::max(), jobs_max = 1024;
  if (is_given(command, "--within")) {
    const auto within = parse_duration(within_);
    if (!within) return Error{Errc::bad_config, "-W needs a duration with a unit, such as 2s"};
    args_.sub.within = args_.pub.within = args_.request.within = bounded(*within);
  }
  if (args_.group.action == "receive") args_.sub.count = 1;
  std::uint64_t fd = 0;
  if (replies_ == "all") args_.request.replies = RequestOptions::all;
  for (const auto& read :
       {read_count(command, "--count", count_, 0, most, args_.sub.count),
        read_count(command, "--jobs", jobs_, 1, jobs_max, args_.request.jobs),
        read_count(command, "--ready-fd", ready_fd_, 0, most, fd),
        replies_ == "all" ? Result<void>{}
                          : read_count(command, "--replies", replies_, 1, most, args_.request.replies)})
    if (!read) return read;
  if (!is_given(command, "--ready-fd")) return {};
  args_.sub.ready_fd = static_cast<int>(fd);
  if (::fcntl(args_.sub.ready_fd, F_GETFD) < 0)
    return Error{Errc::bad_config, "--ready-fd " + ready_fd_ + " is not an open descriptor"};
  return {};
}

Result<void> MessagingOptions::finish_contract() {
  for (const auto& [field, text] : {std::pair{"reliability", &reliability_}, std::pair{"order", &order_},
                                    std::pair{"durability", &durability_}})
    if (!text->empty()) args_.group.contract[field] = *text;
  if (const auto contract = contract_from(args_.group.contract); !contract) return contract.error();
  return {};
}

Result<void> MessagingOptions::finish(const CLI::App& command) {
  const bool is_group = args_.command == "group";
  if (!is_group && args_.command != "req" && args_.command != "reply") return {};
  const CLI::App& innermost = is_group ? *command.get_subcommands().front() : command;
  if (is_group) {
    args_.group.action = innermost.get_name();
    args_.pub.topic = group_topic(args_.group.name);
  }
  for (const std::string* text : {&args_.group.name, &args_.request.name, &args_.request.group})
    if (!is_text(*text)) return Error{Errc::bad_config, "the name '" + printable(*text) + "' is not UTF-8"};
  if (is_given(innermost, "--group") && args_.request.group.empty())
    return Error{Errc::bad_config, "--group is empty: omit it for a responder without a group"};
  args_.pub.data_given = is_given(innermost, "DATA");
  if (args_.pub.lines && args_.pub.data_given && args_.pub.data != "-")
    return Error{Errc::bad_config, "--lines reads stdin and cannot be combined with DATA"};
  auto attributes = attributes_from(attributes_);
  if (!attributes) return attributes.error();
  args_.pub.attributes = std::move(*attributes);
  if (const auto numbers = finish_numbers(innermost); !numbers) return numbers.error();
  return finish_contract();
}

}  // namespace boato
