// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/transfer_requests.hpp"

#include <boato/admin.hpp>
#include <boato/backup.hpp>

#include "node/format/item_json.hpp"
#include "node/format/transfer_json.hpp"
#include "node/host/api/catalog_wait.hpp"
#include "node/host/api/lookup.hpp"
#include "node/host/api/topic_transfer.hpp"
#include "node/host/backup/open_files.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/util/start_threads.hpp"

#include <sys/socket.h>
#include <sys/stat.h>

namespace boato {
namespace {

constexpr Duration progress_item_every = std::chrono::milliseconds{200};
constexpr std::uint64_t peeked_by_default = 100, peeked_max = 10'000;

// A transfer writes to a socket and spools in a regular file, or it reads a regular file. None of these can
// block the node's stop.
Result<void> check_passed_files(const std::vector<FileHandle>& files, bool writes) {
  const auto has_type = [](const FileHandle& file, mode_t type) {
    struct stat status {};
    return ::fstat(file.get(), &status) == 0 && (status.st_mode & S_IFMT) == type;
  };
  if (files.size() == (writes ? 2U : 1U) && has_type(files.back(), S_IFREG) &&
      (!writes || has_type(files.front(), S_IFSOCK)))
    return {};
  return Error{Errc::bad_config, writes ? "'passed' needs the descriptors of a socket and of a temporary file"
                                        : "'passed' needs the descriptor of a regular file"};
}

ByteSink socket_sink(const FileHandle& socket, const std::stop_token& stop) {
  return [fd = socket.get(), stop](std::string_view rest) -> Result<void> {
    while (!rest.empty() && !stop.stop_requested()) {
      if (!takes_output(fd, 100)) continue;
      const ssize_t sent = ::send(fd, rest.data(), rest.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
      if (sent < 0 && errno != EAGAIN && errno != EINTR) break;
      rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
    }
    return rest.empty() ? Result<void>{} : Error{Errc::closed, "the transfer was cancelled"};
  };
}

InputFile passed_input(const Json& request, std::vector<FileHandle>& files) {
  return {std::move(files.front()), text_in(request, "passed")};
}

Result<Json> transfer_passed_topic(Peer& peer, const Json& request, std::vector<FileHandle>& files,
                                   const std::stop_token& stop) {
  if (const auto known = await_catalog(peer); !known) return known.error();
  const std::string name = text_in(request, "topic");
  if (const auto fetched = fetch_record(peer, name, LookupFor::reading); !fetched) return fetched.error();
  if (const auto part = find_topic(peer, name + "/0"); part && part->contract.note.starts_with("partitions="))
    return Error{Errc::not_allowed,
                 name + " has partitions: run this command for each, from " + part->name + " on"};
  const Duration within{request.value("within_us", Duration{std::chrono::hours{1}}.count())};
  if (text_in(request, "action") == "import") {
    const auto done = import_topic_from(peer, passed_input(request, files), name, within,
                                        [&] { return !stop.stop_requested(); });
    if (!done) return done.error();
    return transfer_json(name, *done);
  }
  const auto done = export_topic_to(peer, name, socket_sink(files.front(), stop), within,
                                    flag_in(request, "from_minority"));
  if (!done) return done.error();
  Json item = transfer_json(name, done->counts);
  item["complete"] = done->is_complete;
  return item;
}

Result<BackupTotals> move_request(Peer& peer, const Json& request) {
  auto from = peer.queue(text_in(request, "queue"));
  const auto to = from ? peer.queue(text_in(request, "to")) : from.error();
  if (!to) return to.error();
  const auto moved = move_messages(*from, *to, request.value("count", UINT64_MAX));
  if (!moved) return moved.error();
  return BackupTotals{.messages = *moved};
}

}  // namespace

void TransferRequests::on_request(std::int64_t id, const Json& request) {
  if (running_.exchange(true))
    return send_(id, to_json(Error{Errc::conflict, "this client already runs a transfer"}, "error"), true);
  const auto started = start_threads([&] {
    thread_ = std::jthread{[this, id, request, files = passed_.take()](const std::stop_token& stop) mutable {
      const auto last = run(id, request, std::move(files), stop);
      running_ = false;
      send_(id, last ? *last : to_json(last.error(), "error"), true);
    }};
  });
  if (started) return;
  running_ = false;
  send_(id, to_json(started.error(), "error"), true);
}

Result<Json> TransferRequests::run(std::int64_t id, const Json& request, std::vector<FileHandle> files,
                                   const std::stop_token& stop) {
  const std::string action = text_in(request, "action"), file = text_in(request, "file");
  const std::string queue = text_in(request, "queue");
  if (action == "peek") {
    const std::uint64_t count = request.value("count", peeked_by_default);
    if (count > peeked_max)
      return Error{Errc::too_large, "peek shows at most 10000 messages: export the queue"};
    const auto events = peek_queue(peer_, queue, count);
    if (!events) return events.error();
    for (const Event& event : *events) send_(id, to_json(event), false);
    return Json{};
  }
  const bool passed = request.contains("passed");
  if (passed)
    if (const auto usable = check_passed_files(files, action == "backup" || action == "export"); !usable)
      return usable.error();
  if (request.contains("topic")) {
    if (passed && (action == "export" || action == "import"))
      return transfer_passed_topic(peer_, request, files, stop);
    return Error{Errc::bad_config, "'topic' needs 'passed', and the action export or import"};
  }
  if (action != "restore" &&
      (request.contains("topics") || request.contains("queues") || request.contains("place")))
    return Error{Errc::bad_config, "'topics', 'queues' and 'place' need the action restore"};
  if (!passed && file.empty() && action != "move")
    return Error{Errc::bad_config, "'" + action + "' needs 'file'"};
  auto due = std::chrono::steady_clock::now() + progress_item_every;
  const auto progress = [&](const BackupTotals& totals) {
    if (const auto now = std::chrono::steady_clock::now(); now >= due) {
      due = now + progress_item_every;
      send_(id, totals_json("progress", totals), false);
    }
    return !stop.stop_requested();
  };
  Result<BackupTotals> totals =
      Error{Errc::bad_config, "'action' must be backup, restore, export, import, peek or move"};
  RestoreOptions options{request.value("topics", std::vector<std::string>{}),
                         request.value("queues", std::vector<std::string>{})};
  if (request.contains("place")) options.place = text_in(request, "place");
  Json warnings = Json::array();
  options.on_warning = [&](const std::string& warning) {
    warnings.push_back(warning);
    if (passed) send_(id, Json{{"t", "warning"}, {"detail", warning}}, false);
  };
  if (action == "backup")
    totals = passed ? back_up_to(peer_, socket_sink(files[0], stop), std::move(files[1]), progress)
                    : back_up(peer_, file, progress);
  if (action == "restore")
    totals = passed ? restore_from(peer_, passed_input(request, files), options, progress)
                    : restore(peer_, file, options, progress);
  if (action == "export")
    totals = passed
                 ? export_queue_to(peer_, queue, socket_sink(files[0], stop), std::move(files[1]), progress)
                 : export_queue(peer_, queue, file, progress);
  if (action == "import")
    totals = passed ? import_queue_from(peer_, passed_input(request, files), queue, progress)
                    : import_queue(peer_, file, queue, progress);
  if (action == "move") totals = move_request(peer_, request);
  if (!totals) return totals.error();
  Json item = totals_json("totals", *totals);
  if (!warnings.empty()) item["warnings"] = std::move(warnings);
  return item;
}

}  // namespace boato
