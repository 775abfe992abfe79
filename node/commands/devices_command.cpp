// SPDX-License-Identifier: Apache-2.0
// `boato devices`: lists the invited and seen leaves, forgets retired ones, or imports invitations.
#include "node/cli/ask.hpp"
#include "node/cli/grant_arguments.hpp"
#include "node/cli/invited_devices.hpp"
#include "node/commands/commands.hpp"
#include "node/util/printable.hpp"
#include "node/util/rounded_text.hpp"
#include "node/util/units.hpp"

#include <unistd.h>

#include <csignal>

namespace boato {
namespace {

constexpr Duration devices_request_within = std::chrono::seconds{60};

std::string device_cell(const Json& item, const char* key) {
  const std::string cell = item.is_object() ? item.value(key, "") : "";
  return cell.empty() ? "-" : printable(cell);
}

std::string device_name_cell(const Json& device) {
  const std::string name = device.value("name", ""), invited = device.value("invited_as", ""),
                    first = device.value("first_name", "");
  if (!invited.empty() && invited != name) return printable(name + " (invited as " + invited + ')');
  if (invited.empty() && !first.empty() && first != name)
    return printable(name + " (first named " + first + ')');
  return device_cell(device, "name");
}

std::string last_contact_cell(const Json& device) {
  const Json& at = device.at("last_contact_us");
  if (!at.is_number()) return "never";
  if (device.value("state", "") == "connected") return "now";
  return to_text(WallTime{Duration{at.get<Duration::rep>()}})
             .substr(0, std::size("YYYY-MM-DDTHH:MM:SS") - 1) +
         'Z';
}

std::string device_key_cell(const Json& device) {
  const std::string state = device.value("key_state", "");
  return device_cell(device, "key") + (state == "unknown" ? "" : ' ' + printable(state));
}

std::string device_outbox_cell(const Json& outbox) {
  if (!outbox.is_object()) return "-";
  const std::uint64_t events = outbox.value("events", std::uint64_t{0});
  if (events == 0) return "empty";
  return std::to_string(events) + (events == 1 ? " event, " : " events, ") +
         rounded_size(outbox.value("bytes", std::uint64_t{0})) +
         (outbox.value("stuck", false) ? ", stuck" : "");
}

std::vector<std::string> device_cells(const Json& device) {
  return {device_name_cell(device),  device.value("id", "").substr(0, 12),     device_cell(device, "state"),
          last_contact_cell(device), device_cell(device.at("parent"), "name"), device_cell(device, "version"),
          device_key_cell(device),   device_outbox_cell(device.at("outbox"))};
}

Result<Json> ask_about_devices(Client& client, Json request) {
  request["do"] = "devices";
  auto items = client.ask(request, devices_request_within);
  if (!items && items.error().detail.starts_with("'do' must be"))
    return Error{Errc::bad_config, "this host's node runs a release without the device list: restart it"};
  if (!items) return items.error();
  if (items->empty()) return Error{Errc::internal, "the node has sent no answer"};
  return std::move(items->front());
}

Result<void> print_devices(Client& client, const DevicesArguments& wanted, Report& report) {
  constexpr std::uint64_t page_rows = 1000;
  TableRows rows{{"NAME", "ID", "STATE", "LAST CONTACT", "PARENT", "VERSION", "KEY", "OUTBOX"}};
  Json request{
      {"name", wanted.name}, {"parent", wanted.parent}, {"state", wanted.state}, {"old_key", wanted.old_key}};
  std::uint64_t printed = 0, total = 0;
  for (bool has_more = true; has_more && !report.out.reader_gone();) {
    request["limit"] = wanted.limit == 0 ? page_rows : std::min(page_rows, wanted.limit - printed);
    const auto page = ask_about_devices(client, request);
    if (!page) return page.error();
    if (page->at("total").is_number()) total = page->at("total").get<std::uint64_t>();
    for (const Json& device : page->at("devices")) {
      ++printed;
      if (report.json())
        report.out.line(to_line(device));
      else
        rows.push_back(device_cells(device));
    }
    report.out.flush();
    request["after"] = page->value("next", "");
    has_more = !page->value("next", "").empty() && printed != wanted.limit;
  }
  if (!report.json()) report.out.write(table(std::move(rows)));
  report.out.flush();
  if (printed == wanted.limit && total > printed)
    report.say("these are the first " + std::to_string(printed) + " of " + std::to_string(total) +
               " devices");
  return {};
}

Result<void> forget_devices(Client& client, const std::vector<std::string>& names, Report& report) {
  for (const std::string& name : names) {
    const auto device = ask_about_devices(client, Json{{"forget", name}});
    if (!device)
      return Error{device.error().code,
                   (names.size() > 1 ? printable(name) + ": " : "") + device.error().detail};
    if (report.json()) report.out.line(to_line(*device));
    report.say(
        "forgot " + printable(name) +
        (device->value("state", "") == "denied" ? "" : "; it may still connect until 'boato access deny'"));
  }
  return {};
}

Result<void> import_devices(Client& client, const std::string& key_file, Report& report) {
  if (::access(key_file.c_str(), F_OK) != 0)
    return Error{Errc::bad_config,
                 "the list of invited devices lies beside the authority's key: give --authority-key"};
  const auto read = read_invited_devices(key_file);
  if (!read) return read.error();
  const auto added = send_invited_devices(client, read->statements);
  if (!added) return added.error();
  if (report.json()) report.out.line(to_line(Json{{"t", "invited_devices"}, {"added", *added}}));
  report.say("added " + std::to_string(*added) + " of " + std::to_string(read->statements.size()) +
             " invited devices; the list had the others");
  if (!read->damage.empty()) return Error{Errc::bad_config, read->damage};
  return {};
}

}  // namespace

Exit run_devices(const Arguments& arguments, const Config& config, Report& report) {
  const DevicesArguments& devices = arguments.devices;
  Signals signals{SIGINT, SIGTERM};
  const auto opened = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!opened) return report.error(opened.error());
  Client& client = **opened;
  const auto done = devices.action == "forget" ? forget_devices(client, devices.names, report)
                    : devices.action == "import"
                        ? import_devices(client, authority_key_of(arguments.access, config), report)
                        : print_devices(client, devices, report);
  const Exit left = client.leave(report);
  return done ? left : report.error(done.error());
}

}  // namespace boato
