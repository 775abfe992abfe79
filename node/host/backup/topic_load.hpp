// SPDX-License-Identifier: Apache-2.0
// Publishes the events of one section of a backup, and sets its cursors.
#pragma once

#include "node/host/backup/checkpoint_load.hpp"
#include "node/host/backup/contents.hpp"

#include <map>
#include <set>

namespace boato::backup {

// The most that the attribute $origin and a batch add to an event.
inline constexpr std::uint64_t restored_event_overhead = 112 + wire::batch_header_bytes;

// The number at which the topic's log should begin.
[[nodiscard]] std::uint64_t first_number_for(const TopicContents& contents);

// The topic must be declared and empty. In a total order every event keeps its number. From the log's first
// number on, each number without an event goes to an empty event that has already expired.
class TopicLoad {
 public:
  // Returns the new name of a cursor. An empty one leaves the cursor out.
  using RenameCursor = std::function<std::string(std::string_view)>;

  TopicLoad(Job& job, Topic topic, const TopicContents& contents)
      : job_{job}, topic_{std::move(topic)}, contents_{contents} {}

  [[nodiscard]] Result<void> run(const InputFile& file, const RenameCursor& rename);
  // The events whose attributes have left no room for $origin.
  [[nodiscard]] std::uint64_t without_origin() const { return without_origin_; }

 private:
  [[nodiscard]] Result<void> begin();
  [[nodiscard]] Result<void> add(const Stored& stored);
  [[nodiscard]] Result<void> publish_filler(const Topic& topic);
  [[nodiscard]] Result<void> fill_upto(std::uint64_t number);
  [[nodiscard]] Result<void> set_cursor(const std::string& name, std::uint64_t next);
  [[nodiscard]] Result<void> finish();
  [[nodiscard]] Result<const Topic*> topic_named(std::string_view name);
  [[nodiscard]] Result<void> publish(const Topic& topic, const wire::EventView& event,
                                     std::uint64_t keep_from, const EventId& origin = {});
  [[nodiscard]] Result<void> confirm();
  [[nodiscard]] Result<void> await_commit();
  void await_slow_replicas();
  [[nodiscard]] Result<void> create_cursor(const std::string& name, Start from);

  Job& job_;
  Topic topic_;
  const TopicContents& contents_;
  std::optional<CheckpointLoad> checkpoint_;
  std::set<std::string> removed_members_;             // They are declared only while their events are loaded.
  std::map<std::string, Topic, std::less<>> others_;  // of the domain
  ReceiptWindow window_;
  std::optional<Publication> last_;
  std::optional<Subscription> follower_;  // It keeps this peer informed of the commits of a uniform topic.
  std::uint64_t count_ = 0, last_values_ = 0, without_origin_ = 0;
  bool has_events_ = false;
};

}  // namespace boato::backup
