// SPDX-License-Identifier: Apache-2.0
// Places the cursor of a queue's binding in a backup, so that the restored queue gets each event once.
#pragma once

#include "node/engine/delivery/event_filter.hpp"
#include "node/host/backup/job.hpp"
#include "overlay/queue/duplicates.hpp"
#include "overlay/queue/settings.hpp"

namespace boato::backup {

// The stored cursor lags behind the queue, and has a position for each publisher. A restored cursor has one
// position. It therefore goes behind the last event that the queue has had, and the backup has a message for
// each earlier event that the queue lacks.
class BindingCut {
 public:
  // `source` is what the binding subscribes to. `intake` must outlive this object.
  BindingCut(Job& job, const Declaration& queue, std::string source, const queue::Origins& intake);

  // Takes the topic's events in order. `place` is as in Cursor::next.
  void add(const Event& event, std::uint64_t place, bool is_behind_cursor, FileWriter& file);
  // The place of the last event that the binding must not read again, or 0.
  [[nodiscard]] std::uint64_t passed() const { return passed_; }

 private:
  [[nodiscard]] bool satisfies_predicate(const Event& event);
  void write_lacking(FileWriter& file);

  Job& job_;
  const std::string queue_, source_;
  const queue::Settings settings_;
  const queue::Origins& intake_;
  std::optional<EventFilter> filter_;
  std::vector<Event> lacking_;  // after passed_
  std::size_t lacking_bytes_ = 0;
  std::uint64_t passed_ = 0;
  bool is_final_ = false;
};

}  // namespace boato::backup
