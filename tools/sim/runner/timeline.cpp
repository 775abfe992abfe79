// SPDX-License-Identifier: Apache-2.0
// The timeline of a run: when each of its actions is due, and what it does to the world.
#include "overlay/core/inspect/topic_view.hpp"
#include "tools/sim/runner/run.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace boato::sim {

namespace {
bool is_replica(World& w, std::uint32_t peer) {
  for (const SimTopic& topic : w.topics())
    if (const TopicRecord* record = w.cluster().replicas.record(topic); record && !record->replicas.empty())
      return record->replicas.has(w.peer(peer).id());
  return false;
}

// It holds the turn of a topic.
bool numbers_events(World& w, std::uint32_t peer) {
  if (!w.peer(peer).up()) return false;
  const std::vector<TopicView> topics = w.peer(peer).core().topics();
  return std::ranges::any_of(topics, [&](const TopicView& t) {
    return t.order && t.order->log && t.order->log->holder == w.peer(peer).core().self().id;
  });
}
}  // namespace

void Run::plan(const Action& action) {
  const auto repeat = [this](const auto& self, const Action& a) -> void {
    world_->at(Time{} + a.at, [this, self, a] {
      act(a);
      const Duration wait = a.each.count() > 0 ? random_wait(a.each) : a.every;
      if (wait.count() == 0 || a.at + wait > a.last) return;
      Action next = a;
      next.at += wait;
      self(self, next);
    });
  };
  Action first = action;
  if (first.each.count() > 0) first.at += random_wait(first.each);
  if (first.each.count() == 0 || first.at <= first.last) repeat(repeat, first);
}

// Until it happens to one of all peers, if to each of them once in `each` on average: a Poisson process.
Duration Run::random_wait(Duration each) {
  const double u = (static_cast<double>(rng_.below(std::uint64_t{1} << 32)) + 1) / 4294967296.0;
  const double mean = static_cast<double>(each.count()) / scenario_.peers;
  return std::max(Duration{1}, Duration{static_cast<std::int64_t>(-std::log(u) * mean)});
}

void Run::undo_later(const Action& action, std::function<void()> undo) {
  Duration lasting = action.lasting;
  if (action.lasting_max > lasting)
    lasting += Duration{static_cast<std::int64_t>(
        rng_.below(static_cast<std::uint64_t>((action.lasting_max - lasting).count()) + 1))};
  if (lasting.count() > 0) world_->at(world_->now() + lasting, std::move(undo));
}

Filter Run::draw_filter(Rng& rng, double part) {
  const auto width = std::max<std::int64_t>(1, std::llround(part * static_cast<double>(event_values)));
  const auto lo = static_cast<std::int64_t>(
      rng.below(static_cast<std::uint64_t>(std::max<std::int64_t>(1, event_values - width + 1))));
  return {lo, lo + width};
}

// Another one, a wider one, a narrower one, one that overlaps, or now and then one that takes everything.
Filter Run::other_filter(const Filter& was, double part) {
  if (was == Filter{}) return draw_filter(rng_, part);
  if (rng_.below(32) == 0) return {};
  const std::int64_t half = std::max<std::int64_t>(1, (was.hi - was.lo) / 2);
  switch (rng_.below(4)) {
    case 0: return {was.lo - half, was.hi + half};
    case 1: return {was.lo, was.lo + half};
    case 2: return {was.lo + half, was.hi + half};
    default: return draw_filter(rng_, part);
  }
}

// An event is owed if all filters take it while it may be on its way. Of filters that change ten times a
// second none would be, but for a core that stays.
Filter Run::filter_around(std::uint32_t peer, double part) {
  Rng own = Rng{options_.seed << 32 | peer}.fork("core");
  const Filter core = draw_filter(own, part);
  const auto more = [&] {
    return static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(core.hi - core.lo)));
  };
  return {core.lo - more(), core.hi + more()};
}

