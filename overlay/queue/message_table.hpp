// SPDX-License-Identifier: Apache-2.0
// The unsettled messages of a queue, and where their payloads lie in the log. Consecutive puts of one stream
// share an entry, so a backlog costs little memory.
#pragma once

#include "overlay/queue/codec.hpp"

#include <map>
#include <optional>

namespace boato::queue {

// An event of the log.
struct Location {
  StreamKey stream;
  Seq seq;
  std::uint64_t position = 0;  // its sequence number in the log
  std::uint64_t offset = 0;    // the size of the log before it

  void write(Writer& out) const;
  [[nodiscard]] static Location read(Reader& in);
};

// In an entry of several messages, `bytes` and `offset` are averages, and `time_us` is up to a second early.
struct Stored {
  Location at;
  std::uint64_t bytes = 0;
  std::uint64_t time_us = 0;
  std::uint64_t key = 0;  // a hash; 0: the message is not ordered by key
};

class MessageTable {
 public:
  MessageTable() = default;
  MessageTable(MessageTable&&) = default;
  MessageTable& operator=(MessageTable&&) = default;
  MessageTable(const MessageTable&) = delete;
  MessageTable& operator=(const MessageTable&) = delete;
  ~MessageTable() = default;

  // The message's number is its position, and is higher than all others.
  void add(const Stored& message);
  // The message must exist.
  void erase(std::uint64_t number);
  void move(std::uint64_t number, const Location& to, std::uint64_t bytes);

  [[nodiscard]] std::optional<Stored> find(std::uint64_t number) const;
  // The lowest number that is at least `from`.
  [[nodiscard]] std::optional<std::uint64_t> next(std::uint64_t from) const;
  // The message with the lowest position that is at least `from`.
  [[nodiscard]] std::optional<std::uint64_t> next_in_log(std::uint64_t from) const;

  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t entries() const { return runs_.size() + 2 * moved_.size(); }

  void write(Writer& out) const;
  void read(Reader& in);

 private:
  using Streams = std::map<StreamKey, std::size_t>;  // with the number of runs of each
  struct Run {
    Streams::iterator stream;
    std::uint64_t count = 0;
    std::uint64_t seq = 0, offset = 0;  // of the first
    std::uint64_t bytes = 0;            // of all
    std::uint64_t time_us = 0, key = 0;
  };
  using Runs = std::map<std::uint64_t, Run>;  // by the last number, so taking the first one keeps the key

  [[nodiscard]] static std::uint64_t first_of(const Runs::value_type& run) {
    return run.first - run.second.count + 1;
  }
  void insert(std::uint64_t last, const Run& run);
  void insert_moved(std::uint64_t number, const Stored& message);

  Streams streams_;
  Runs runs_;
  std::map<std::uint64_t, Stored> moved_;                 // by number
  std::map<std::uint64_t, std::uint64_t> moved_numbers_;  // by position
  std::uint64_t size_ = 0, bytes_ = 0;
};

}  // namespace boato::queue
