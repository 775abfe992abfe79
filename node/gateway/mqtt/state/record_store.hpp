// SPDX-License-Identifier: Apache-2.0
// Reads and writes the session records. Each is the table entry "c/CLIENT".
#pragma once

#include "node/gateway/common/table.hpp"
#include "node/gateway/mqtt/state/record.hpp"

#include <set>

namespace boato::gateway::mqtt {

[[nodiscard]] inline std::string record_key(const std::string& client) { return "c/" + client; }

class RecordStore {
 public:
  using Done = std::function<void(const Result<void>&)>;
  // The record is null if it was erased.
  using Watcher = std::function<void(const std::string& client, const Record* record)>;

  RecordStore(Context& context, Table& table);

  // Writes the record unless the table has one with a higher stamp; the error is then `fenced`. An offline
  // record without an expiry is erased. A newer save replaces one that has not begun. After any other error
  // it tries again each second. `done` may run at once, and may be empty.
  void save(const std::string& client, Record record, Done done = {});
  // Makes this gateway the owner of a record that is in the table. The error is `expect_failed` if the entry
  // changes first, so only one gateway gets the record's will.
  void adopt(const std::string& client, Record record, Table::Done done);
  // This gateway's unfinished save, or else the table's record.
  [[nodiscard]] std::optional<Record> find(const std::string& client) const;
  [[nodiscard]] bool is_saving(const std::string& client) const { return saves_.contains(client); }
  // The clients whose sessions have an expiry interval, in the table or in a save of this gateway.
  [[nodiscard]] const std::set<std::string>& persistent() const { return persistent_; }
  [[nodiscard]] bool idle() const { return saves_.empty(); }
  void watch(Watcher watcher) { watchers_.push_back(std::move(watcher)); }

 private:
  struct Save {
    Record record;
    std::vector<Done> waiting;
    bool writing = false, changed = false;
  };
  void count(const std::string& client, const Record* record);
  void write(const std::string& client);
  void on_written(const std::string& client, std::vector<Done> waiting, const Result<std::uint64_t>& written);

  Context& context_;
  Table& table_;
  std::map<std::string, Save> saves_;
  std::set<std::string> persistent_;
  std::vector<Watcher> watchers_;
  Loop::Handle retries_;
};

}  // namespace boato::gateway::mqtt
