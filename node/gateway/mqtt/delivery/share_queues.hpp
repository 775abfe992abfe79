// SPDX-License-Identifier: Apache-2.0
// The work queues behind shared subscriptions. The table entry "g/FILTER" names the queue of a shared filter.
// A queue is removed when no session has its filter any more, so a later subscription begins with an empty
// one.
#pragma once

#include "node/gateway/mqtt/state/record_store.hpp"

namespace boato::gateway::mqtt {

// 16 random hexadecimal digits.
[[nodiscard]] std::string random_digits();

class ShareQueues {
 public:
  ShareQueues(Context& context, Table& table, RecordStore& records);

  // Finds or creates the queue. The table must have a session with the filter.
  void open(const std::string& filter, const std::function<void(const Result<Queue>&)>& done);
  [[nodiscard]] bool is_current(const std::string& filter, std::string_view queue) const;
  // The client's next save creates the entry "q/FILTER EVENT", and then acknowledges the lease. A gateway
  // that gets the message again finds that entry.
  void claim(const std::string& filter, const std::shared_ptr<Lease>& lease, const std::string& client);
  [[nodiscard]] bool is_claimed(const std::string& filter, const Lease& lease) const;

 private:
  void create(const std::string& filter, const std::string& name, bool is_new,
              const std::function<void(const Result<Queue>&)>& done);
  void on_record(const std::string& client, const Record* record);
  void remove_if_unused(const std::string& filter);
  void remove_queue(const std::string& name);

  Context& context_;
  Table& table_;
  RecordStore& records_;
  std::map<std::string, std::vector<std::string>>
      filters_;                                  // the shared filters of each session that has any
  std::map<std::string, std::size_t> sessions_;  // by filter
  Loop::Handle sweeps_;
};

}  // namespace boato::gateway::mqtt
