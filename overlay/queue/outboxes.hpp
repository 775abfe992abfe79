// SPDX-License-Identifier: Apache-2.0
// The messages that a queue owes to other queues: dead letters, and the results of ack_and_put. The entries
// for one target are numbered, so the target takes each once, however many keepers forward it.
#pragma once

#include "overlay/queue/message.hpp"
#include "overlay/queue/message_table.hpp"

#include <deque>
#include <string>

namespace boato::queue {

enum class Cause : std::uint8_t { none, expired, nacked, gone, ttl, full };

// The value of the attribute $cause.
[[nodiscard]] std::string_view to_string(Cause cause);

struct Forward {
  Location at;               // position 0: it was given up, and only keeps its number
  std::uint64_t number = 0;  // of the message in this queue
  std::uint64_t tries = 0;
  Cause cause = Cause::none;  // none: it is no dead letter
};

// The message that the event at `at` carries, with the ID and the number that its consumers see.
[[nodiscard]] std::optional<Message> message_at(Bytes event, const Location& at, std::uint64_t number);
// The message as the target of an outbox of the queue `source` gets it. It may point into `memory`.
[[nodiscard]] Message forwarded(Message message, const Forward& forward, std::string_view source,
                                Buffer& memory);

class Outboxes {
 public:
  struct Outbox {
    std::uint64_t first = 1;  // the number of the front entry
    std::deque<Forward> entries;
  };

  void add(std::string_view target, const Forward& forward);
  // The next entry gets at least this number.
  void skip_to(std::string_view target, std::uint64_t number);
  void remove_upto(std::string_view target, std::uint64_t upto);
  // Gives up the entries at these positions, and returns their count.
  std::size_t give_up(std::uint64_t first, std::uint64_t last);
  [[nodiscard]] bool has_entry_in(std::uint64_t first, std::uint64_t last) const;

  [[nodiscard]] const std::map<std::string, Outbox, std::less<>>& all() const { return outboxes_; }
  [[nodiscard]] std::size_t size() const { return offsets_.size(); }
  // The entry with the lowest position. Only `position` and `offset` are set.
  [[nodiscard]] std::optional<Location> oldest() const;

  void write(Writer& out) const;
  void read(Reader& in);

 private:
  void remove_upto(Outbox& outbox, std::uint64_t upto);

  std::map<std::string, Outbox, std::less<>> outboxes_;
  std::multimap<std::uint64_t, std::uint64_t> offsets_;  // of all entries, by position
};

}  // namespace boato::queue
