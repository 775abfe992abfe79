// SPDX-License-Identifier: Apache-2.0
#include "node/engine/queues/local_queues.hpp"

#include "node/engine/base/engine_observer.hpp"
#include "node/engine/queues/binding.hpp"
#include "node/engine/queues/descriptions.hpp"
#include "node/engine/queues/open_queue.hpp"
#include "node/engine/queues/operation_outlet.hpp"
#include "overlay/access/access_table.hpp"
#include "overlay/queue/service.hpp"

namespace boato {

LocalQueues::LocalQueues(const std::shared_ptr<PeerCommon>& common, PeerCore& core, LocalTopics& topics,
                         HostLog& log, const queue::Config& config, std::function<bool(TopicTag)> lacks_room)
    : core_{core},
      topics_{topics},
      pokes_{std::make_shared<QueuePokes>()},
      outlet_{std::make_unique<OperationOutlet>(common, core, topics)} {
  queue::Port port;
  port.open = [this](Time now, const std::string& topic) { return outlet_->open(now, topic); };
  port.create = [this](Time now, const std::string& topic, const Contract& contract) {
    outlet_->create(now, topic, contract);
  };
  port.publish = [this](TopicTag tag, Bytes operation, std::uint64_t keep_from) {
    return outlet_->publish(tag, operation, keep_from);
  };
  port.lacks_room = std::move(lacks_room);
  port.warn = [this, &log](std::string_view event, const std::string& topic, std::string_view reason,
                           std::uint64_t n) {
    log.line(now_, LinkId{}, event, {.level = "warn", .topic = topic, .reason = reason, .n = n});
    observer_->on_queue_warning(topic, event);
  };
  service_ = std::make_unique<queue::Service>(
      config, core, std::move(port),
      [this](const auto&... applied) { observer_->on_queue_event(applied...); },
      queue::Service::Hooks{std::bind_front(&LocalQueues::run_handle, this),
                            std::bind_front(&LocalQueues::run_binding, this),
                            std::bind_front(&LocalQueues::end_binding, this)});
}

LocalQueues::~LocalQueues() = default;

std::shared_ptr<QueueHandle> LocalQueues::open(std::shared_ptr<TopicHandle> topic) {
  const TopicTag tag = topic->tag;
  if (const auto known = open_.find(tag); known != open_.end()) return known->second->handle();
  std::optional<QueueInfo> info = describe_queue(core_.directory().find(tag));
  if (!info || topic->gone) return nullptr;
  outlet_->adopt(topic);
  service_->client(tag, topic->name);
  auto handle = std::make_shared<QueueHandle>(std::move(topic), std::move(info->name),
                                              std::move(info->options), pokes_);
  open_.emplace(tag, std::make_unique<OpenQueue>(handle));
  return handle;
}

std::vector<QueueInfo> LocalQueues::list(Time now) const {
  std::vector<QueueInfo> queues;
  core_.directory().each([&](const TopicRecord& record) {
    std::optional<QueueInfo> info = describe_queue(&record);
    if (!info) return;
    if (const queue::Keeper* own = keeper(record.tag); own && own->serving())
      add_figures(*info, own->figures(now));
    queues.push_back(std::move(*info));
  });
  std::ranges::sort(queues, {}, &QueueInfo::name);
  return queues;
}

queue::Keeper* LocalQueues::keeper(TopicTag tag) const {
  const auto found = service_->keepers().find(tag);
  return found == service_->keepers().end() ? nullptr : found->second.get();
}

bool LocalQueues::on_delivery(Time now, const Delivery& delivery) {
  return delivery.reader != ReaderId{} && service_->on_delivery(now, delivery);
}

bool LocalQueues::on_gap(const GapNotice& gap) const { return service_->on_gap(gap); }

bool LocalQueues::on_notice(const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::refused || notice.kind == TopicNotice::Kind::moved) {
    if (auto open = open_.extract(notice.topic)) {
      const std::string& name = *open.mapped()->handle()->name();
      open.mapped()->close({Errc::no_such, notice.kind == TopicNotice::Kind::moved
                                               ? "another declaration of the queue " + name + " has won"
                                               : "the queue " + name + " was removed"});
    }
    end_binding(notice.topic);
    outlet_->forget(notice.topic);
  }
  return service_->on_notice(notice);
}

