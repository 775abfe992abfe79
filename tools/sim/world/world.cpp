// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/world.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/link/toy_crypto.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/wire/event_messages.hpp"
#include "tools/sim/engine/full_transport.hpp"
#include "tools/sim/engine/light_transport.hpp"

#include <algorithm>
#include <cstring>

namespace boato::sim {

namespace {
constexpr std::uint64_t wall_at_zero_us = 1'767'225'600'000'000;  // 2026-01-01
constexpr std::uint32_t wakes_at_once_max = 1000;
constexpr std::size_t peers_in_cache = 200;

NetworkId sim_network(const Crypto& crypto) {
  const std::array parts{bytes("boato/sim")};
  return NetworkId{crypto.hash(personal("boato/1 network"), parts).raw};
}

std::string ms(Time t) { return std::to_string(t.time_since_epoch().count() / 1000) + " ms"; }
}  // namespace

// Receives the effects of one turn of one peer.
class World::Sink {
 public:
  Sink(World& world, std::uint32_t peer) : w_{world}, peer_{peer} {}

  void on_send(LinkId link, Flow flow, Bytes envelope, EventRef body) {
    std::uint64_t h = envelope.size() << 32 | body.size();
    for (std::size_t i = 0; i < envelope.size(); i += 8) {
      std::uint64_t word = 0;
      std::memcpy(&word, envelope.data() + i, std::min<std::size_t>(8, envelope.size() - i));
      h = (h ^ word) * 0x9e3779b97f4a7c15ULL;
      h ^= h >> 32;
    }
    mark(1, std::uint64_t{link.raw()} << 8 | static_cast<std::uint64_t>(flow), h);
    if (w_.options_.trace) {
      wire::Cursor in{envelope};
      wire::Kind kind{};
      std::uint32_t fields = 0;
      const std::string name = wire::open_frame(in, kind, fields) ? std::string{name_of(kind)} : "malformed";
      say("send " + name + " to " + other(link) + " link " + std::to_string(link.raw()) + " " +
          std::to_string(envelope.size()) + "+" + std::to_string(body.size()) + " B");
    }
    if (peer_ == w_.publishing_ && !body.empty()) see_first_cast(link, envelope);
    if (w_.transport_->holds(peer_, link))
      w_.transport_->send(w_.now_, peer_, link, flow, envelope, std::move(body));
  }
  void on_deliver(Delivery&& d) {
    mark(2, d.topic.raw(), std::uint64_t{d.index} << 32 | std::uint64_t{d.count} << 8 | d.hops);
    if (application_) return application_->on_delivery(w_.local(w_.peers_[peer_]), d);
    if (w_.ghost_.is_glimpse(d.topic, d.order, d.reader)) return w_.ghost_.glimpsed(peer_, d);
    const Ghost::Heard heard = w_.ghost_.delivered(
        w_.now_, peer_, d, [core = w_.peers_[peer_].core.get()](const wire::EventView& event) {
          return core->is_for_us(event);
        });
    w_.judge_uniform(peer_, d, heard.first);
    if (d.reader != ReaderId{}) {
      const auto batch = wire::parse_batch(d.batch.bytes(), wire::payload_bytes_limit);
      const Seq first{batch->first.raw() + d.index};
      w_.on_past(peer_, d.reader, {batch->publisher, batch->incarnation},
                 {first, Seq{first.raw() + d.count - 1}}, d.number);
    } else if (heard.fresh > 0 && !heard.own && !heard.early) {
      w_.collector_.delivered(w_.now_ - heard.published, heard.fresh, d.hops);
      w_.reunion_.delivered(w_.now_, heard.published, peer_, heard.fresh);
      if (!w_.conditions_.is_slow(peer_) && !w_.conditions_.is_slow(heard.publisher))
        w_.latencies_.delivered(w_.now_, heard.published, heard.publisher, ring_place(w_.id(peer_)),
                                heard.fresh);
    }
    if (w_.options_.trace) say_delivered(d);
  }
  void say_delivered(const Delivery& d) {
    const auto batch = wire::parse_batch(d.batch.bytes(), wire::payload_bytes_limit);
    const std::uint64_t first = batch->first.raw() + d.index;
    say("deliver " + std::to_string(first) + ".." + std::to_string(first + d.count - 1) + " of " +
        std::to_string(w_.peer_of(batch->publisher)) + " in topic " + std::to_string(w_.topic_at(d.topic)) +
        " after " + std::to_string(d.hops) + " hops" +
        (d.reader == ReaderId{} ? "" : ", reader " + std::to_string(d.reader.raw())));
  }
  void on_gap(const GapNotice& gap) {
    mark(3, gap.first.raw(), gap.last.raw());
    if (application_) return;
    if (gap.reason == GapReason::not_for_you) return w_.ghost_.not_for(w_.now_, peer_, gap);
    if (w_.ghost_.is_glimpse(gap.topic, gap.order, gap.reader)) return;
    const std::size_t topic = w_.topic_at(gap.topic);
    const bool keeps = topic < w_.topics_.size() && w_.keeps(peer_, static_cast<std::uint32_t>(topic));
    w_.ghost_.gap(w_.now_, peer_, gap, keeps);
    w_.judge_gap(peer_, gap);
    if (gap.reader != ReaderId{})
      w_.on_past(peer_, gap.reader, {gap.publisher, gap.incarnation}, {gap.first, gap.last});
    if (w_.options_.trace)
      say("gap " + std::to_string(gap.first.raw()) + ".." + std::to_string(gap.last.raw()) + " of " +
          std::to_string(w_.peer_of(gap.publisher)));
  }
  void on_notice(TopicNotice&& n) {
    mark(4, n.topic.raw(), static_cast<std::uint64_t>(n.kind));
    if (application_) return application_->on_notice(n);
    if (n.kind == TopicNotice::Kind::opened) w_.pattern_opened(peer_, n.topic);
    if (n.kind == TopicNotice::Kind::untaken)
      w_.at(w_.now_, [&w = w_, peer = peer_, topic = n.topic, seq = Seq{n.number}] {
        w.publish_untaken(peer, topic, seq);
      });
    if (n.kind == TopicNotice::Kind::live) {
      w_.ghost_.ready(w_.now_, peer_, n.topic, n.reader);
      w_.judge_live(peer_, n.reader);
    }
    if (n.kind == TopicNotice::Kind::fenced) {
      w_.on_fenced(peer_, n.reader, n.peer);
      const std::size_t topic = w_.topic_at(n.topic);
      if (topic < w_.topics_.size()) w_.ghost_.closed(w_.now_, peer_, w_.topics_[topic].ghost, n.reader);
    }
    if (n.kind == TopicNotice::Kind::renumbered && n.peer != PeerId{}) {
      w_.ghost_.refounded(n.topic);
      w_.ghost_.overruled(peer_, n.topic);
    }
    if (n.kind == TopicNotice::Kind::renumbered && n.peer == PeerId{}) w_.judge_renumbered(peer_, n.topic);
    // Its subscribers are told that events from before may be missing.
    if (n.kind == TopicNotice::Kind::renumbered && w_.is_uniform(w_.topic_at(n.topic)))
      w_.ghost_.forgot(w_.now_, n.topic);
    if (n.kind == TopicNotice::Kind::ready) {
      w_.ghost_.ready(w_.now_, peer_, n.topic);
      SimPeer& p = w_.peers_[peer_];
      if (p.starts > 1 && !std::exchange(p.rejoined, true))
        w_.rejoined_.add(static_cast<std::uint64_t>((w_.now_ - p.started).count()));
    }
    if (w_.options_.trace) say("notice " + std::to_string(static_cast<int>(n.kind)));
  }
  void on_taken(const TakenNotice& t) {
    mark(5, t.first.raw(), t.last.raw() << 8 | t.holders);
    w_.on_receipt(peer_, t);
  }
  void on_ordered(const OrderedNotice& o) {
    mark(10, o.first.raw(), o.number);
    if (application_) return application_->on_ordered(w_.local(w_.peers_[peer_]), o);
    w_.ghost_.ordered(w_.now_, peer_, w_.peers_[peer_].self.incarnation, o);
    if (w_.options_.trace)
      say("ordered " + std::to_string(o.first.raw()) + ".." + std::to_string(o.last.raw()) + " as " +
          std::to_string(o.number));
  }
  void on_persist(Persist&& p) {
    mark(8, p.batch.raw(), p.ops.size());
    w_.on_persist(peer_, std::move(p));
  }
  void on_read(const ReadWish& r) {
    mark(9, r.place, r.ranges.empty() ? 0 : r.ranges.front().from.raw());
    w_.on_read(peer_, r);
  }
  void on_dial(const DialWish& wish) {
    mark(6, ring_place(wish.peer), wish.addresses.empty() ? 0 : peer_at(wish.addresses[0]));
    if (w_.options_.trace && !wish.addresses.empty())
      say("dial " + std::to_string(peer_at(wish.addresses[0])));
    w_.transport_->dial(w_.now_, peer_, wish);
  }
  void on_close(LinkId link, CloseReason why) {
    mark(7, link.raw(), static_cast<std::uint64_t>(why));
    if (w_.options_.trace)
      say("close " + other(link) + " link " + std::to_string(link.raw()) + " " + std::string{to_string(why)});
    if (w_.transport_->holds(peer_, link)) w_.transport_->close(w_.now_, peer_, link, why);
  }
  void on_drop(const Drop&) {}
  void on_note(const Note& n) {
    w_.collector_.note(n);
    if (w_.watches_deaths_ && n.counter == Counter::suspicions) w_.suspected_by(peer_);
    if (w_.watches_deaths_ && n.counter == Counter::members_gone) w_.declared_by(peer_);
    // All peers are honest and of one version here: whoever finds another's frame wrong has found a mistake,
    // unless the network did what no link does.
    const NetworkDials& dials = w_.conditions_.dials;
    w_.beyond_links_ |= dials.vanish > 0 || dials.forge > 0;
    if (!w_.beyond_links_ &&
        (n.counter == Counter::frames_malformed || n.counter == Counter::frames_unknown ||
         n.counter == Counter::signatures_bad || n.counter == Counter::hops_exceeded))
      w_.verdicts_.add(w_.now_, "honest",
                       "peer " + std::to_string(peer_) + " counts " + std::string{to_string(n.counter)} +
                           w_.about_last_frame());
  }

