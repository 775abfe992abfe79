// SPDX-License-Identifier: Apache-2.0
// Writes the events and cursors of one topic into a backup.
#pragma once

#include "node/engine/topics/cursor_survey.hpp"
#include "node/host/backup/binding_cut.hpp"
#include "node/host/backup/spool.hpp"

namespace boato::backup {

// The cursors are read first, so none is ahead of the events.
class TopicDump {
 public:
  TopicDump(Job& job, Declaration topic) : job_{job}, topic_{std::move(topic)} {}

  [[nodiscard]] Result<void> read_cursors();
  // A binding that has not begun to read the topic is owed all of it.
  void add_binding(const std::string& cursor, BindingCut cut);
  [[nodiscard]] Result<void> write(FileWriter& file, Spool& spool);
  [[nodiscard]] const Declaration& declaration() const { return topic_; }

 private:
  struct Bound {
    std::vector<StreamSpan> position;
    BindingCut cut;
  };

  [[nodiscard]] Stored stored(const Event& event) const;
  [[nodiscard]] Result<void> spool_last_values(Spool& spool);
  [[nodiscard]] Result<void> write_last_values(Spool& spool, FileWriter& file);
  void add(const Event& event, FileWriter& file);
  [[nodiscard]] bool has_taken(const std::vector<StreamSpan>& position, const Event& event) const;

  Job& job_;
  const Declaration topic_;
  CursorSurvey::Positions positions_;  // of the cursors that have taken every event so far
  std::map<std::string, std::uint64_t> next_;
  std::map<std::string, Bound> bindings_;                             // by cursor
  std::map<std::pair<PeerId, std::uint64_t>, std::uint64_t> oldest_;  // the first event of each stream
  std::uint64_t count_ = 0, last_number_ = 0;
};

}  // namespace boato::backup
