// SPDX-License-Identifier: Apache-2.0
// `boato backup`, `boato restore`, `boato topic` with export and import, and `boato queue` with export,
// import, peek and move.
#include "node/cli/ask.hpp"
#include "node/cli/transfer_file.hpp"
#include "node/commands/commands.hpp"
#include "node/format/contract_json.hpp"
#include "node/format/event_format.hpp"
#include "node/format/progress.hpp"
#include "node/format/rule_json.hpp"
#include "node/format/transfer_json.hpp"
#include "node/host/backup/open_files.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/table.hpp"

#include <csignal>

namespace boato {
namespace {

std::uint64_t total_in(const Json& totals, const char* key) { return totals.value(key, std::uint64_t{0}); }

std::string totals_text(const Json& totals, bool whole_overlay) {
  std::vector<std::string> parts;
  for (const std::string key : {"topics", "events", "cursors", "queues", "messages", "rules"}) {
    const std::uint64_t count = total_in(totals, key.c_str());
    if (whole_overlay || key == "messages")
      parts.push_back(std::to_string(count) + ' ' + (count == 1 ? key.substr(0, key.size() - 1) : key));
  }
  if (const std::uint64_t duplicate = total_in(totals, "duplicate"); duplicate > 0)
    parts.push_back(std::to_string(duplicate) + " of them already imported");
  return join_texts(parts, ", ");
}

std::string topic_transfer_text(const Json& item) {
  std::string text = std::to_string(total_in(item, "events")) + " events";
  for (const auto& [key, words] :
       {std::pair{"missing", " are missing"}, {"duplicate", " were already present"}})
    if (total_in(item, key) > 0) text.append(", ").append(std::to_string(total_in(item, key))).append(words);
  return text;
}

// `other_name` is the result of OutputFile::commit.
Exit report_transfer(const Arguments& arguments, const Json& item, const std::string& other_name,
                     bool has_stdout, Report& report) {
  const bool is_topic = arguments.command == "topic";
  if (item.value("minority", false))
    report.say("warning: no quorum of replicas is reachable, so the file may lack acknowledged events");
  if (!report.json())
    report.say(is_topic ? topic_transfer_text(item) : totals_text(item, arguments.command != "queue"));
  else if (has_stdout)
    report.out.line(to_line(item));
  else
    write_all(STDERR_FILENO, to_line(item) + '\n');
  report.out.flush();
  const std::uint64_t missing = total_in(item, "missing");
  if (other_name.empty() && (is_topic || missing == 0)) return Exit::done;
  return report.error(
      Exit::lost, Errc::no_such,
      (is_topic ? "the file may lack events"
                : "the file lacks " + std::to_string(missing) +
                      " events or messages that no replica could supply") +
          (other_name.empty() ? "" : "; the earlier file stays, and the new one is " + other_name));
}

void print_backup_listing(const BackupListing& listing, Report& report) {
  std::vector<std::vector<std::string>> rows{{"KIND", "NAME", "COUNT", "BYTES", "CURSORS", ""}};
  for (const auto& [kind, entries] : {std::pair{"topic", &listing.topics}, {"queue", &listing.queues}})
    for (const BackupListing::Entry& entry : *entries) {
      if (report.json())
        report.out.line(to_line(Json{{"t", "saved"},
                                     {"kind", kind},
                                     {"name", entry.name},
                                     {"count", entry.count},
                                     {"bytes", entry.bytes},
                                     {"cursors", entry.cursors},
                                     {"contract", to_json(entry.contract)}}));
      rows.push_back(
          {kind, printable(entry.name), std::to_string(entry.count), std::to_string(entry.bytes),
           std::to_string(entry.cursors),
           printable(entries == &listing.topics ? in_words(entry.contract) : entry.contract.place)});
    }
  if (!report.json()) report.out.write(table(rows));
  for (const AccessRule& rule : listing.rules) {
    const Json item = rule_json(rule, "");
    report.out.line(report.json()
                        ? to_line(item)
                        : item.value("rule", "") + "  " + to_text(rule.peer) + "  " + grant_words(item));
  }
  report.out.flush();
}

// A node of release 0.3.0 or earlier opens the file itself.
Result<Json> transfer_by_path(Client& client, Json request) {
  if (request.value("file", "") == "-" || request.contains("topics") || request.contains("queues") ||
      request.contains("place"))
    return Error{
        Errc::not_allowed,
        "the node runs an earlier release, which has no pipes and no options for a restore: upgrade it"};
  if (request.contains("topic")) {
    request.update(Json{{"do", "topic"}, {"import", request["action"] == "import"}});
    request.erase("action");
  }
  const auto items = client.ask(request, no_answer_limit,
                                [](const Json& item) { return item.value("t", "") == "progress"; });
  if (!items) return items.error();
  return items->empty() ? Json::object() : items->back();
}

Exit transfer_with_file(const Arguments& arguments, const Config& config, Report& report) {
  const Json& request = arguments.transfer;
  const std::string path = request.value("file", ""), action = request.value("action", "");
  const bool writes = action == "backup" || action == "export";
  const TransferKind kind = arguments.command == "topic"   ? TransferKind::topic
                            : arguments.command == "queue" ? TransferKind::queue
                                                           : TransferKind::backup;
  TransferFile file;
  // Signals still have their default effect while a pipe is read.
  if (const auto opened = writes ? Result<void>{} : file.open_input(kind, path); !opened)
    return report.error(opened.error());
  Signals signals{SIGINT, SIGTERM};
  auto client = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!client) return report.error(client.error());
  if (const auto opened = writes ? file.open_output(kind, path) : Result<void>{}; !opened)
    return report.error(opened.error());

