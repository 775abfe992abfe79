// SPDX-License-Identifier: Apache-2.0
// The members of Peer that concern queues, and those of Queue and Lease that may wait.
#include "node/engine/api/queue.hpp"

#include <boato/queue.hpp>

#include "node/engine/api/queue_events.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "node/host/api/peer_impl.hpp"

namespace boato {

namespace {

template <class Submit>
Result<void> await_decision(const LeaseState* lease, Duration within, Submit submit) {
  const auto answer = std::make_shared<Answer<Result<void>>>();
  submit([answer](const Result<void>& result) { answer->give(result); });
  if (auto result = await_answer(*answer, steady_after(within))) return *result;
  return lease->queue->timeout_error("the queue has not decided in time; the outcome is unknown");
}

Result<void> settle_and_wait(LeaseState* lease, queue::Action action, Duration duration, Duration within) {
  return await_decision(lease, within,
                        [&](Lease::Done done) { submit_settle(lease, action, duration, std::move(done)); });
}

}  // namespace

Result<Queue> Peer::queue(std::string_view name, std::optional<QueueOptions> options, Duration within) {
  return await_call(*impl_->common,
                    queue_by_name_call(*impl_->common, std::string{name}, std::move(options), within));
}

void Peer::queue_async(std::string_view name, std::optional<QueueOptions> options, Duration within,
                       Completion<Queue> done) {
  start_call(*impl_->common,
             queue_by_name_call(*impl_->common, std::string{name}, std::move(options), within),
             std::move(done));
}

Result<void> Peer::remove_queue(std::string_view name) {
  return await_call(*impl_->common, remove_queue_call(*impl_->common, std::string{name}));
}

void Peer::remove_queue_async(std::string_view name, Completion<void> done) {
  start_call(*impl_->common, remove_queue_call(*impl_->common, std::string{name}), std::move(done));
}

std::vector<QueueInfo> Peer::queues() const {
  return await_list(*impl_->common, list_queues_call(*impl_->common));
}

void Peer::queues_async(Completion<std::vector<QueueInfo>> done) const {
  start_call(*impl_->common, list_queues_call(*impl_->common), std::move(done));
}

Result<Publication> Queue::put(Bytes payload, const PutOptions& options) {
  return put_message(handle_, payload, options, publish_waits());
}

Result<Publication> Queue::try_put(Bytes payload, const PutOptions& options) {
  return put_message(handle_, payload, options, publish_waits(false));
}

Result<Lease> Queue::get(Duration within) {
  if (!handle_) return empty_queue();
  return await_call(handle_->peer(), get_call(handle_, within));
}

Result<QueueInfo> Queue::info(Duration within) const {
  if (!handle_) return empty_queue();
  return await_call(handle_->peer(), info_call(handle_, within));
}

Result<std::uint64_t> Queue::poll(Duration within) const {
  if (!handle_) return empty_queue();
  return await_call(handle_->peer(), poll_call(handle_, within));
}

Result<void> Lease::ack(Duration within) {
  return settle_and_wait(state_.get(), queue::Action::ack, {}, within);
}

Result<void> Lease::ack_and_put(const Queue& next, Bytes payload, const PublishOptions& options,
                                Duration within) {
  return await_decision(state_.get(), within, [&](const Done& done) {
    submit_ack_and_put(state_.get(), next, payload, options, done);
  });
}

Result<void> Lease::nack(Duration delay, Duration within) {
  return settle_and_wait(state_.get(), queue::Action::nack, delay, within);
}

Result<void> Lease::extend(Duration by, Duration within) {
  return settle_and_wait(state_.get(), queue::Action::extend, by, within);
}

Result<void> Lease::detach(Duration within) {
  return settle_and_wait(state_.get(), queue::Action::detach, {}, within);
}

}  // namespace boato
