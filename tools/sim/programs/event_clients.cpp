// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/event_clients.hpp"

#include "node/engine/api/group.hpp"
#include "node/engine/api/name_calls.hpp"
#include "node/engine/delivery/item_source.hpp"
#include "tools/sim/process/sim_ports.hpp"

namespace boato::sim {

namespace {

ApiCall<Topic> declare_group(PeerCommon& peer, std::string name) {
  const GroupOptions options;
  const auto created = co_await create_group_call(peer, name, options);
  if (!created) co_return created.error();
  co_return co_await open_group_call(peer, name);
}

}  // namespace

ApiCall<Topic> declare_event_topic(PeerCommon& peer, const EventTopicSpec& spec, Signing signing) {
  if (!spec.group.empty()) return declare_group(peer, std::string{spec.group});
  if (spec.partitions == 0)
    return open_name_call(peer, std::string{spec.name}, spec.contract(signing), Client::patience);
  return declare_partitions_call(peer, std::string{spec.name}, spec.partitions, spec.contract(signing),
                                 Client::patience);
}

Async<> EventPublisher::run() {
  const auto declare = [this] { return declare_event_topic(peer_, spec_, stage_.plan().signing); };
  const Topic topic = co_await insist<Topic>("declare a topic", declare);
  while (stage_.is_working()) {
    for (std::uint64_t left = rng_.chance(0.2) ? 1 + rng_.below(8) : 1; left > 0; --left) publish(topic);
    co_await rest(2);
  }
}

void EventPublisher::publish(const Topic& topic) {
  const std::uint64_t event = oracle_.next_event();
  const std::string payload = std::to_string(event), key = EventOracle::key_of(event);
  PublishOptions options{.attributes = {{"rest", EventOracle::rest_of(event)}}, .key = key};
  options.on_receipt = [&oracle = oracle_, event](const Result<Receipt>& receipt) {
    oracle.on_receipt(event, receipt);
  };
  const auto sent = TopicAccess::publish(topic, bytes(payload), options);
  if (sent) {
    stage_.log(process_, "publishes event " + payload);
    return oracle_.on_published(process_, spec_, *sent);
  }
  stage_.count("refusals");
  if (stage_.is_calm())
    stage_.violation("resume", who() + " cannot publish in " + topic.name() + ": " + sent.error().detail);
}

EventSubscriber::EventSubscriber(const Context& context, EventOracle& oracle, const std::string& name,
                                 Rng habits)
    : Client{context}, oracle_{oracle} {
  if (habits.chance(0.85)) wanted_.topic = &event_topics.at(habits.below(event_topics.size()));
  wanted_.is_filtered = habits.chance(0.3) && !is_member();
  is_polled_ = habits.chance(0.3) || is_member();
  is_slow_ = habits.chance(0.3);
  is_hasty_ = Rng{habits}.fork("haste").chance(0.6) && process_.start > 1 && !is_member();
  if (wanted_.is_filtered) options_.where = event_filter;
  if (is_slow_) options_.queue_bytes_max = 600;
  wanted_.label = name + " (" + std::string{wanted_.topic ? wanted_.topic->name : all_event_topics} +
                  (wanted_.is_filtered ? ", filtered" : "") + (is_polled_ ? ", polled" : "") +
                  (is_slow_ ? ", slow" : "");
  if (wanted_.topic && wanted_.topic->durability == Durability::disk) choose_start(name, habits);
  is_hasty_ = is_hasty_ && !wanted_.first_number;
  if (options_.durable.empty()) wanted_.label += ", process " + std::to_string(process_.start);
  wanted_.label += ')';
}

void EventSubscriber::choose_start(const std::string& name, Rng& habits) {
  if (habits.chance(0.3)) return;
  wanted_.first_number = 1;
  options_.from = Start::beginning();
  if (wanted_.topic->order == Order::total && habits.chance(0.4)) {
    wanted_.first_number = 2 + habits.below(10);
    options_.from = Start::number(*wanted_.first_number);
  }
  wanted_.label += ", from " + std::to_string(*wanted_.first_number);
  if (habits.chance(0.5)) return;
  options_.durable = name;
  options_.commit = habits.chance(0.3) ? Commit::before : Commit::after;
  wanted_.may_repeat = options_.commit == Commit::after;
  wanted_.may_skip = options_.commit == Commit::before;
  wanted_.label += wanted_.may_skip ? ", at most once" : ", at least once";
}

Async<> EventSubscriber::run() {
  for (const EventTopicSpec& spec : event_topics) {
    const auto declare = [&] { return declare_event_topic(peer_, spec, stage_.plan().signing); };
    // A first use of the name would make an implicit topic, which partitions cannot replace.
    const bool must_declare = spec.partitions > 0 && wanted_.topic == &spec && !oracle_.is_declared(spec);
    if (must_declare || (!is_hasty_ && (!wanted_.topic || wanted_.topic == &spec)))
      co_await insist<Topic>("declare a topic", declare);
  }
  if (!is_hasty_) co_await rest(10);
  reading_ = &oracle_.begin_reading(process_, wanted_);
  const auto subscribe = [this] {
    reading_->called_at = stage_.now();
    reading_->called_on = WallTime{Duration{static_cast<Duration::rep>(peer_.clock->wall_us())}};
    if (is_member()) return join_group_call(peer_, std::string{wanted_.topic->group}, patience);
    std::function<void(const Item&)> handler;
    if (!is_polled_) handler = [this](const Item& item) { on_item(item); };
    return subscribe_name_call(peer_, std::string{wanted_.topic ? wanted_.topic->name : all_event_topics},
                               options_, handler);
  };
  subscription_ = co_await insist<Subscription>("subscribe", subscribe);
  if (is_member()) oracle_.on_ready(*reading_, std::string{wanted_.topic->name});
  if (is_polled_) co_await poll();
  while (is_slow_ && stage_.is_working()) {
    co_await rest(5);
    subscription_.resume();
  }
}

void EventSubscriber::on_item(const Item& item) {
  oracle_.on_item(*reading_, item);
  if (is_slow_ && stage_.is_working() && rng_.chance(0.2)) subscription_.pause();
}

Async<> EventSubscriber::poll() {
  ItemSource& source = *SubscriptionAccess::source(subscription_);
  const auto flag = std::dynamic_pointer_cast<SimFlag>(source.flag());
  PendingCalls& calls = peer_.engine->calls();
  for (;;) {
    co_await calls.sleep_until(peer_.engine->now());
    co_await calls.until([&] { return flag->is_up(); });
    const auto items = source.take_items(1 + rng_.below(8));
    if (!items && items.error().code != Errc::would_block)
      co_return stage_.violation("resume", wanted_.label + " ends: " + items.error().detail);
    if (!items) {
      const auto stored = co_await source.commit_ahead();
      if (stored) continue;
      stage_.log(process_, wanted_.label + " cannot commit: " + stored.error().detail);
      auto pause = stage_.is_working() ? rest() : sleep(std::chrono::seconds{1});
      co_await pause;
      continue;
    }
    for (const Item& item : *items) oracle_.on_item(*reading_, item);
    if (is_slow_ && stage_.is_working() && rng_.chance(0.3)) co_await rest(5);
  }
}

}  // namespace boato::sim