 private:
  void mark(std::uint64_t verb, std::uint64_t a, std::uint64_t b) {
    w_.mix(static_cast<std::uint64_t>(w_.now_.time_since_epoch().count()), verb << 32 | peer_);
    w_.mix(a, b);
  }
  void see_first_cast(LinkId link, Bytes envelope) {
    wire::Cast cast;
    if (!wire::decode(envelope, cast) || cast.hops != 0) return;
    const auto ends = w_.transport_->ends(link);
    w_.first_casts_.push_back({ends[0] == peer_ ? ends[1] : ends[0], {cast.lo, cast.hi}});
  }
  void say(const std::string& what) { w_.say(peer_, what); }
  std::string other(LinkId link) const {
    const auto ends = w_.transport_->ends(link);
    return std::to_string(ends[0] == peer_ ? ends[1] : ends[0]);
  }
  World& w_;
  std::uint32_t peer_;
  Application* application_ = w_.peers_[peer_].application.get();
};

World::World(WorldOptions options)
    : options_{std::move(options)},
      rng_{options_.seed},
      disk_rng_{Rng{options_.seed}.fork("disks")},
      crypto_{options_.real_crypto ? sodium_crypto() : toy_crypto()},
      network_{sim_network(crypto_)},
      records_{crypto_, network_},
      conditions_{options_.network, rng_.fork("conditions")},
      reach_{options_.reach, options_.seeds, Rng{options_.seed}.fork("reachability")},
      ghost_{verdicts_, options_.grace} {
  const Rng rng = rng_.fork("transport");
  if (options_.full_links)
    transport_ = std::make_unique<FullTransport>(*this, heap_, conditions_, rng, crypto_, network_, slabs_);
  else
    transport_ = std::make_unique<LightTransport>(*this, heap_, conditions_, rng);
}

void World::watch(const Watched& what) {
  latencies_ = {what.calm, what.trouble};
  watches_deaths_ = what.deaths;
  if (what.baselines)
    baselines_ = std::make_unique<Baselines>(*this, conditions_, Rng{options_.seed}.fork("baselines"));
}

World::~World() {
  for (SimPeer& peer : peers_) {
    peer.application.reset();
    peer.core.reset();
    peer.inputs.clear();
  }
  transport_.reset();
}

void World::mix(std::uint64_t a, std::uint64_t b) {
  hash_ = (hash_ ^ a) * 0x9e3779b97f4a7c15ULL;
  hash_ = (hash_ ^ (hash_ >> 32) ^ b) * 0xbf58476d1ce4e5b9ULL;
  hash_ ^= hash_ >> 29;
}

void World::say(std::uint32_t peer, const std::string& what) {
  options_.trace(ms(now_) + "  peer " + std::to_string(peer) + "  " + what);
}

void World::at(Time when, std::function<void()> f) {
  actions_.push_back(std::move(f));
  heap_.plan(std::max(when, now_), Happening::action, static_cast<std::uint32_t>(actions_.size() - 1));
}

void World::run_until(Time until) {
  while (!stormy_ && heap_.next_at() <= until) {
    const EventHeap::Entry entry = heap_.take();
    BOATO_CHECK(entry.at >= now_);
    if (peers_.size() > peers_in_cache) prefetch();
    if (baselines_) baselines_->run_until(entry.at);
    now_ = entry.at;
    ++happenings_;
    happen(entry);
  }
  if (baselines_) baselines_->run_until(until);
  now_ = until;
}

void World::end_storm() {
  stormy_ = true;
  verdicts_.add(now_, "storm", "more than " + std::to_string(storm_frames_most) + " frames/s of each peer");
}

void World::happen(const EventHeap::Entry& entry) {
  switch (entry.what) {
    case Happening::timer: return on_timer(entry.subject);
    case Happening::arrival: return transport_->on_arrival(now_, entry.subject);
    case Happening::stage: return transport_->on_stage(now_, entry.subject);
    case Happening::look: return transport_->on_look(now_, entry.subject);
    case Happening::leaves: return transport_->on_leaves(now_, entry.subject);
    case Happening::publish: return on_publish(entry.subject);
    case Happening::action: {
      const auto f = std::move(actions_[entry.subject]);
      return f();
    }
  }
}

// --- clocks

Time World::local(const SimPeer& peer) const {
  const std::int64_t passed = (now_ - peer.since).count();
  return peer.base +
         Duration{passed + passed / 1'000'000 * peer.ppm + passed % 1'000'000 * peer.ppm / 1'000'000};
}

Time World::world_time(const SimPeer& peer, Time at) const {
  if (at == never) return never;
  const Time here = local(peer);
  if (at <= here) return now_;
  const std::int64_t wait = (at - here).count();
  if (peer.ppm == 0) return wait > (never - now_).count() ? never : now_ + Duration{wait};
  // Rounded up, with one more for the two roundings of local().
  return now_ + Duration{wait / (1'000'000 + peer.ppm) * 1'000'000 +
                         wait % (1'000'000 + peer.ppm) * 1'000'000 / (1'000'000 + peer.ppm) + 2};
}

std::uint64_t World::wall_us(const SimPeer& peer) const {
  return wall_at_zero_us + static_cast<std::uint64_t>((now_.time_since_epoch() + peer.wall_offset).count());
}

void World::skew(std::uint32_t peer, Duration offset, std::int64_t ppm) {
  SimPeer& p = peers_[peer];
  p.base = local(p);
  p.since = now_;
  p.ppm = ppm;
  p.wall_offset = offset;
  if (p.core && !p.paused) arm(peer);
}

void World::conditions_changed() {
  transport_->release(now_);
  if (baselines_) baselines_->released(now_);
}

void World::heal() {
  readers_to_crash_ = 0;
  healed_ = true;
  conditions_.heal();
  conditions_changed();
  for (std::uint32_t i = 0; i < peers(); ++i)
    if (peers_[i].core && peers_[i].paused) resume(i);
  for (std::uint32_t i = 0; i < peers(); ++i) {
    SimPeer& p = peers_[i];
    if (!serves(i) || p.core->links().size() > 0 || !name_more_seeds(i)) continue;
    p.core->add_seeds(local(p), p.seeds);
    settle(i);
  }
}

void World::neighbours(std::uint32_t peer, std::vector<Neighbour>& out) const {
  out.clear();
  if (!peers_[peer].core) return;
  for (const ActivePeer& active : peers_[peer].core->membership().active())
    out.push_back({peer_of(active.peer), active.link});
}

// --- turns

namespace {
std::string whose_deadline(const PeerCore& core, Time t) {
  if (core.membership().next_deadline() <= t) return "membership";
  if (core.directory().next_deadline() <= t) return "directory";
  if (core.cache().next_deadline() <= t) return "cache";
  return "a topic, the dialer or the ledger";
}
}  // namespace

// In a large world nothing of a peer is in the processor's cache when its turn comes. The way to it (slot,
// connection, peer, core) is therefore walked ahead, one step with each of the happenings before.
void World::prefetch() const {
  const auto lines = [](const auto* object) {
    for (std::size_t at = 0; object && at < sizeof *object; at += 64)
      __builtin_prefetch(reinterpret_cast<const char*>(object) + at);
  };
  const auto next = heap_.next();
  if (next.size() < 4) return;
  const auto whose = [&](const EventHeap::Entry& e) {
    return e.what == Happening::timer     ? &peers_[e.subject]
           : e.what == Happening::arrival ? &peers_[transport_->receiver(e.subject)]
                                          : nullptr;
  };
  if (next[3].what == Happening::arrival) lines(transport_->slot_at(next[3].subject));
  if (next[2].what == Happening::arrival) lines(transport_->connection_of(next[2].subject));
  lines(whose(next[1]));
  if (const SimPeer* peer = whose(next[0]);
      peer && (next[0].what != Happening::timer || peer->armed == next[0].at))
    lines(peer->core.get());
}

void World::on_timer(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  if (!p.core || p.paused || p.armed != now_) return;  // an older appointment
  p.armed = never;
  const Time t = local(p);
  if (deadline_of(p) > t) return arm(peer);
  p.wakes_here = p.last_wake == now_ ? p.wakes_here + 1 : 0;
  p.last_wake = now_;
  if (p.wakes_here > wakes_at_once_max) {
    verdicts_.add(now_, "clock",
                  "peer " + std::to_string(peer) + " repeatedly sets a timer for the same instant (" +
                      whose_deadline(*p.core, t) + ")");
    p.armed = now_ + std::chrono::milliseconds{10};
    heap_.plan(p.armed, Happening::timer, peer);
    return;
  }
  if (p.core->next_deadline() <= t) p.core->on_deadline(t);
  settle(peer);
}

void World::settle(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  if (p.core->has_effects()) p.core->drain(Sink{*this, peer});
  if (p.application && p.application->next_deadline() <= local(p)) {
    p.application->run(local(p));
    if (p.core->has_effects()) p.core->drain(Sink{*this, peer});
  }
  ++steps_;
  if (options_.check_every != 0 && steps_ % options_.check_every == 0) p.core->check_invariants();
  arm(peer);
}

Time World::deadline_of(const SimPeer& peer) {
  return std::min(peer.core->next_deadline(), peer.application ? peer.application->next_deadline() : never);
}

void World::arm(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  const Time at = world_time(p, deadline_of(p));
  if (at >= p.armed || at == never) return;
  p.armed = at;
  heap_.plan(at, Happening::timer, peer);
}

}  // namespace boato::sim
