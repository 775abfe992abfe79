// SPDX-License-Identifier: Apache-2.0
// Translates between the public description of a queue and the overlay's.
#pragma once

#include <boato/peer.hpp>

#include "overlay/queue/reports.hpp"
#include "overlay/queue/settings.hpp"

namespace boato {

struct TopicRecord;

[[nodiscard]] Contract contract_of(const QueueOptions& options);
// Empty unless the topic is a queue.
[[nodiscard]] std::optional<QueueInfo> describe_queue(const TopicRecord* record);
void add_figures(QueueInfo& info, const queue::Figures& figures);
// Of the measured queues.
void add_queue_metrics(const std::vector<QueueInfo>& queues, std::vector<Metric>& metrics);

}  // namespace boato
