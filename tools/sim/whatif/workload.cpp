// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/workload.hpp"

#include "node/engine/api/name_calls.hpp"
#include "overlay/wire/contract.hpp"
#include "tools/sim/process/sim_engine.hpp"
#include "tools/sim/whatif/deployment.hpp"

#include <algorithm>
#include <utility>

namespace boato::sim {
namespace {

constexpr Duration opening_step_max = std::chrono::seconds{90}, call_within = std::chrono::seconds{20};
constexpr Duration poll_interval = std::chrono::seconds{1}, record_spread = std::chrono::seconds{5};
constexpr double batch_interval_max_s = 1e6;

std::optional<Contract> declaration_of(const PlannedTopic& topic) {
  Contract contract = topic.contract;
  if (wire::has_replicas(contract) && !topic.replicas.empty()) {
    contract.replicas = static_cast<std::uint32_t>(topic.replicas.size());
    contract.place = placement_on(topic.replicas);
  }
  return contract == Contract{} ? std::nullopt : std::optional{contract};
}

// A member is best, because the creator stays in the roster for a while. A leaf has no node register.
std::uint32_t creator_of(const PlannedTopic& topic, const PeerTable& peers) {
  std::vector<std::uint32_t> members;
  members.reserve(topic.publishers.size() + topic.replicas.size() + topic.subscribers.size());
  for (const PlannedPublisher& publisher : topic.publishers) members.push_back(publisher.machine);
  members.insert(members.end(), topic.replicas.begin(), topic.replicas.end());
  for (const PlannedSubscriber& subscriber : topic.subscribers) members.push_back(subscriber.machine);
  return std::ranges::min(members, {}, [&](std::uint32_t member) { return peers[member].self().is_leaf(); });
}

std::string predicate_of(MarkRange marks) {
  const std::string mark{mark_attribute};
  if (marks.size() == 0) return mark + " = 0";
  return mark + " >= " + std::to_string(marks.first) + " AND " + mark + " < " + std::to_string(marks.end);
}

}  // namespace

std::string simulated_name(std::size_t topic) { return "t" + std::to_string(topic); }

Workload::Workload(World& world, const LoadPlan& plan)
    : world_{world}, plan_{plan}, rng_{Rng{world.cluster().options.seed}.fork("workload")} {
  for (const PlannedTopic& topic : plan.topics()) {
    const std::size_t index = channels_.size(), first_reader = readers_.size();
    for (const PlannedSubscriber& subscriber : topic.subscribers) readers_.push_back({index, subscriber});
    for (const PlannedPublisher& publisher : topic.publishers) {
      writers_.push_back({index, publisher});
      payload_.resize(std::max(payload_.size(), publisher.payload_bytes));
    }
    channels_.push_back(
        {declaration_of(topic), creator_of(topic, world.peers()), first_reader, readers_.size()});
  }
}

template <class T>
void Workload::insist(std::uint32_t machine, std::size_t topic,
                      const std::function<ApiCall<T>(PeerCommon&)>& call,
                      const std::function<void(T)>& done) {
  if (!world_.peer(machine).up()) return;
  PeerCommon& peer = api_of(world_.peer(machine));
  start_call<T>(peer, call(peer), [this, machine, topic, call, done](Result<T> result) {
    if (result) return done(std::move(*result));
    channels_[topic].failure = to_string(result.error().code);
    if (world_.now() < give_up_at_)
      world_.at(world_.now() + poll_interval,
                [this, machine, topic, call, done] { insist<T>(machine, topic, call, done); });
  });
  world_.finish_step(machine);
}

void Workload::await(const std::function<bool()>& condition) {
  give_up_at_ = world_.now() + opening_step_max;
  while (world_.now() < give_up_at_ && !condition()) world_.run_until(world_.now() + poll_interval);
}

bool Workload::knows_replicas(std::size_t topic) const {
  const Channel& channel = channels_[topic];
  if (!channel.contract || channel.contract->place.empty()) return true;
  const SimPeer& creator = world_.peer(channel.creator);
  return creator.core().count_replicas_for(creator.now(), simulated_name(topic), *channel.contract) >=
         channel.contract->replicas;
}

void Workload::open_topic(std::uint32_t machine, std::size_t topic, const std::function<void(Topic)>& done) {
  const auto call = [this, topic](PeerCommon& peer) {
    return open_name_call(peer, simulated_name(topic), channels_[topic].contract, call_within);
  };
  insist<Topic>(machine, topic, call, done);
}

void Workload::subscribe(std::size_t index) {
  const auto call = [this, index](PeerCommon& peer) {
    const Reader& reader = readers_[index];
    SubscribeOptions options;
    if (reader.plan.has_filter) options.where = predicate_of(reader.plan.marks);
    return subscribe_name_call(peer, simulated_name(reader.topic), options,
                               [this, index](const Item& item) { on_item(index, item); });
  };
  insist<Subscription>(
      readers_[index].plan.machine, readers_[index].topic, call,
      [this, index](Subscription given) { readers_[index].subscription = std::move(given); });
}

Assumptions Workload::open() {
  std::size_t informed = 0;
  await([&] {
    while (informed < channels_.size() && knows_replicas(informed)) ++informed;
    return informed == channels_.size();
  });

  for (std::size_t topic = 0; topic < channels_.size(); ++topic)
    open_topic(channels_[topic].creator, topic,
               [this, topic](const Topic&) { channels_[topic].exists = true; });
  await([this] { return std::ranges::all_of(channels_, &Channel::exists); });
  world_.run_until(world_.now() + record_spread);

  Assumptions omitted;
  for (std::size_t topic = 0; topic < channels_.size(); ++topic)
    if (!channels_[topic].exists)
      omitted.push_back("the topic " + plan_.topics()[topic].name +
                        " is left out, because it cannot be created: " + channels_[topic].failure);
  std::erase_if(writers_, [this](const Writer& writer) { return !channels_[writer.topic].exists; });
  for (Writer& writer : writers_)
    open_topic(writer.plan.machine, writer.topic,
               [&writer](Topic handle) { writer.handle = std::move(handle); });
  for (std::size_t reader = 0; reader < readers_.size(); ++reader)
    if (channels_[readers_[reader].topic].exists) subscribe(reader);
  await([this] {
    const auto is_ready = [this](const Reader& reader) {
      return reader.is_ready || !channels_[reader.topic].exists;
    };
    return std::ranges::all_of(writers_, [](const Writer& writer) { return writer.handle.has_value(); }) &&
           std::ranges::all_of(readers_, is_ready);
  });
  return omitted;
}

void Workload::on_item(std::size_t index, const Item& item) {
  Reader& reader = readers_[index];
  if (const auto* status = std::get_if<Status>(&item); status && status->kind == Status::Kind::ready)
    reader.is_ready = true;
  const auto* event = std::get_if<Event>(&item);
  const SimPeer& peer = world_.peer(reader.plan.machine);
  if (!event || !tally_ || event->id().publisher == peer.id()) return;
  // All wall clocks agree.
  const Duration age =
      Duration{static_cast<Duration::rep>(peer.clock().wall_us())} - event->time().time_since_epoch();
  tally_->on_delivered(world_.now() - age, world_.now(), index, event->hops());
}

void Workload::set_pace(Pace pace) {
  pace_ = pace;
  ++pace_changes_;
  constexpr std::uint64_t phases = 1'000'000;
  for (std::size_t writer = 0; writer < writers_.size(); ++writer)
    schedule_batch(writer, static_cast<double>(1 + rng_.below(phases)) / phases);
}

void Workload::schedule_batch(std::size_t index, double intervals) {
  const double rate = pace_.batches_per_s(writers_[index].plan);
  if (rate * batch_interval_max_s < 1) return;
  const auto wait = std::chrono::ceil<Duration>(std::chrono::duration<double>{intervals / rate});
  world_.at(world_.now() + wait, [this, index, changes = pace_changes_] {
    Writer& writer = writers_[index];
    if (changes != pace_changes_ || !world_.peer(writer.plan.machine).up()) return;
    for (writer.events_due += writer.plan.events_per_batch; writer.events_due >= 1; writer.events_due -= 1)
      publish_event(writer);
    world_.finish_step(writer.plan.machine);
    schedule_batch(index, 1);
  });
}

// An event that the peer refuses is missing at its subscribers like a lost one.
void Workload::publish_event(const Writer& writer) {
  const MarkRange all;
  const std::int64_t mark =
      all.first + static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(all.size())));
  if (writer.handle) {
    PublishOptions options;
    if (plan_.topics()[writer.topic].has_marks) options.attributes.push_back({mark_attribute, mark});
    std::ignore =
        TopicAccess::publish(*writer.handle, Bytes{payload_}.first(writer.plan.payload_bytes), options);
  }
  if (!tally_) return;
  tally_->on_published(world_.now());
  const Channel& channel = channels_[writer.topic];
  for (std::size_t index = channel.first_reader; index < channel.end_reader; ++index) {
    const PlannedSubscriber& reader = readers_[index].plan;
    if (reader.marks.contains(mark) && reader.machine != writer.plan.machine &&
        world_.peer(reader.machine).up())
      tally_->on_expected(world_.now(), index);
  }
}

}  // namespace boato::sim
