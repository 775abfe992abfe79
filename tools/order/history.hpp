// SPDX-License-Identifier: Apache-2.0
// What several subscribers got, from the lines of `boato sub --json`: for each of them events and gaps in the
// order in which they came, and of all together what each event names as coming before it.
#pragma once

#include <boato/result.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class JsonFields;
class JsonReader;

// An event: a stream by its place in History::streams, and a number in it.
using EventAt = std::pair<std::uint32_t, std::uint64_t>;

struct LogEntry {
  std::uint32_t stream = 0;
  std::uint32_t topic = 0;  // of an event: by its place in History::topics; others may share the stream
  std::uint64_t first = 0, last = 0;  // equal for an event
  std::uint64_t number = 0;           // of an event of a totally ordered topic
  std::size_t line = 0;
  bool gap = false;
};

struct OrderLog {
  std::string name;
  std::vector<LogEntry> entries;
};

class History {
 public:
  struct Stream {
    std::string topic, publisher;  // topic: that of a domain, if others share its order
    std::uint64_t incarnation = 0;
  };

  // One subscriber more. Errors: a line that is none of `boato sub --json`, with its number; nothing to
  // judge. Of an optimistic subscriber, only the events that were decided count.
  Result<void> read(JsonReader& in);
  // After the last log: finds the streams that causes name by their tags.
  void resolve();

  [[nodiscard]] const std::vector<OrderLog>& logs() const { return logs_; }
  [[nodiscard]] const std::vector<Stream>& streams() const { return streams_; }
  [[nodiscard]] std::size_t topics() const { return topics_.size(); }
  // Appends the direct causes of the events `first` to `last` of a stream, as far as any log has their
  // streams.
  void add_causes(std::uint32_t stream, std::uint64_t first, std::uint64_t last,
                  std::vector<EventAt>& out) const;
  [[nodiscard]] bool has_causes() const { return !named_.empty(); }
  [[nodiscard]] bool has_numbers() const { return has_numbers_; }
  // The event's payload if that is one short word, else empty. Only the first 1,024 events have one.
  [[nodiscard]] std::string label(const EventAt& event) const;
  // "event 3 of q3f... in forum"
  [[nodiscard]] std::string name(const EventAt& event) const;

 private:
  struct Named {  // as it stands in a log
    EventAt event;
    std::vector<std::pair<std::uint64_t, std::uint64_t>> after;  // tag and number
  };
  void add_entry(const JsonFields& fields, bool gap, std::size_t line, OrderLog& log);
  std::uint32_t stream_of(const std::string& topic, const std::string& publisher, std::uint64_t incarnation);

  std::vector<OrderLog> logs_;
  std::vector<Stream> streams_;
  std::map<std::string, std::uint32_t> topics_;
  std::map<std::pair<std::string, std::pair<std::string, std::uint64_t>>, std::uint32_t> by_name_;
  std::vector<Named> named_;
  std::map<EventAt, std::vector<EventAt>> causes_;
  std::map<EventAt, std::string> labels_;
  bool has_numbers_ = false;
};

}  // namespace boato