void Run::act(const Action& a) {
  World& w = *world_;
  const auto meant = [&](std::uint32_t i) {
    if (a.spare_publishers && w.publishers().publishes(i)) return false;
    switch (a.among) {
      case Action::Among::seeds: return i < scenario_.seeds;
      case Action::Among::others: return i >= scenario_.seeds;
      case Action::Among::stores: return i < scenario_.stores.of(scenario_.peers);
      case Action::Among::holders: return numbers_events(w, i);
      case Action::Among::replicas: return is_replica(w, i);
      case Action::Among::leaves: return w.peer(i).self().is_leaf();
      case Action::Among::all: break;
    }
    return true;
  };
  const auto awake = [&](std::uint32_t i) { return w.peer(i).up() && !w.peer(i).departed() && meant(i); };
  using Verb = Action::Verb;
  switch (a.verb) {
    case Verb::crash:
      for (const std::uint32_t i : choose(a.who, awake)) {
        if (a.lose_unsynced && w.disks().find(i)) w.disks().drop_unsynced(i);
        w.lifecycle().crash(i, a.silent);
        ++changes_;
        if (a.lasting > Duration{0}) absent_.insert(i);
        undo_later(a, [this, i, wiped = a.wiped] {
          absent_.erase(i);
          if (wiped) world_->lifecycle().wipe_disk(i);
          world_->lifecycle().start(i);
        });
      }
      break;
    case Verb::crash_relay:
      for (std::uint32_t n = a.who.of(w.peers().size()); n > 0; --n) w.triggers().arm_relay_crash();
      break;
    case Verb::crash_reader:
      for (std::uint32_t n = a.who.of(w.peers().size()); n > 0; --n) w.triggers().arm_reader_crash();
      break;
    case Verb::publish: w.publishing().burst(a.who.count); break;
    case Verb::restart:
      for (const std::uint32_t i :
           choose(a.who, [&](std::uint32_t p) { return w.peer(p).crashed() && !absent_.contains(p); })) {
        if (a.lost) w.lifecycle().replace_key(i);
        if (a.lost || a.wiped) w.lifecycle().wipe_disk(i);
        w.lifecycle().start(i);
        ++changes_;
      }
      break;
    case Verb::leave:
      for (const std::uint32_t i : choose(a.who, awake)) {
        w.lifecycle().leave(i);
        ++changes_;
      }
      break;
    case Verb::join:
      for (std::uint32_t n = a.who.of(w.peers().size()); n > 0; --n) {
        const std::uint32_t peer = join_peer(w.now());
        ++changes_;
        for (const TopicOf& t : topics_) {
          const TopicPlan& plan = scenario_.topics[t.plan];
          if (plan.wildcard && w.topics()[t.topic].name.ends_with("/0"))
            w.clients().subscribe_pattern(peer, plan.name + "/#");
          if (plan.wildcard || (plan.copies > 1 && !plan.domain)) continue;
          w.clients().open(peer, t.topic, Use::subscribe);
          if (plan.selectivity > 0)
            w.clients().set_filter(peer, t.topic, draw_filter(rng_, plan.selectivity));
        }
      }
      break;
    case Verb::pause: {
      const auto who = choose(a.who, [&](std::uint32_t i) { return awake(i) && !w.peer(i).paused(); });
      for (const std::uint32_t i : who) w.lifecycle().pause(i);
      undo_later(a, [&w, who] {
        for (const std::uint32_t i : who) w.lifecycle().resume(i);
      });
      break;
    }
    case Verb::partition: {
      const std::uint8_t side = next_side_;
      next_side_ = static_cast<std::uint8_t>(next_side_ % (Conditions::sides_max - 1) + 1);
      const auto who = choose(a.who, meant);
      for (const std::uint32_t i : who) w.network().conditions().set_side(i, side);
      for (std::uint8_t other = 0; other < Conditions::sides_max; ++other) {
        if (other == side) continue;
        w.network().conditions().block(side, other, true);
        w.network().conditions().block(other, side, !a.one_way);
      }
      undo_later(a, [&w, side, who] {
        for (std::uint8_t other = 0; other < Conditions::sides_max; ++other) {
          w.network().conditions().block(side, other, false);
          w.network().conditions().block(other, side, false);
        }
        w.end_partition(who.size() == 1 ? who[0] : no_peer);
      });
      break;
    }
    case Verb::cut: w.network().transport().cut_some(w.now(), a.who.part); break;
    case Verb::slow: {
      const auto who = choose(a.who, awake);
      for (const std::uint32_t i : who) w.network().conditions().slow_down(i, a.by, a.bandwidth);
      undo_later(a, [&w, who] {
        for (const std::uint32_t i : who) w.network().conditions().slow_down(i, Duration{0}, 0);
      });
      break;
    }
    case Verb::skew:
      for (const std::uint32_t i : choose(a.who, awake))
        w.lifecycle().skew_clock(i, rng_.chance(0.5) ? a.by : -a.by, a.ppm);
      break;
    case Verb::loss:
    case Verb::vanish:
    case Verb::duplicate:
    case Verb::forge:
    case Verb::reset: {
      NetworkDials& dials = w.network().conditions().dials;
      double& dial = a.verb == Verb::loss     ? dials.loss
                     : a.verb == Verb::vanish ? dials.vanish
                     : a.verb == Verb::forge  ? dials.forge
                     : a.verb == Verb::reset  ? dials.reset
                                              : dials.duplicate;
      const double before = dial;
      dial = a.who.part;
      undo_later(a, [&dial, before] { dial = before; });
      break;
    }
    case Verb::subscribe:
    case Verb::unsubscribe:
      for (const TopicOf& t : topics_) {
        if (w.topics()[t.topic].name != a.topic) continue;
        const bool on = a.verb == Verb::subscribe;
        for (const std::uint32_t i : choose(a.who, [&](std::uint32_t p) {
               return awake(p) && w.subscriptions().uses(p, t.topic) != on &&
                      (on || !w.cluster().readers.reads(p, t.topic));
             })) {
          if (on)
            w.clients().open(i, t.topic, Use::subscribe);
          else
            w.clients().close(i, t.topic);
        }
      }
      break;
    case Verb::refilter:
      for (const TopicOf& t : topics_) {
        const double part = scenario_.topics[t.plan].selectivity;
        if (part == 0 || (!a.topic.empty() && w.topics()[t.topic].name != a.topic)) continue;
        for (const std::uint32_t i : choose(a.who, [&](std::uint32_t p) {
               return awake(p) && w.subscriptions().filter(p, t.topic).has_value();
             })) {
          w.clients().set_filter(
              i, t.topic,
              a.around ? filter_around(i, part) : other_filter(*w.subscriptions().filter(i, t.topic), part));
          ++changes_;
        }
      }
      break;
    case Verb::change:
      for (const std::uint32_t i : choose(a.who, awake)) w.clients().change_attribute(i);
      break;
    case Verb::replay:
      for (std::uint32_t n = a.who.of(w.peers().size()); n > 0; --n) {
        const std::uint32_t peer = join_peer(w.now());
        for (const TopicOf& t : topics_) {
          if (scenario_.topics[t.plan].durability != Durability::disk) continue;
          w.history().add_replay(peer, t.topic);
          // One that takes the topic already does the same.
          const auto members =
              choose({0, 1}, [&](std::uint32_t p) { return awake(p) && w.subscriptions().uses(p, t.topic); });
          for (const std::uint32_t member : members)
            if (member != peer) w.history().add_replay(member, t.topic);
        }
      }
      break;
    case Verb::durable:
      for (std::uint32_t n = a.who.of(w.peers().size()); n > 0; --n)
        for (const TopicOf& t : topics_)
          if (const TopicPlan& plan = scenario_.topics[t.plan]; plan.durability == Durability::disk)
            w.history().add_durable(t.topic, plan.selectivity > 0
                                                 ? std::optional{draw_filter(rng_, plan.selectivity)}
                                                 : std::nullopt);
      break;
    case Verb::disk_full:
    case Verb::disk_slow: {
      const auto who = choose(a.who, [&](std::uint32_t i) { return w.disks().find(i) && meant(i); });
      for (const std::uint32_t i : who)
        w.disks().set_faults(i, a.verb == Verb::disk_full, a.verb == Verb::disk_slow);
      undo_later(a, [&w, who] {
        for (const std::uint32_t i : who) w.disks().set_faults(i, false, false);
      });
      break;
    }
    case Verb::disk_stall:
      for (const std::uint32_t i :
           choose(a.who, [&](std::uint32_t p) { return w.disks().find(p) && meant(p); }))
        w.disks().stall(i, a.lasting > Duration{0} ? w.now() + a.lasting : Time{} + scenario_.duration);
      break;
    case Verb::probe: w.publishing().probe(a.who.count); break;
    case Verb::forget: w.rosters().forget_members(a.who.part, rng_.next()); break;
    case Verb::heal: w.heal(); break;
  }
}

}  // namespace boato::sim
