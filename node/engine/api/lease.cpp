// SPDX-License-Identifier: Apache-2.0
#include <boato/queue.hpp>

#include "node/engine/api/queue.hpp"
#include "node/engine/api/queue_events.hpp"
#include "node/engine/queues/queue_handle.hpp"

namespace boato {
namespace {

Error empty_lease() { return {Errc::closed, "this lease was moved from, or never initialised"}; }

void mark_settled(LeaseState& lease) {
  lease.settled = true;
  lease.on_drop.reset();
  if (lease.renewed) *lease.renewed = false;
  if (const auto open = std::exchange(lease.open_leases, nullptr)) open->fetch_sub(1);
}

Lease::Done on_delivery_thread(const LeaseState* lease, Lease::Done done) {
  if (!lease || !done) return done;
  return [delivery = lease->queue->peer().delivery, call = std::move(done)](const Result<void>& result) {
    delivery->post([call, result] { call(result); });
  };
}

void settle_later(LeaseState* lease, queue::Action action, Duration duration, Lease::Done done) {
  submit_settle(lease, action, duration, on_delivery_thread(lease, std::move(done)));
}

}  // namespace

void submit_settle(LeaseState* lease, queue::Action action, Duration duration, Lease::Done done) {
  std::optional<Error> refusal;
  if (!lease)
    refusal = empty_lease();
  else if (lease->settled)
    refusal = Error{Errc::fenced, "this lease is settled already"};
  else if (duration < Duration{0})
    refusal = Error{Errc::bad_config, "the duration must not be negative"};
  if (!refusal) {
    if (action != queue::Action::extend) mark_settled(*lease);
    QueueRequest request = SettleRequest{action, lease->id, duration, std::move(done)};
    if (lease->queue->submit(std::move(request))) return;
    // NOLINTNEXTLINE(bugprone-use-after-move): a refused request is not moved from
    const auto* refused = std::get_if<SettleRequest>(&request);
    if (refused && refused->done) refused->done(lease->queue->closed_error());
  } else if (done) {
    done(*refusal);
  }
}

void submit_ack_and_put(LeaseState* lease, const Queue& next, Bytes payload, const PublishOptions& options,
                        const Lease::Done& done) {
  const auto request = [&]() -> Result<void> {
    const auto& target = QueueAccess::handle(next);
    if (!lease || !target) return lease ? empty_queue() : empty_lease();
    if (lease->settled) return Error{Errc::fenced, "this lease is settled already"};
    if (options.ttl != Duration{0}) return Error{Errc::not_allowed, "ack_and_put takes no time to live"};
    auto event = encode_message(*lease->queue, payload, options);
    if (!event) return event.error();
    mark_settled(*lease);
    if (lease->queue->submit(AckAndPutRequest{lease->id, *target->name(), std::move(*event), done}))
      return {};
    return lease->queue->closed_error();
  };
  if (const auto submitted = request(); !submitted && done) done(submitted);
}

Lease::Lease() = default;
Lease::Lease(Lease&&) noexcept = default;

Lease& Lease::operator=(Lease&& other) noexcept {
  Lease replaced{std::move(other)};
  std::swap(state_, replaced.state_);
  return *this;
}

Lease::~Lease() {
  if (!state_) return;
  if (const auto action = state_->on_drop)
    submit_settle(state_.get(), *action, {}, {});
  else
    mark_settled(*state_);
}

const Event& Lease::event() const {
  static const Event none;
  return state_ ? state_->event : none;
}

std::uint32_t Lease::tries() const { return state_ ? state_->tries : 0; }
std::string Lease::id() const { return state_ ? lease_text(state_->id) : ""; }

void Lease::ack(Done done) { settle_later(state_.get(), queue::Action::ack, {}, std::move(done)); }

void Lease::ack_and_put(const Queue& next, Bytes payload, const PublishOptions& options, Done done) {
  submit_ack_and_put(state_.get(), next, payload, options, on_delivery_thread(state_.get(), std::move(done)));
}

void Lease::nack(Duration delay, Done done) {
  settle_later(state_.get(), queue::Action::nack, delay, std::move(done));
}

void Lease::release(Done done) { settle_later(state_.get(), queue::Action::release, {}, std::move(done)); }

void Lease::extend(Duration by, Done done) {
  settle_later(state_.get(), queue::Action::extend, by, std::move(done));
}

void Lease::let_expire() {
  if (state_ && state_->renewed) *state_->renewed = false;
}

void Lease::detach(Done done) { settle_later(state_.get(), queue::Action::detach, {}, std::move(done)); }

}  // namespace boato
