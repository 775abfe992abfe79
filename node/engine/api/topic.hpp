// SPDX-License-Identifier: Apache-2.0
// The calls of a Topic. <boato/topic.hpp> documents their errors.
#pragma once

#include "node/engine/api/calls.hpp"
#include "node/engine/api/pending_batch.hpp"
#include "overlay/wire/event_group.hpp"

namespace boato {

// How events name the producer.
[[nodiscard]] wire::ProducerMark producer_mark(const ProducerSequence& producer);

// The part of publish_all that runs in the caller's thread. If the result is empty, `waiting` has the batch.
[[nodiscard]] std::optional<Result<Publication>> begin_batch(const Topic& topic,
                                                             std::span<const BatchEvent> events,
                                                             const PublishOptions& options,
                                                             std::unique_ptr<PendingBatch>& waiting);
ApiCall<Publication> finish_batch(std::unique_ptr<PendingBatch> batch, PublishOptions options);

// These two need a topic that is not empty.
ApiCall<std::vector<Member>> common_members_call(Topic topic);
ApiCall<void> wait_common_members_call(Topic topic, std::size_t count, Duration within);

// The next two need a topic that passes this check.
[[nodiscard]] std::optional<Error> check_one_log(const Topic& topic);
ApiCall<LogPage> read_call(std::shared_ptr<TopicHandle> handle, std::uint64_t first, std::size_t bytes_max,
                           Duration within);
ApiCall<LogBounds> bounds_call(std::shared_ptr<TopicHandle> handle, std::optional<WallTime> time,
                               Duration within);

}  // namespace boato