  Progress progress{report, "events and messages"};
  std::uint64_t shown = 0;
  auto last = file.transfer(**client, signals, request, [&](const Json& item) {
    if (item.value("t", "") == "warning") return report.say("warning: " + item.value("detail", ""));
    const std::uint64_t count = std::max(shown, total_in(item, "events") + total_in(item, "messages"));
    progress.add(count - std::exchange(shown, count));
  });
  progress.end();
  if (const int signal = signals.take(); signal != 0) return exit_after(signal);
  if (!last && (last.error().detail.starts_with("'transfer' has no field") ||
                last.error().detail.starts_with("'do' "))) {
    file = {};
    last = transfer_by_path(**client, request);
  }
  const auto other_name =
      last ? file.commit(last->value("complete", total_in(*last, "missing") == 0)) : last.error();
  if (!other_name) return report.error(other_name.error());
  const Exit left = (*client)->leave(report);
  return left == Exit::done ? report_transfer(arguments, *last, *other_name, !writes || path != "-", report)
                            : left;
}

}  // namespace

Exit run_backup_inspection(const Arguments& arguments, Report& report) {
  const auto file = open_transfer_input(TransferKind::backup, arguments.topic.file);
  const auto listing = file ? inspect_backup_file(*file) : file.error();
  if (!listing) return report.error(listing.error());
  if (arguments.backup.list) print_backup_listing(*listing, report);
  Json totals = totals_json("totals", listing->totals);
  totals["began_us"] = listing->began.time_since_epoch().count();
  if (!report.json() && listing->began != WallTime{})
    report.say("the backup began at " +
               to_text(WallTime{std::chrono::floor<std::chrono::seconds>(listing->began)}));
  return report_transfer(arguments, totals, {}, true, report);
}

Exit run_transfer(const Arguments& arguments, const Config& config, Report& report) {
  if (arguments.transfer.contains("file")) return transfer_with_file(arguments, config, report);
  const auto format = EventFormat::parse(arguments.queue.format);
  if (!format) return report.error(format.error());
  const Asked asked = ask_once(arguments, config, report, arguments.transfer, no_answer_limit);
  if (asked.failed) return *asked.failed;
  for (const Json& item : asked.items) {
    if (item.value("t", "") != "event") return report_transfer(arguments, item, {}, true, report);
    std::string text;
    if (report.json())
      text = to_line(item) + '\n';
    else
      format->print(item, text);
    report.out.write(text);
  }
  return Exit::done;
}

}  // namespace boato
