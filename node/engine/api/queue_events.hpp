// SPDX-License-Identifier: Apache-2.0
// Checks and encodes what the application puts into queues.
#pragma once

#include "node/engine/queues/queue_handle.hpp"

namespace boato {

[[nodiscard]] Error empty_queue();
// Refuses the options of a publish that make no sense for a message, and a payload that is too large.
[[nodiscard]] Result<void> check_message(const QueueHandle& queue, Bytes payload,
                                         const PublishOptions& options, bool oversize = false);
// The event of a queue::Message. It checks the message first.
[[nodiscard]] Result<queue::Buffer> encode_message(const QueueHandle& queue, Bytes payload,
                                                   const PublishOptions& options, bool oversize = false);
[[nodiscard]] queue::OnceKey once_key(std::string_view text);

[[nodiscard]] std::string lease_text(queue::LeaseId id);
[[nodiscard]] std::optional<queue::LeaseId> lease_from_text(std::string_view text);

}  // namespace boato
