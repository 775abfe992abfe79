// SPDX-License-Identifier: Apache-2.0
// Creates the boato queue of a declaration, or checks that an existing one fits.
#pragma once

#include "node/gateway/amqp/records.hpp"
#include "node/gateway/common/service.hpp"

namespace boato::gateway::amqp {

struct NativeQueue {
  Queue queue;
  bool with_target = false;  // the queue for its dead letters was created too
};

// `implied`: it may have been created only to take dead letters. If so, and it has other options, it is
// replaced unless it has had a message. `has_target`: the table has the queue for its dead letters.
[[nodiscard]] Async<Result<NativeQueue>> create_native(Context& context, QueueRecord wanted, bool implied,
                                                       bool has_target);

}  // namespace boato::gateway::amqp
