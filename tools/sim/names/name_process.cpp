// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/names/name_process.hpp"

#include "overlay/membership/directory.hpp"

namespace boato::sim {
namespace {

constexpr Duration name_tick = std::chrono::milliseconds{100};
constexpr Duration name_publish_every = std::chrono::seconds{2};
constexpr Duration name_removal_within = std::chrono::seconds{5};

}  // namespace

NameProcess::NameProcess(World& world, std::uint32_t peer, const NamePlan& plan, NameOracle& oracle, Rng rng)
    : world_{world},
      peer_{peer},
      core_{world.peer(peer).core()},
      plan_{plan},
      oracle_{oracle},
      rng_{rng},
      outlet_{core_, world.slabs()} {
  for (const std::string& name : plan.names) uses_.push_back({name});
}

void NameProcess::on_notice(const TopicNotice& notice) {
  if (notice.kind != TopicNotice::Kind::refused && notice.kind != TopicNotice::Kind::moved) return;
  outlet_.forget(notice.topic);
  unacknowledged_.erase(notice.topic);
}

void NameProcess::on_ordered(Time /*now*/, const OrderedNotice& ordered) {
  const TopicRecord* record = core_.directory().find(ordered.topic);
  if (!record) return;
  std::map<Seq, Time>& waiting = unacknowledged_[ordered.topic];
  for (auto at = waiting.lower_bound(ordered.first); at != waiting.end() && at->first <= ordered.last;) {
    oracle_.on_acknowledged(world_.now(), {record->name, record->life, record->genesis_hash}, at->second);
    at = waiting.erase(at);
  }
}

void NameProcess::create(Time now, const NameUse& use) {
  const auto tag = core_.open_topic(now, use.name, plan_.contract, Use::publish);
  if (tag) world_.trace().log(peer_, "creates " + use.name);
  if (tag || tag.error() == Errc::no_quorum) oracle_.count(tag ? "creations" : "refused_creations");
}

void NameProcess::remove(Time now, NameUse& use) {
  oracle_.on_removal_requested(use.name);
  const auto removed = core_.remove_topic(now, use.name);
  if (!removed && removed.error() == Errc::would_block) return;
  use.remove_until = {};
  if (removed) world_.trace().log(peer_, "removes " + use.name);
  oracle_.count(removed ? "removals" : "refused_removals");
}

void NameProcess::publish(Time now, const std::string& name) {
  const auto tag = outlet_.open(now, name);
  if (!tag) return;
  wire::EventView event;
  event.time_us = core_.self().wall_us(now);
  if (const auto seq = outlet_.add(*tag, event)) unacknowledged_[*tag].emplace(*seq, world_.now());
}

void NameProcess::run(Time now) {
  const Scenario& scenario = plan_.scenario;
  tick_at_ = world_.now() < Time{scenario.duration + NamePlan::publishing_after} ? now + name_tick : never;
  const auto ticks_per_removal = static_cast<std::uint64_t>(plan_.remove_every / name_tick) * scenario.peers;
  for (NameUse& use : uses_) {
    const bool is_known = core_.directory().find(use.name) != nullptr;
    if (is_known && world_.now() < Time{scenario.duration} && rng_.below(ticks_per_removal) == 0)
      use.remove_until = now + name_removal_within;
    if (now < use.remove_until) {
      remove(now, use);
    } else if (!is_known) {
      create(now, use);
    } else if (now >= use.publish_at) {
      use.publish_at = now + name_publish_every;
      publish(now, use.name);
    }
  }
  outlet_.flush(now);
}

}  // namespace boato::sim
