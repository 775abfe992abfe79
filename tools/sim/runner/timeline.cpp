// SPDX-License-Identifier: Apache-2.0
// The timeline of a run: when each of its actions is due, and what it does to the world.
#include "tools/sim/runner/run.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace boato::sim {

namespace {
// It holds the turn of a topic.
bool numbers_events(World& w, std::uint32_t peer) {
  if (!w.up(peer)) return false;
  const std::vector<TopicView> topics = w.core(peer).topics();
  return std::ranges::any_of(topics, [&](const TopicView& t) {
    return t.order && t.order->log && t.order->log->holder == w.core(peer).self().id;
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
  const auto width = std::max<std::int64_t>(1, std::llround(part * static_cast<double>(World::numbers)));
  const auto lo = static_cast<std::int64_t>(
      rng.below(static_cast<std::uint64_t>(std::max<std::int64_t>(1, World::numbers - width + 1))));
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
    if (a.spare_publishers && w.publishes(i)) return false;
    switch (a.among) {
      case Action::Among::seeds: return i < scenario_.seeds;
      case Action::Among::others: return i >= scenario_.seeds;
      case Action::Among::stores: return i < scenario_.stores.of(scenario_.peers);
      case Action::Among::holders: return numbers_events(w, i);
      case Action::Among::all: break;
    }
    return true;
  };
  const auto awake = [&](std::uint32_t i) { return w.up(i) && !w.departed(i) && meant(i); };
  using Verb = Action::Verb;
  switch (a.verb) {
    case Verb::crash:
      for (const std::uint32_t i : choose(a.who, awake)) {
        w.crash(i, a.silent);
        ++changes_;
      }
      break;
    case Verb::crash_relay:
      for (std::uint32_t n = a.who.of(w.peers()); n > 0; --n) w.crash_relay_of_next_event();
      break;
    case Verb::crash_reader:
      for (std::uint32_t n = a.who.of(w.peers()); n > 0; --n) w.crash_next_reader();
      break;
    case Verb::publish: w.publish_at_once(a.who.count); break;
    case Verb::restart:
      for (const std::uint32_t i : choose(a.who, [&](std::uint32_t p) { return w.crashed(p); })) {
        if (a.lost) w.lose_key(i);
        if (a.lost || a.wiped) w.wipe_disk(i);
        w.start(i);
        ++changes_;
      }
      break;
    case Verb::leave:
      for (const std::uint32_t i : choose(a.who, awake)) {
        w.leave(i);
        ++changes_;
      }
      break;
    case Verb::join:
      for (std::uint32_t n = a.who.of(w.peers()); n > 0; --n) {
        const std::uint32_t peer = join_peer(w.now());
        ++changes_;
        for (const TopicOf& t : topics_) {
          const TopicPlan& plan = scenario_.topics[t.plan];
          if (plan.wildcard && w.topic_name(t.topic).ends_with("/0")) w.want_pattern(peer, plan.name + "/#");
          if (plan.wildcard || (plan.copies > 1 && !plan.domain)) continue;
          w.want(peer, t.topic, true, false);
          if (plan.selectivity > 0) w.filter(peer, t.topic, draw_filter(rng_, plan.selectivity));
        }
      }
      break;
    case Verb::pause: {
      const auto who = choose(a.who, [&](std::uint32_t i) { return awake(i) && !w.is_paused(i); });
      for (const std::uint32_t i : who) w.pause(i);
      undo_later(a, [&w, who] {
        for (const std::uint32_t i : who) w.resume(i);
      });
      break;
    }
    case Verb::partition: {
      const std::uint8_t side = next_side_;
      next_side_ = static_cast<std::uint8_t>(next_side_ % (Conditions::sides_max - 1) + 1);
      const auto who = choose(a.who, meant);
      for (const std::uint32_t i : who) w.conditions().set_side(i, side);
      for (std::uint8_t other = 0; other < Conditions::sides_max; ++other) {
        if (other == side) continue;
        w.conditions().block(side, other, true);
        w.conditions().block(other, side, !a.one_way);
      }
      undo_later(a, [&w, side, who] {
        for (std::uint8_t other = 0; other < Conditions::sides_max; ++other) {
          w.conditions().block(side, other, false);
          w.conditions().block(other, side, false);
        }
        w.reunite(who.size() == 1 ? who[0] : ~std::uint32_t{0});
      });
      break;
    }
    case Verb::cut: w.cut_links(a.who.part); break;
    case Verb::slow: {
      const auto who = choose(a.who, awake);
      for (const std::uint32_t i : who) w.conditions().slow_down(i, a.by, a.bandwidth);
      undo_later(a, [&w, who] {
        for (const std::uint32_t i : who) w.conditions().slow_down(i, Duration{0}, 0);
      });
      break;
    }
    case Verb::skew:
      for (const std::uint32_t i : choose(a.who, awake)) w.skew(i, rng_.chance(0.5) ? a.by : -a.by, a.ppm);
      break;
    case Verb::loss:
    case Verb::vanish:
    case Verb::duplicate:
    case Verb::forge:
    case Verb::reset: {
      NetworkDials& dials = w.conditions().dials;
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
        if (w.topic_name(t.topic) != a.topic) continue;
        const bool on = a.verb == Verb::subscribe;
        for (const std::uint32_t i : choose(a.who, [&](std::uint32_t p) {
               return awake(p) && w.wants(p, t.topic) != on && (on || !w.reads(p, t.topic));
             })) {
          if (on)
            w.want(i, t.topic, true, false);
          else
            w.drop(i, t.topic);
        }
      }
      break;
    case Verb::refilter:
      for (const TopicOf& t : topics_) {
        const double part = scenario_.topics[t.plan].selectivity;
        if (part == 0 || (!a.topic.empty() && w.topic_name(t.topic) != a.topic)) continue;
        for (const std::uint32_t i : choose(
                 a.who, [&](std::uint32_t p) { return awake(p) && w.filter_of(p, t.topic).has_value(); })) {
          w.filter(i, t.topic,
                   a.around ? filter_around(i, part) : other_filter(*w.filter_of(i, t.topic), part));
          ++changes_;
        }
      }
      break;
    case Verb::change:
      for (const std::uint32_t i : choose(a.who, awake)) w.say_something(i);
      break;
    case Verb::replay:
      for (std::uint32_t n = a.who.of(w.peers()); n > 0; --n) {
        const std::uint32_t peer = join_peer(w.now());
        for (const TopicOf& t : topics_) {
          if (scenario_.topics[t.plan].durability != Durability::disk) continue;
          w.want_replay(peer, t.topic);
          // One that takes the topic already does the same.
          const auto members =
              choose({0, 1}, [&](std::uint32_t p) { return awake(p) && w.wants(p, t.topic); });
          for (const std::uint32_t member : members)
            if (member != peer) w.want_replay(member, t.topic);
        }
      }
      break;
    case Verb::durable:
      for (std::uint32_t n = a.who.of(w.peers()); n > 0; --n)
        for (const TopicOf& t : topics_)
          if (const TopicPlan& plan = scenario_.topics[t.plan]; plan.durability == Durability::disk)
            w.add_durable(t.topic, plan.selectivity > 0 ? std::optional{draw_filter(rng_, plan.selectivity)}
                                                        : std::nullopt);
      break;
    case Verb::disk_full:
    case Verb::disk_slow: {
      const auto who = choose(a.who, [&](std::uint32_t i) { return w.has_store(i) && meant(i); });
      for (const std::uint32_t i : who) w.set_disk(i, a.verb == Verb::disk_full, a.verb == Verb::disk_slow);
      undo_later(a, [&w, who] {
        for (const std::uint32_t i : who) w.set_disk(i, false, false);
      });
      break;
    }
    case Verb::forget: w.forget_members(a.who.part, rng_.next()); break;
    case Verb::heal: w.heal(); break;
  }
}

}  // namespace boato::sim
