// SPDX-License-Identifier: Apache-2.0
// Asks the replicas for their streams, and sets where the history of each begins and ends for one reader.
#pragma once

#include "overlay/past/last_value_fetcher.hpp"
#include "overlay/past/reader_output.hpp"
#include "overlay/past/start_answers.hpp"

#include <array>
#include <span>
#include <vector>

namespace boato {

class StartResolver {
 public:
  StartResolver(ReaderState& reader, ReadPositions& positions, const ReplicaPicker& replicas,
                const CauseTracker& causes, ReaderOutput& output, LastValueFetcher& values)
      : reader_{reader},
        positions_{positions},
        replicas_{replicas},
        causes_{causes},
        output_{output},
        values_{values},
        unmerged_{reader.config.streams_max} {}

  void request(Time now, Effects& fx);
  // `replica` is an index into the replica set.
  [[nodiscard]] bool awaits(Time now, std::size_t replica) const;
  void on_answer(Time now, std::size_t replica, std::span<const StreamSpan> spans, bool has_more,
                 Effects& fx);
  // The replica's log has sequence numbers up to here that its answer may not cover. A later answer can only
  // lower that end, because the numbers above it are newer than the reader.
  void on_log_end(std::size_t replica, std::uint64_t number);
  // True: the history has waited for this number, and no longer does.
  bool on_known_number(std::uint64_t number);
  // Applies the answers if no more are awaited.
  void on_deadline(Time now, Effects& fx);
  void on_replicas_changed();
  // For a live batch of an unknown stream. True: a replica may yet name its start, so it is read later.
  [[nodiscard]] bool postpone(const wire::BatchView& batch);

  [[nodiscard]] bool is_unanswered() const { return answers() == 0 && !has_former_answer_; }
  [[nodiscard]] bool has_positions() const {
    return unmerged_.empty() && (reader_.is_bounded || answers() > 0);
  }
  [[nodiscard]] bool has_quorum() const {
    return reader_.has_begun && unmerged_.empty() && answers() >= replicas_.quorum();
  }
  // Every stream of the history has a position.
  [[nodiscard]] bool is_complete(Time now) const;

 private:
  struct Query {
    bool is_answered = false;
    Time repeat_at{};
    std::uint64_t log_end = 0;
  };

  [[nodiscard]] std::size_t answers() const;
  [[nodiscard]] bool lacks_streams(Time now) const;
  [[nodiscard]] bool lacks_numbers() const;
  [[nodiscard]] bool takes_unknown_for_new() const;
  [[nodiscard]] bool is_owed_whole(const StreamKey& key) const;
  void apply(Time now, std::span<const StreamSpan> spans, Effects& fx);
  void merge(Time now, Effects& fx);
  void add_postponed(Time now);

  ReaderState& reader_;
  ReadPositions& positions_;
  const ReplicaPicker& replicas_;
  const CauseTracker& causes_;
  ReaderOutput& output_;
  LastValueFetcher& values_;
  StartAnswers unmerged_;
  std::array<Query, wire::voters_max> queries_{};
  std::vector<StreamSpan> postponed_;
  std::uint64_t known_number_ = 0;
  bool has_former_answer_ = false;  // A former replica set has answered.
  bool had_quorum_ = false;         // A quorum of this or a former replica set has answered.
  bool has_merged_ = false;         // Later answers are applied one by one.
};

}  // namespace boato
