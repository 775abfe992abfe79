// SPDX-License-Identifier: Apache-2.0
#include "node/engine/local_services.hpp"

#include "node/engine/keys/key_service.hpp"

#include <algorithm>

namespace boato {

LocalServices::LocalServices(const std::shared_ptr<PeerCommon>& common, PeerCore& core, HostLog& log,
                             DropTable& drops, std::size_t memory_max, const queue::Config& queues,
                             std::function<bool(TopicTag)> lacks_room, Rng rng)
    : common_{*common},
      log_{log},
      topics_{*common, core, log, drops},
      queues_{std::make_unique<LocalQueues>(common, core, topics_, log, queues, std::move(lacks_room))},
      keys_{std::make_unique<KeyService>(core, memory_max / 2)},
      requests_{std::make_unique<LocalRequests>(common, core, rng)} {}

LocalServices::~LocalServices() = default;

void LocalServices::on_notice(Time now, TopicNotice&& notice) {
  // Subscribers get the events of the former contract before they are told of the new one.
  if (notice.kind == TopicNotice::Kind::moved) dispatch_until(now, leading_gaps() + notice.deliveries_before);
  if (notice.reader != ReaderId{})
    pending_.emplace_back(std::move(notice));  // behind the events it speaks of
  else
    dispatch(now, notice);
}

void LocalServices::flush(Time now) {
  dispatch_until(now, pending_.size());
  pending_.clear();
  dispatched_ = 0;
}

// The gap notices of readers precede all deliveries of a drain.
std::size_t LocalServices::leading_gaps() const {
  return static_cast<std::size_t>(std::ranges::count_if(pending_, [](const auto& item) {
    const auto* notice = std::get_if<TopicNotice>(&item);
    return notice && notice->kind == TopicNotice::Kind::absent;
  }));
}

void LocalServices::dispatch_until(Time now, std::size_t end) {
  while (dispatched_ < end)
    std::visit([&](const auto& item) { dispatch(now, item); }, pending_[dispatched_++]);
}

void LocalServices::dispatch(Time now, const Delivery& delivery) {
  if (keys_->server().on_delivery(delivery)) return;
  if (!queues_->on_delivery(now, delivery)) topics_.on_delivery(delivery);
}

void LocalServices::dispatch(Time now, const TopicNotice& notice) {
  if (keys_->server().on_notice(now, notice)) return;
  if (!queues_->on_notice(notice)) topics_.on_notice(now, notice);
}

void LocalServices::dispatch(Time now, const GapNotice& gap) {
  if (keys_->server().on_gap(gap) || queues_->on_gap(gap)) return;
  const std::uint64_t events = gap.last.raw() - gap.first.raw() + 1;
  if (gap.reason != GapReason::not_for_you && gap.reason != GapReason::repeated)
    log_.line(now, LinkId{}, "gap.lost", {.level = "warn", .peer = &gap.publisher, .n = events});
  topics_.on_gap(gap);
}

void LocalServices::on_ordered(Time now, const OrderedNotice& ordered) {
  topics_.on_ordered(ordered);
  queues_->on_ordered(now, ordered);
}

bool LocalServices::on_direct(Time now, const DirectMessage& message) {
  return requests_->on_direct(now, message) || queues_->on_direct(now, message) ||
         topics_.on_direct(now, message) || keys_->on_direct(now, message);
}

bool LocalServices::step(Time now) {
  queues_->run(now);
  requests_->step(now);
  keys_->step(now);
  return topics_.publish(now);
}

Time LocalServices::next_deadline() const {
  return std::min({topics_.next_deadline(), queues_->next_deadline(), requests_->next_deadline(),
                   keys_->next_deadline()});
}

void LocalServices::end_forbidden(Time now) {
  topics_.end_forbidden(now);
  queues_->end_forbidden();
  requests_->end_forbidden(now);
}

void LocalServices::check_limits(TightLimits& limits) {
  const ReadBudget& readers = *common_.read_budget;
  limits.check("subscriptions (limits.subscriptions_max)", topics_.subscriptions().feeds().size(),
               common_.subscriptions_max);
  limits.check("indexed keys (node.memory_max)", keys_->server().keys(), keys_->server().keys_max());
  limits.check("bytes for readers (node.memory_max)", readers.used, readers.bytes_max);
  queues_->check_limits(limits);
  requests_->check_limits(limits);
}

void LocalServices::close() {
  requests_->close();
  requests_.reset();
  queues_->close();
  queues_.reset();
  topics_.close();
}

}  // namespace boato
