// SPDX-License-Identifier: Apache-2.0
// Fills the queue of a reader that is far behind from a replica's index by number.
//
// It works within the newest generation. The order channel supplies whatever an index lacks, and only the
// order channel proves where the history ends. A missing answer therefore costs only time.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/past/numbered_context.hpp"
#include "overlay/past/run_queue.hpp"
#include "overlay/wire/past_messages.hpp"

#include <cstdint>
#include <optional>

namespace boato {

class IndexFetcher {
 public:
  IndexFetcher(const NumberedContext& context, ReaderId id, RunQueue& queue)
      : context_{context}, id_{id}, queue_{queue} {}

  // Requests a page if the queue needs one. Returns when to call it again.
  Time advance(Time now, std::size_t allowance, Effects& fx);
  // Leaves the numbers to the order channel, until advance() gets a page again.
  void pause();
  // The same, for good.
  void stop();
  // False: the page is malformed.
  [[nodiscard]] bool on(LinkId from, const wire::IndexPage& page, Bytes body);

  [[nodiscard]] bool awaits(LinkId link) const { return request_ && request_->link == link; }
  // The order channel need not be read now.
  [[nodiscard]] bool is_source() const { return is_source_; }
  // That of the supplied runs, or 0.
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  [[nodiscard]] std::uint64_t expired_below() const { return expired_below_; }

 private:
  struct Request {
    LinkId link;
    std::uint64_t generation = 0, number = 0;
    Time timeout;
  };

  [[nodiscard]] std::optional<LinkId> choose_replica() const;
  void on_miss();

  const NumberedContext& context_;
  const ReaderId id_;
  RunQueue& queue_;
  std::optional<Request> request_;
  std::uint64_t target_ = 0;  // the newest number at the first request, so that a slow reader gets to an end
  std::uint64_t retry_from_ = 0, generation_ = 0, expired_below_ = 0;
  std::uint64_t page_bytes_ = std::uint64_t{32} << 10;
  std::size_t misses_ = 0;
  bool is_source_ = true;
};

}  // namespace boato
