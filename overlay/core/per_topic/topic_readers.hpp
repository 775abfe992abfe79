// SPDX-License-Identifier: Apache-2.0
// The subscriptions of one topic that start in its history. HistoryReaders adds and removes them.
// A reader keeps its address while others come and go.
#pragma once

#include "overlay/core/per_topic/owned.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/past.hpp"

#include <span>
#include <vector>

namespace boato {

class NumberedReader;
class PastReader;
struct NumberedContext;
struct Reading;

class TopicReaders {
 public:
  TopicReaders();
  ~TopicReaders();
  TopicReaders(const TopicReaders&) = delete;
  TopicReaders& operator=(const TopicReaders&) = delete;

  // These readers read stream by stream. In a topic with voters they only hold the start and the cursor.
  [[nodiscard]] std::span<Owned<Reading>> plain() { return plain_; }
  [[nodiscard]] std::span<const Owned<Reading>> plain() const { return plain_; }
  // These readers read by sequence number.
  [[nodiscard]] std::span<Owned<NumberedReader>> numbered() { return numbered_; }
  [[nodiscard]] std::span<const Owned<NumberedReader>> numbered() const { return numbered_; }
  [[nodiscard]] bool empty() const { return plain_.empty() && numbered_.empty(); }

  [[nodiscard]] Reading* find(ReaderId id);
  [[nodiscard]] const Reading* find(ReaderId id) const;
  [[nodiscard]] NumberedReader* find_numbered(ReaderId id);

  Reading& add(Time now, PastReader reader);
  NumberedReader& add_numbered(const NumberedContext& context, ReaderId id, std::uint64_t from);
  void remove(ReaderId id);
  void remove_numbered(ReaderId id);
  // Removes the closed readers whose cursor is saved, or whose time for saving it is over.
  void remove_closed(Time now);
  void remove_all();

  void on_link_up(Time now);
  void on_link_down(Time now, const LinkInfo& link);
  void on_replicas_changed(Time now);
  [[nodiscard]] Time next_deadline() const;
  void check_invariants() const;

 private:
  std::vector<Owned<Reading>> plain_;
  std::vector<Owned<NumberedReader>> numbered_;
};

}  // namespace boato
