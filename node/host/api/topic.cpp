// SPDX-License-Identifier: Apache-2.0
// The members of Topic and Publication that may wait.
#include "node/engine/api/topic.hpp"

#include <boato/topic.hpp>

#include "node/host/api/blocking.hpp"
#include "node/host/api/outcomes.hpp"

#include <thread>

namespace boato {

namespace {

bool await_room(PeerCommon& peer, Outbox& outbox, std::size_t size, Duration within) {
  if (peer.pace) {
    const auto delay = peer.pace->reserve(peer.clock->now(), 1, size, within);
    if (!delay) return false;
    std::this_thread::sleep_for(*delay);
  }
  if (outbox.reserve(size)) return true;
  OutboxHub& hub = *peer.outboxes;
  bool is_reserved = false;
  const auto has_ended = [&] {
    is_reserved = hub.reserve_again(size);
    return is_reserved || hub.closed();
  };
  ChangeWait{hub.changes()}.until(has_ended, steady_after(within));
  return is_reserved;
}

}  // namespace

PublishWaits publish_waits(bool for_room) { return {for_room ? await_room : nullptr, await_call<void>}; }

// It waits at the receipt book itself, which saves a thread switch for each event.
Result<Receipt> Publication::wait(Duration within) const {
  const SteadyTime deadline = steady_after(within);
  while (ChangeSignal* awaited = within > Duration{0} ? TopicAccess::awaited_by(*this) : nullptr)
    if (!ChangeWait{*awaited}.until([&] { return TopicAccess::awaited_by(*this) != awaited; }, deadline))
      break;
  return TopicAccess::receipt(*this);
}

bool has_outcome(const Publication& publication) { return TopicAccess::awaited_by(publication) == nullptr; }

void on_outcome(const Publication& publication, std::function<void(const Result<Receipt>&)> done) {
  TopicAccess::on_outcome(publication, std::move(done));
}

Result<Publication> Topic::publish(Bytes payload, const PublishOptions& options) {
  return TopicAccess::publish(*this, payload, options, publish_waits());
}

Result<Publication> Topic::try_publish(Bytes payload, const PublishOptions& options) {
  return TopicAccess::publish(*this, payload, options, publish_waits(false));
}

Result<Publication> Topic::publish_all(std::span<const BatchEvent> events, const PublishOptions& options) {
  std::unique_ptr<PendingBatch> waiting;
  if (auto result = begin_batch(*this, events, options, waiting)) return std::move(*result);
  return await_call(*handle_->peer, finish_batch(std::move(waiting), options));
}

std::vector<Member> Topic::members() const {
  if (!handle_) return {};
  return await_list(*handle_->peer, common_members_call(*this));
}

Result<void> Topic::wait_members(std::size_t count, Duration within) {
  if (!handle_) return peer_closed_error();
  return await_call(*handle_->peer, wait_common_members_call(*this, count, within));
}

Result<LogPage> Topic::read(std::uint64_t first, std::size_t bytes_max, Duration within) const {
  if (auto error = check_one_log(*this)) return *error;
  return await_call(*handle_->peer, read_call(handle_, first, bytes_max, within));
}

Result<LogBounds> Topic::bounds(std::optional<WallTime> time, Duration within) const {
  if (auto error = check_one_log(*this)) return *error;
  return await_call(*handle_->peer, bounds_call(handle_, time, within));
}

}  // namespace boato
