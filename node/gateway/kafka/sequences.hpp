// SPDX-License-Identifier: Apache-2.0
// What one idempotent producer has written to one partition.
#pragma once

#include "node/gateway/kafka/records.hpp"

namespace boato::gateway::kafka {

// Sequence numbers wrap around after 2^31 - 1.
[[nodiscard]] std::int32_t sequence_after(std::int32_t sequence, std::int32_t count);

class Sequences {
 public:
  struct Verdict {
    Code code = Code::none;
    std::int32_t written = 0;  // so many of the batch's first records are in the log
    std::int64_t offset = -1;  // of the first of them; -1 if they are not adjacent
  };

  // It starts with this batch as the expected one.
  explicit Sequences(const ProducerStamp& batch) : epoch_{batch.epoch}, next_{batch.sequence} {}

  [[nodiscard]] bool expects(const ProducerStamp& batch) const {
    return batch.epoch == epoch_ && batch.sequence == next_;
  }
  // Whether the known records go back to this batch.
  [[nodiscard]] bool reaches(const ProducerStamp& batch) const;
  // It needs every published record to be noted.
  [[nodiscard]] Verdict judge(const ProducerStamp& batch) const;

  // The records are on their way, and their successor is expected.
  void published(const ProducerStamp& records);
  // The records were published, but may not be in the log. They are expected again.
  void withdraw(const ProducerStamp& records);
  // The records are in the log from this offset on. Calls come in the order of the log.
  void note(const ProducerStamp& records, std::int64_t offset);

 private:
  struct Run {
    std::int32_t sequence = 0, count = 0;
    std::int64_t offset = 0;
  };

  void enter_epoch(const ProducerStamp& records);

  std::int16_t epoch_;
  std::int32_t next_;
  std::vector<Run> runs_;  // the newest ones, without a hole in their sequence numbers
};

}  // namespace boato::gateway::kafka
