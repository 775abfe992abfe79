// SPDX-License-Identifier: Apache-2.0
// For a consumer that polls a queue: acknowledging, getting and counting in one round of the replicas.
#pragma once

#include <boato/queue.hpp>

namespace boato {

struct TakeOptions {
  std::vector<Lease> finished{};  // they are acknowledged first, without a report of the outcome
  // A hint. A wrong one costs another round.
  bool expect_empty = false;
  Duration within = std::chrono::seconds{10};  // for the answer of the replicas
};

struct TakenMessage {
  std::optional<Lease> lease{};  // empty: no message waits for this consumer
  std::uint64_t waiting = 0;     // behind it
};

// Takes the first waiting message, and does not wait for one to arrive. It sees every put that was
// acknowledged before the call. Errors: timeout, no_quorum, no_such, closed.
void take_async(const Queue& queue, TakeOptions options, Completion<TakenMessage> done);

}  // namespace boato
