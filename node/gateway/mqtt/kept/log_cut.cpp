// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/kept/log_cut.hpp"

#include "node/gateway/common/fields.hpp"
#include "node/gateway/mqtt/state/record.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr std::string_view log_cut_key = "l/";

struct LogCut {
  std::uint64_t first = 1, former_last = 0, version = 0;
};

LogCut stored_log_cut(const Table& table) {
  const TableEntry* entry = table.find(log_cut_key);
  if (entry == nullptr) return {};
  FieldReader in{entry->value};
  if (in.be<std::uint8_t>() != 1) return {.version = entry->version};
  return {in.be<std::uint64_t>(), in.be<std::uint64_t>(), entry->version};
}

std::uint64_t highest_landmark(const Table& table) {
  std::uint64_t highest = 0;
  table.each("c/", [&](const std::string&, const TableEntry& entry) {
    if (const auto record = decode_record(entry.value)) highest = std::max(highest, record->landmark.number);
  });
  return highest;
}

}  // namespace

Async<Result<void>> note_log_cut(AsyncPeer& peer, Table& table, Topic log, std::uint64_t last) {
  const auto refreshed = co_await table.await_refresh();
  if (!refreshed) co_return refreshed;
  const std::uint64_t highest = highest_landmark(table);
  if (highest <= last) co_return {};
  // Only an end that is read after the records proves that they are ahead of the log.
  const auto bounds = co_await peer.bounds(log, std::nullopt);
  if (!bounds) co_return bounds.error();
  while (highest > bounds->last) {
    const LogCut known = stored_log_cut(table);
    if (highest <= known.former_last && known.first <= last + 1) break;
    std::string value(1, '\1');
    put_number(value, last + 1);
    put_number(value, std::max(highest, known.former_last));
    std::vector<TableChange> changes{{std::string{log_cut_key}, std::move(value), known.version}};
    const auto written = co_await table.await_write(std::move(changes));
    if (!written && written.error().code != Errc::expect_failed) co_return written.error();
  }
  co_return {};
}

std::uint64_t first_after_cut(const Table& table, std::uint64_t lost) {
  const std::uint64_t first = stored_log_cut(table).first;
  return first > 0 && first <= lost ? first : 1;
}

}  // namespace boato::gateway::mqtt