void LocalQueues::on_ordered(Time now, const OrderedNotice& ordered) {
  outlet_->on_ordered(ordered);
  service_->on_ordered(now, ordered);
}

bool LocalQueues::on_direct(Time now, const DirectMessage& message) {
  if (message.service != wire::Service::queue_keeper && message.service != wire::Service::queue_client)
    return false;
  service_->on_direct(now, message);
  return true;
}

Time LocalQueues::run_handle(Time now, queue::Client& client) {
  if (const auto open = open_.find(client.context().tag); open != open_.end())
    return open->second->run(now, client);
  client.output() = {};  // it only forwards
  return never;
}

void LocalQueues::run_binding(Time now, queue::Keeper& keeper) {
  if (keeper.state().settings().pattern.empty()) return;
  const TopicTag tag = keeper.context().tag;
  auto at = bindings_.find(tag);
  if (at == bindings_.end()) {
    std::optional<QueueInfo> info = describe_queue(core_.directory().find(tag));
    if (!info) return;
    const auto wake = [this, tag] {
      if (queue::Keeper* own = this->keeper(tag)) own->wake();
    };
    at =
        bindings_.emplace(tag, std::make_unique<Binding>(core_, topics_, std::move(info->options), tag, wake))
            .first;
  }
  at->second->run(now, keeper);
}

void LocalQueues::end_binding(TopicTag tag) {
  if (auto binding = bindings_.extract(tag)) ended_bindings_.push_back(std::move(binding.mapped()));
}

// The sources of a binding depend on the declared topics and on the grants.
void LocalQueues::follow_sources(Time now) {
  const std::uint64_t revision = core_.directory().declarations_revision() + core_.access().digest();
  if (now < follow_sources_at_ || std::exchange(sources_revision_, revision) == revision) return;
  follow_sources_at_ = now + std::chrono::seconds{1};
  for (const auto& [tag, binding] : bindings_) binding->review_sources();
}

void LocalQueues::run(Time now) {
  now_ = now;
  for (const TopicTag tag : pokes_->take())
    if (const auto client = service_->clients().find(tag); client != service_->clients().end())
      client->second->wake();
  follow_sources(now);
  const auto stop_ended = [&] {
    for (const auto& binding : std::exchange(ended_bindings_, {})) binding->stop(now);
  };
  stop_ended();
  service_->run(now);
  stop_ended();
}

Time LocalQueues::next_deadline() const { return service_->next_deadline(); }

void LocalQueues::end_forbidden() {
  for (const auto& [tag, open] : open_) {
    const QueueHandle& queue = *open->handle();
    const OwnRights& rights = queue.peer().rights;
    auto allowed = rights.check(Right::publish, queue.topic()->name);
    if (allowed && !queue.options().pattern.empty())
      allowed = rights.check(Right::subscribe, queue.options().pattern);
    if (!allowed) open->stop_taking(allowed.error());
  }
}

void LocalQueues::begin_close(Time now) {
  for (const auto& [tag, open] : open_) open->stop_taking({Errc::closed, "the peer is closed"});
  run(now);
  service_->finish(now);
}

bool LocalQueues::is_finishing() const {
  return std::ranges::any_of(service_->clients(), [this](const auto& entry) {
    const auto open = open_.find(entry.first);
    return open != open_.end() && entry.second->is_finishing() &&
           !open->second->handle()->topic()->receipts->minority();
  });
}

std::uint64_t LocalQueues::unordered_operations() const { return outlet_->unordered(); }

void LocalQueues::close() {
  for (const auto& [tag, open] : open_) open->close({Errc::closed, "the peer is closed"});
}

void LocalQueues::check_limits(TightLimits& limits) const {
  for (const auto& [tag, keeper] : service_->keepers()) keeper->check_limits(limits);
}

}  // namespace boato
