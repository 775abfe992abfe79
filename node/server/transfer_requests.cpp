// SPDX-License-Identifier: Apache-2.0
#include "node/server/transfer_requests.hpp"

#include <boato/admin.hpp>
#include <boato/backup.hpp>

#include "node/format/item_json.hpp"
#include "node/server/request_fields.hpp"

namespace boato {
namespace {

constexpr Duration progress_item_every = std::chrono::milliseconds{200};
constexpr std::uint64_t peeked_by_default = 100, peeked_max = 10'000;

Json totals_json(const char* kind, const BackupTotals& totals) {
  return {{"t", kind},
          {"topics", totals.topics},
          {"events", totals.events},
          {"cursors", totals.cursors},
          {"queues", totals.queues},
          {"messages", totals.messages},
          {"rules", totals.rules},
          {"missing", totals.missing},
          {"duplicate", totals.duplicate}};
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
  thread_ = std::jthread{[this, id, request](const std::stop_token& stop) {
    const auto last = run(id, request, stop);
    running_ = false;
    send_(id, last ? *last : to_json(last.error(), "error"), true);
  }};
}

Result<Json> TransferRequests::run(std::int64_t id, const Json& request, const std::stop_token& stop) {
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
  if (file.empty() && action != "move") return Error{Errc::bad_config, "'" + action + "' needs 'file'"};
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
  if (action == "backup") totals = back_up(peer_, file, progress);
  if (action == "restore") totals = restore(peer_, file, progress);
  if (action == "export") totals = export_queue(peer_, queue, file, progress);
  if (action == "import") totals = import_queue(peer_, file, queue, progress);
  if (action == "move") totals = move_request(peer_, request);
  if (!totals) return totals.error();
  return totals_json("totals", *totals);
}

}  // namespace boato
