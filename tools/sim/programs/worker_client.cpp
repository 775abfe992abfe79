// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/worker_client.hpp"

#include "node/engine/api/name_calls.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "tools/sim/programs/event_clients.hpp"

namespace boato::sim {

void WorkOracle::on_taken(WorkKind kind, std::uint64_t event) {
  stage_.count(kind == WorkKind::group ? "group_deliveries" : "leases");
  taken_.insert(event);
  // "A lease can expire on its way to a consumer". Its worker acknowledges it, and must be refused.
  if (is_confirmed(event)) stage_.excuse("ended_lease_arrives_late");
}

void WorkOracle::on_confirmed(std::uint64_t event) {
  if (!confirmed_.insert(event).second)
    stage_.violation("reworked", "two leases of event " + std::to_string(event) + " are acknowledged");
}

void WorkOracle::check_end() {
  for (const WorkKind kind : {WorkKind::group, WorkKind::bound_queue})
    for (const std::uint64_t event : events_.acknowledged_in(topic_of(kind)))
      if (!taken_.contains(event))
        stage_.violation("unworked", "no worker gets event " + std::to_string(event) + " of " +
                                         std::string{topic_of(kind).name});
}

Async<> WorkerClient::run() {
  const auto declare = [this] {
    return declare_event_topic(peer_, WorkOracle::topic_of(kind_), stage_.plan().signing);
  };
  const auto begin = [this] { return kind_ == WorkKind::group ? join_group() : consume_queue(); };
  co_await insist<Topic>("declare a topic", declare);
  subscription_ = co_await insist<Subscription>("begin to work", begin);
}

ApiCall<Subscription> WorkerClient::join_group() {
  const auto handler = [this](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) oracle_.on_taken(kind_, number_in(event->text()));
  };
  return subscribe_name_call(peer_, std::string{WorkOracle::topic_of(kind_).name},
                             {.from = Start::beginning(), .group = "workers"}, handler);
}

ApiCall<Subscription> WorkerClient::consume_queue() {
  const std::optional<QueueOptions> options{{.durability = Durability::disk,
                                             .tries_max = 0,
                                             .pattern = std::string{WorkOracle::topic_of(kind_).name},
                                             .from = Start::beginning()}};
  auto queue = co_await queue_by_name_call(peer_, "jobs", options, patience);
  if (!queue) co_return queue.error();
  co_return queue->notify([this](Lease lease) { on_lease(std::move(lease)); }, 8);
}

void WorkerClient::on_lease(Lease lease) {
  const std::uint64_t event = number_in(lease.event().text());
  oracle_.on_taken(kind_, event);
  if (stage_.is_working() && !oracle_.is_confirmed(event) && rng_.chance(0.1))
    return lease.nack(Duration{0}, Lease::Done{});
  lease.ack([&oracle = oracle_, event](const Result<void>& decided) {
    if (decided) oracle.on_confirmed(event);
  });
}

}  // namespace boato::sim
