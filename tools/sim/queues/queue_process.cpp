// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_process.hpp"

namespace boato::sim {
namespace {

constexpr Duration process_tick = std::chrono::milliseconds{250};

}  // namespace

QueueProcess::QueueProcess(World& world, std::uint32_t peer, const QueuePlan& plan, QueueOracle& oracle,
                           Rng rng, std::function<void()> ending)
    : world_{world},
      peer_{peer},
      core_{world.peer(peer).core()},
      plan_{plan},
      oracle_{oracle},
      rng_{rng},
      ending_{std::move(ending)},
      outlet_{core_, world.slabs()},
      service_{plan.config, core_, port(), [this](const auto&... applied) { observe(applied...); }} {
  for (const QueueSpec& spec : plan.queues)
    queues_.push_back({queue::topic_of(spec.name),
                       spec.put_every > Duration{0} && rng_.chance(plan.user_share),
                       rng_.chance(plan.user_share), QueueFeed{oracle, queues_.size(), rng_.fork("feed")}});
}

queue::Port QueueProcess::port() {
  queue::Port port;
  port.open = [this](Time now, const std::string& topic) { return outlet_.open(now, topic); };
  port.create = [](Time, const std::string&, const Contract&) {};  // the plan names every queue
  port.publish = [this](TopicTag tag, Bytes operation, std::uint64_t keep_from) {
    return outlet_.add_operation(now_, tag, operation, keep_from);
  };
  port.lacks_room = [this](TopicTag) { return core_.memory_lacks_room(); };
  port.warn = [this](std::string_view event, const std::string& topic, std::string_view, std::uint64_t n) {
    if (world_.trace().logs())
      world_.trace().log(peer_, std::string{event} + " " + topic + " " + std::to_string(n));
    oracle_.on_warning(oracle_.index_of(queue::name_of(topic)), event);
  };
  return port;
}

void QueueProcess::observe(const queue::Context& context, const queue::State& state,
                           const queue::LogEvent& event, const queue::Changes& changes) {
  const std::size_t queue = oracle_.index_of(queue::name_of(context.topic));
  const std::uint64_t number = event.place.number;
  if (std::exchange(queues_[queue].applied, number) + 1 != number && number > 1) oracle_.count("restores");
  if (world_.trace().logs())
    world_.trace().log(peer_, "applies " + context.topic + " " + std::to_string(event.place.generation) +
                                  ":" + std::to_string(number) + ", operation " +
                                  std::to_string(queue::decode(event.bytes).index()) + " of peer " +
                                  std::to_string(world_.peers().index_of(event.stream.publisher)) +
                                  ", depth " + std::to_string(state.messages().size()));
  oracle_.on_applied(queue, core_.self().wall_us(now_), state, event, changes);
}

void QueueProcess::on_delivery(Time now, const Delivery& delivery) {
  now_ = now;
  if (delivery.reader != ReaderId{}) service_.on_delivery(now, delivery);
}

void QueueProcess::on_notice(const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::refused || notice.kind == TopicNotice::Kind::moved) {
    outlet_.forget(notice.topic);
    for (Attachment& attachment : queues_)
      if (attachment.tag == notice.topic) attachment.user.reset();
  }
  service_.on_notice(notice);
}

void QueueProcess::on_ordered(Time now, const OrderedNotice& ordered) {
  for (Attachment& attachment : queues_)
    if (attachment.user && attachment.tag == ordered.topic) attachment.user->on_ordered(ordered);
  service_.on_ordered(now, ordered);
}

queue::Keeper* QueueProcess::keeper(std::size_t queue) const {
  for (const auto& [tag, keeper] : service_.keepers())
    if (keeper->context().topic == queues_[queue].topic) return keeper.get();
  return nullptr;
}

QueueUser::Role QueueProcess::role_in(std::size_t queue) const {
  const Duration time = world_.now().time_since_epoch();
  if (time >= plan_.scenario.duration) return {.works = !resting_};
  return {queues_[queue].produces, queues_[queue].works && time >= plan_.queues[queue].workers_from, true};
}

void QueueProcess::use(Time now, std::size_t queue) {
  Attachment& attachment = queues_[queue];
  const QueueUser::Role role = role_in(queue);
  if (!attachment.user) {
    const auto tag = role.produces || role.works ? outlet_.open(now, attachment.topic) : std::nullopt;
    if (!tag) return;
    attachment.tag = *tag;
    attachment.user = std::make_unique<QueueUser>(
        oracle_, plan_.queues[queue], rng_.fork("user"),
        [this, tag](Bytes event) { return outlet_.add(*tag, queue::Message{event}.view()); });
  }
  queue::Client& client = service_.client(attachment.tag, attachment.topic);
  attachment.user->run(now, client, role);
  if (attachment.probe != 0) attachment.user->put_probe(now, client, std::exchange(attachment.probe, 0));
}

void QueueProcess::run(Time now) {
  now_ = now;
  if (now >= tick_at_) {
    tick_at_ = resting_ && outlet_.empty() ? now + 20 * process_tick : now + process_tick;
    std::erase_if(commands_, [now](const Command& command) { return command(now); });
    for (std::size_t queue = 0; queue < queues_.size(); ++queue)
      if (queue::Keeper* own = plan_.queues[queue].fed ? keeper(queue) : nullptr)
        queues_[queue].feed.run(std::min(world_.now(), Time{plan_.scenario.duration}), *own);
  }
  for (const DirectMessage& message : core_.take_direct()) service_.on_direct(now, message);
  for (std::size_t queue = 0; queue < queues_.size(); ++queue) use(now, queue);
  service_.run(now);
  outlet_.flush(now);
}

Time QueueProcess::next_deadline() const {
  if (finished_) return never;
  if (core_.has_direct()) return {};
  Time soonest = std::min(tick_at_, service_.next_deadline());
  for (const Attachment& attachment : queues_)
    if (attachment.user) soonest = std::min(soonest, attachment.user->next_deadline());
  return soonest;
}

void QueueProcess::finish(Time now) {
  now_ = now;
  finished_ = true;
  service_.finish(now);
  outlet_.flush(now);
}

}  // namespace boato::sim
