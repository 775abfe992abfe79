// SPDX-License-Identifier: Apache-2.0
// Reads the history of mqtt/kept. After a node has failed, many sessions need the same events at once, so
// they share the pages. The copies that Backlogs has made stand in for events that have expired.
#pragma once

#include "node/gateway/common/table.hpp"
#include "node/gateway/mqtt/state/message.hpp"

#include <deque>

namespace boato::gateway::mqtt {

// The table's key for the copy of an event. The keys sort as the numbers do.
constexpr std::string_view copy_prefix = "m/";
[[nodiscard]] std::string copy_key(std::uint64_t number);
[[nodiscard]] std::uint64_t copy_number(std::string_view key);

struct KeptPage {
  struct Entry {
    std::uint64_t number = 0;
    WallTime time;
    MessagePtr message;  // null if the event has no valid name
  };
  std::uint64_t first = 0, next = 0;  // they are equal if the log ends before `first`
  std::vector<Entry> entries{};
  std::vector<Gap> gaps{};
  std::size_t bytes = 0;

  [[nodiscard]] bool covers(std::uint64_t number) const { return first <= number && number < next; }
};
using KeptPagePtr = std::shared_ptr<const KeptPage>;

class KeptPages : public std::enable_shared_from_this<KeptPages> {
 public:
  using Done = std::function<void(Result<KeptPagePtr>)>;

  KeptPages(AsyncPeer& peer, const Table& table, Topic topic)
      : peer_{peer}, table_{table}, topic_{std::move(topic)} {}

  // The page may begin before the number. `done` runs later.
  void read(std::uint64_t number, Done done);
  // The log was removed, so the unanswered reads fail.
  void close() { closed_ = true; }

 private:
  struct Request {
    std::uint64_t number = 0;
    Done done;
  };

  void keep(const KeptPagePtr& page);
  void answer(Done done, Result<KeptPagePtr> page);

  AsyncPeer& peer_;
  const Table& table_;
  Topic topic_;
  std::deque<KeptPagePtr> cache_;
  std::vector<Request> waiting_;
  std::size_t cached_bytes_ = 0, reading_ = 0;
  bool closed_ = false;
};

}  // namespace boato::gateway::mqtt
