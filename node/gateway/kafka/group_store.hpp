// SPDX-License-Identifier: Apache-2.0
// The generations and the committed offsets of consumer groups, in the gateways' table. Loop thread only.
//   "g/GROUP"                  the generation, as a 32-bit number
//   "o/TOPIC/PARTITION/GROUP"  the offset as a 64-bit number, followed by the client's metadata
#pragma once

#include "node/gateway/common/table.hpp"
#include "node/gateway/kafka/requests.hpp"

#include <deque>

namespace boato::gateway::kafka {

struct CommittedOffset {
  std::string topic;
  std::int32_t index = 0;
  std::int64_t offset = -1;
  std::string metadata{};
};

class GroupStore {
 public:
  using Done = std::function<void(Code, std::int32_t generation)>;

  explicit GroupStore(Table& table) : table_{table} {}

  void next_generation(std::string_view group, Done done);
  // It is refused if the group has another generation by then. A negative generation fits any.
  void commit(std::string_view group, std::int32_t generation, const std::vector<CommittedOffset>& offsets,
              Done done);
  // Erases the offsets of all groups in a topic.
  void forget_topic(const std::string& topic, const std::function<void(bool done)>& done);

  // These two read the local copy: see Table::refresh.
  [[nodiscard]] CommittedOffset find(std::string_view group, const PartitionName& partition) const;
  [[nodiscard]] std::vector<CommittedOffset> all(std::string_view group) const;

 private:
  struct Update {
    bool advances = false;
    std::int32_t generation = -1;
    std::vector<TableChange> changes{};
    Done done;
  };

  void enqueue(std::string_view group, Update update);
  void write_next(const std::string& group);
  void on_written(const std::string& group, std::size_t updates, std::int32_t generation,
                  const Result<std::uint64_t>& written);

  Table& table_;
  std::map<std::string, std::deque<Update>> queues_;  // of the groups that have a write on its way
};

}  // namespace boato::gateway::kafka
