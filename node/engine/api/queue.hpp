// SPDX-License-Identifier: Apache-2.0
// The calls of a Queue and of a Lease. <boato/queue.hpp> documents their errors.
#pragma once

#include "node/engine/api/calls.hpp"
#include "node/engine/queues/queue_handle.hpp"

namespace boato {

Result<Publication> put_message(const std::shared_ptr<QueueHandle>& queue, Bytes payload,
                                const PutOptions& options, const PublishWaits& waits = {});
ApiCall<Lease> get_call(std::shared_ptr<QueueHandle> queue, Duration within);
ApiCall<QueueInfo> info_call(std::shared_ptr<QueueHandle> queue, Duration within);
ApiCall<std::uint64_t> poll_call(std::shared_ptr<QueueHandle> queue, Duration within);

// Any thread. `done` runs on the loop thread, or at once if the request is refused.
void submit_settle(LeaseState* lease, queue::Action action, Duration duration, Lease::Done done);
void submit_ack_and_put(LeaseState* lease, const Queue& next, Bytes payload, const PublishOptions& options,
                        const Lease::Done& done);

}  // namespace boato
