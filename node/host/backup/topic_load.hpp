// SPDX-License-Identifier: Apache-2.0
// Publishes the events of one section of a backup, and sets its cursors.
#pragma once

#include "node/host/backup/job.hpp"

#include <map>

namespace boato::backup {

// The topic must be declared and empty. In a total order every event keeps its number: each number without an
// event goes to an empty event that has already expired.
class TopicLoad {
 public:
  TopicLoad(Job& job, Topic topic) : job_{job}, topic_{std::move(topic)} {}

  [[nodiscard]] Result<void> begin();
  [[nodiscard]] Result<void> add(const Stored& stored);
  [[nodiscard]] Result<void> fill_upto(std::uint64_t number);
  [[nodiscard]] Result<void> set_cursor(const std::string& name, std::uint64_t next);
  [[nodiscard]] Result<void> finish();

 private:
  [[nodiscard]] Result<const Topic*> topic_named(std::string_view name);
  [[nodiscard]] Result<void> publish(const Topic& topic, const wire::EventView& event,
                                     std::uint64_t keep_from);
  [[nodiscard]] Result<void> confirm();
  [[nodiscard]] Result<void> await_commit();
  [[nodiscard]] Result<void> create_cursor(const std::string& name, Start from);

  Job& job_;
  Topic topic_;
  std::map<std::string, Topic, std::less<>> others_;  // of the domain
  ReceiptWindow window_;
  std::optional<Publication> last_;
  std::optional<Subscription> follower_;  // It keeps this peer informed of the commits of a uniform topic.
  std::uint64_t count_ = 0;
  bool has_events_ = false;
};

}  // namespace boato::backup
