// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/state/record_store.hpp"

#include "node/util/printable.hpp"

namespace boato::gateway::mqtt {
namespace {

std::optional<Record> record_in(const TableEntry* entry) {
  return entry != nullptr ? decode_record(entry->value) : std::nullopt;
}

}  // namespace

RecordStore::RecordStore(Context& context, Table& table) : context_{context}, table_{table} {
  table_.watch([this](const std::string& key, const TableEntry* entry) {
    if (!key.starts_with("c/")) return;
    const std::optional<Record> record = record_in(entry);
    count(key.substr(2), record ? &*record : nullptr);
    for (const Watcher& watcher : watchers_) watcher(key.substr(2), record ? &*record : nullptr);
  });
  retries_ = context.loop.every(std::chrono::seconds{1}, [this] {
    std::vector<std::string> failed;
    for (const auto& [client, save] : saves_)
      if (!save.writing) failed.push_back(client);
    for (const std::string& client : failed) write(client);
  });
}

void RecordStore::count(const std::string& client, const Record* record) {
  if (record != nullptr && record->expiry > 0)
    persistent_.insert(client);
  else
    persistent_.erase(client);
}

void RecordStore::save(const std::string& client, Record record, Done done) {
  count(client, &record);
  Save& save = saves_[client];
  save.record = std::move(record);
  save.changed = true;
  if (done) save.waiting.push_back(std::move(done));
  write(client);
}

void RecordStore::adopt(const std::string& client, Record record, Table::Done done) {
  record.owner = context_.peer.id();
  table_.write({{record_key(client), encode_record(record), table_.find(record_key(client))->version}},
               std::move(done));
}

std::optional<Record> RecordStore::find(const std::string& client) const {
  std::optional<Record> stored = record_in(table_.find(record_key(client)));
  const auto at = saves_.find(client);
  if (at == saves_.end() || (stored && stored->stamp > at->second.record.stamp)) return stored;
  return at->second.record;
}

void RecordStore::write(const std::string& client) {
  const auto at = saves_.find(client);
  if (at == saves_.end() || at->second.writing) return;
  Save& save = at->second;
  std::vector<Done> waiting = std::exchange(save.waiting, {});
  const TableEntry* entry = table_.find(record_key(client));
  const std::optional<Record> stored = record_in(entry);
  const bool erases = save.record.offline_since && save.record.expiry == 0;
  if (stored && stored->stamp > save.record.stamp) {
    saves_.erase(at);
    count(client, &*stored);
    for (const Done& done : waiting)
      done(Error{Errc::fenced, "another connection has taken over the session"});
    return;
  }
  save.writing = true;
  save.changed = false;
  TableChange change{record_key(client), std::nullopt, entry != nullptr ? entry->version : 0};
  if (!erases) change.value = encode_record(save.record);
  table_.write({std::move(change)},
               [this, client, waiting = std::move(waiting)](const Result<std::uint64_t>& written) {
                 on_written(client, waiting, written);
               });
}

void RecordStore::on_written(const std::string& client, std::vector<Done> waiting,
                             const Result<std::uint64_t>& written) {
  Save& save = saves_.at(client);
  save.writing = false;
  if (!written && written.error().code == Errc::expect_failed) {
    save.waiting.insert(save.waiting.begin(), waiting.begin(), waiting.end());
    return write(client);
  }
  const bool too_large = !written && written.error().code == Errc::too_large;
  if (too_large)
    context_.log(
        "warn", "limit.hit",
        "the MQTT session of '" + printable(client) + "' exceeds limits.payload_max, and is not saved");
  if (save.changed)
    write(client);
  else if (written || too_large || (save.record.offline_since && save.record.expiry == 0))
    saves_.erase(client);  // the reaper erases the record of a session that has ended
  for (const Done& done : waiting) done(written ? Result<void>{} : written.error());
}

}  // namespace boato::gateway::mqtt
