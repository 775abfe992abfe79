// SPDX-License-Identifier: Apache-2.0
// The generations, members and committed offsets of consumer groups, in the gateways' table. Loop thread
// only.
//   "g/GROUP"                  the generation as a 32-bit number, and the time of the group's last write
//   "m/GROUP"                  the members, as ConsumerGroup::encode() returns them
//   "o/TOPIC/PARTITION/GROUP"  the offset as a 64-bit number, followed by the client's metadata
#pragma once

#include "node/gateway/common/table.hpp"
#include "node/gateway/kafka/responses.hpp"

#include <deque>

namespace boato::gateway::kafka {

class GroupStore {
 public:
  using Done = std::function<void(Code, std::int32_t generation)>;

  explicit GroupStore(Table& table) : table_{table} {}

  // The version of a group's entry "g/GROUP" is its coordinator's epoch. The writes below continue the epoch
  // that acquire() has seen. After a write of another node they fail with not_coordinator.
  void acquire(const std::string& group) { epochs_[group] = version(group); }
  void release(const std::string& group) { epochs_.erase(group); }
  [[nodiscard]] bool is_writing(const std::string& group) const { return queues_.contains(group); }
  // The answer holds only while no write is on its way.
  [[nodiscard]] bool is_fenced(const std::string& group) const { return epochs_.at(group) != version(group); }

  void next_generation(std::string_view group, Done done);
  // It is refused if the group has another generation by then. A negative generation fits any.
  void commit(std::string_view group, std::int32_t generation, const std::vector<CommittedOffset>& offsets,
              Done done);
  // The same for the members.
  void save_members(std::string_view group, std::int32_t generation, std::string members, Done done);
  // Erases the group with its offsets.
  void forget(std::string_view group, Done done);

  // These read the local copy: see Table::refresh.
  [[nodiscard]] std::int32_t generation(std::string_view group) const;
  [[nodiscard]] std::string_view members(std::string_view group) const;
  [[nodiscard]] bool exists(std::string_view group) const;
  [[nodiscard]] std::vector<std::string> names() const;
  [[nodiscard]] std::int64_t written_at(std::string_view group) const;  // milliseconds since 1970
  [[nodiscard]] CommittedOffset find(std::string_view group, const PartitionName& partition) const;
  [[nodiscard]] std::vector<CommittedOffset> all(std::string_view group) const;
  // The offsets that were written with this version of the table or a later one.
  void each_offset(std::uint64_t since,
                   const std::function<void(std::string_view group, const CommittedOffset&,
                                            std::uint64_t version)>& visit) const;

 private:
  struct Update {
    bool advances = false;
    std::int32_t generation = -1;
    std::vector<TableChange> changes{};
    Done done;
    bool ends = false;  // the group
  };

  [[nodiscard]] std::uint64_t version(const std::string& group) const;
  void enqueue(std::string_view group, Update update);
  void write_next(const std::string& group);
  void on_written(const std::string& group, std::size_t updates, std::int32_t generation,
                  const Result<std::uint64_t>& written);

  Table& table_;
  std::map<std::string, std::uint64_t> epochs_;
  std::map<std::string, std::deque<Update>> queues_;  // of the groups that have a write on its way
};

}  // namespace boato::gateway::kafka
