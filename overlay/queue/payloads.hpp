// SPDX-License-Identifier: Apache-2.0
// The payloads of a keeper: a small cache of batches in front of its replica's store.
#pragma once

#include "overlay/core/replicas/local_replicas.hpp"
#include "overlay/queue/context.hpp"
#include "overlay/queue/message_table.hpp"

#include <deque>

namespace boato::queue {

class Payloads {
 public:
  static constexpr std::size_t bytes_max = std::size_t{4} << 20;

  explicit Payloads(const Context& context) : context_{context} {}

  // The result has an ID, and is valid until trim(). If it is empty, the store is being asked.
  // `number` is that of the message in its queue.
  [[nodiscard]] std::optional<Message> find(Time now, const Location& at, std::uint64_t number);
  // The batch must parse.
  void add(const EventRef& batch);
  void on_read(const StoredEvents& answer);
  // Evicts the oldest batches down to the limit, or all of them.
  void trim(bool all);
  // True once, when the store has lacked one event for long.
  [[nodiscard]] bool take_starved() { return std::exchange(starved_, false); }

 private:
  using Key = std::pair<StreamKey, Seq>;
  struct Batch {
    EventRef bytes;
    Seq first;
    std::vector<Bytes> events;  // filled on first use
  };

  struct Miss {
    Key key;
    Time first = never, last = never;
  };

  void note_miss(Time now, const Key& key);
  void request(Time now, const Key& key);

  const Context& context_;
  std::map<Key, Batch> batches_;  // by the last event
  std::deque<Key> order_;
  std::size_t bytes_ = 0;
  std::map<StreamKey, Time> requests_;  // no other read of the stream starts before that time
  Miss miss_;                           // one event that is being waited for
  bool starved_ = false;
};

}  // namespace boato::queue
