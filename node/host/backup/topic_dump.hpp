// SPDX-License-Identifier: Apache-2.0
// Writes the events and cursors of one topic into a backup.
#pragma once

#include "node/host/backup/job.hpp"
#include "node/host/topics/cursor_survey.hpp"

namespace boato::backup {

// The cursors are read first, so none is ahead of the events.
class TopicDump {
 public:
  TopicDump(Job& job, Declaration topic) : job_{job}, topic_{std::move(topic)} {}

  [[nodiscard]] Result<void> read_cursors();
  // A binding that has not begun to read the topic is owed all of it.
  void expect_cursor(const std::string& name) { positions_.try_emplace(name); }
  [[nodiscard]] Result<void> write(FileWriter& file);

 private:
  void add(const Event& event, FileWriter& file);
  [[nodiscard]] bool has_taken(const std::vector<StreamSpan>& position, const Event& event) const;

  Job& job_;
  const Declaration topic_;
  CursorSurvey::Positions positions_;  // of the cursors that have taken every event so far
  std::map<std::string, std::uint64_t> next_;
  std::uint64_t count_ = 0, last_number_ = 0;
};

}  // namespace boato::backup
