// SPDX-License-Identifier: Apache-2.0
// The runs that the order channel has carried in the newest generation of the log.
// A voter records them, so that it does not announce them again as leader.
#pragma once

#include "overlay/order/numbered_run.hpp"
#include "overlay/stream/stream.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class AnnouncedRuns {
 public:
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  // The voters have started a new log, so sequence numbers restart.
  void begin_generation(std::uint64_t number);

  // A starting voter may never see the announcements up to `number`.
  void resume(std::uint64_t log_generation, std::uint64_t number);
  // True until a number after the one of resume() has been announced.
  [[nodiscard]] bool resuming() const { return resumed_at_ > 0; }

  // The run must be of the current generation. The voter has no use for rejections up to `discarded_lsn`.
  void add(const NumberedRun& run, std::uint64_t discarded_lsn);
  // The numbers of an earlier generation count as announced.
  [[nodiscard]] bool covers(std::uint64_t log_generation, SeqRange numbers) const;
  // True: the rejection of this log entry was announced. It is forgotten then.
  bool take_rejection(std::uint64_t lsn);
  void forget_rejections(std::uint64_t upto_lsn);

 private:
  std::uint64_t generation_ = 0;
  std::uint64_t resumed_at_ = 0;
  Stream numbers_;
  std::vector<std::uint64_t> rejections_;  // log positions; a rejected entry has no sequence number
};

}  // namespace boato
