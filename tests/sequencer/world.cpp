// SPDX-License-Identifier: Apache-2.0
#include "tests/sequencer/world.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <iostream>
#include <sstream>
#include <tuple>

namespace boato::lab {
namespace {

wire::ReplicaSet set_of(const std::vector<std::size_t>& peers) {
  std::vector<PeerId> voters;
  for (const std::size_t i : peers) voters.push_back(peer(i));
  return wire::ReplicaSet{voters};
}

constexpr TopicTag topic{7};

}  // namespace

VoterWorld::VoterWorld(const VoterWorldOptions& options)
    : options_{options},
      rng_{options.seed},
      linked_((options.voters + options.spares) * (options.voters + options.spares)),
      severed_(linked_.size()),
      muted_(linked_.size()),
      last_(linked_.size()) {
  std::vector<std::size_t> founders;
  for (std::size_t i = 0; i < options.voters + options.spares; ++i) {
    processes_.push_back(std::make_unique<Process>());
    processes_[i]->self.id = peer(i);
    if (i < options.voters) founders.push_back(i);
  }
  set_ = set_of(founders);
  for (const std::size_t i : all()) restart(i);
}
VoterWorld::~VoterWorld() = default;

std::vector<std::size_t> VoterWorld::all() const {
  std::vector<std::size_t> all(processes_.size());
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = i;
  return all;
}

std::vector<std::size_t> VoterWorld::present() const {
  std::vector<std::size_t> present;
  for (const PeerId& peer : set_.voters()) present.push_back(index_of(peer));
  return present;
}

void VoterWorld::appoint(const std::vector<std::size_t>& voters, std::vector<std::size_t> tell) {
  if (tell.empty()) tell = present();
  if (trace) {
    std::cerr << now_.time_since_epoch().count() << " us, voters are to be";
    for (const std::size_t i : voters) std::cerr << " " << i;
    std::cerr << "\n";
  }
  for (const std::size_t i : tell)
    at(now_ + milliseconds{rng_.below(20)}, i, [this, i, set = set_of(voters), number = number_ + 1] {
      turn(i, [&](OrderVoter& voter, Effects&) { voter.propose_voters(now_, number, set, false); });
    });
}

void VoterWorld::spread_configuration(const Seats& decided) {
  if (decided.number <= number_) return;
  number_ = decided.number;
  std::vector<std::size_t> voters;
  for (const Seat& seat : decided.voters) voters.push_back(index_of(seat.peer));
  set_ = set_of(voters);
  for (const std::size_t i : all()) hear_configuration(i);
}

void VoterWorld::hear_configuration(std::size_t i) {
  if (!directory) return;
  at(now_ + milliseconds{rng_.below(500)}, i, [this, i] {
    turn(i, [&](OrderVoter& voter, Effects&) { voter.propose_voters(now_, number_, set_, true); });
  });
}

void VoterWorld::at(Time when, std::size_t voter, std::function<void()> act) {
  events_.push_back({when, ++order_, voter, std::move(act)});
  std::push_heap(events_.begin(), events_.end());
}

bool VoterWorld::step() {
  if (events_.empty()) return false;
  std::pop_heap(events_.begin(), events_.end());
  Event event = std::move(events_.back());
  events_.pop_back();
  now_ = std::max(now_, event.at);
  if (event.voter < processes_.size() && processes_[event.voter]->paused_until > now_) {
    event.at = processes_[event.voter]->paused_until;
    events_.push_back(std::move(event));
    std::push_heap(events_.begin(), events_.end());
    return true;
  }
  ++steps_;
  event.act();
  return true;
}

void VoterWorld::run(Duration time) {
  const Time until = now_ + time;
  while (judge_.violation().empty() && !events_.empty() && events_.front().at <= until) step();
  now_ = until;
}

void VoterWorld::end_turn(std::size_t i) {
  Process& p = *processes_[i];
  p.voter->flush(now_, effects_);
  struct Host {
    VoterWorld& world;
    std::size_t from;
    void on_send(LinkId link, Flow, Bytes envelope, const EventRef&) {
      if (const LinkInfo* to = world.processes_[from]->links.find(link))
        world.send(from, index_of(to->peer), link, envelope);
    }
    void on_deliver(const Delivery&) {}
    void on_gap(const GapNotice&) {}
    void on_notice(const TopicNotice&) {}
    void on_taken(const TakenNotice&) {}
    void on_dial(const DialWish&) {}
    void on_close(LinkId, CloseReason) { world.judge_.fail("an honest voter was refused"); }
    void on_note(const Note&) {}
    void on_drop(const Drop&) {}
  };
  effects_.drain(Host{*this, i});
  if (trace) std::cerr << line(i) << "\n";
  judge_.look(i, p.self.incarnation, *p.voter);
  write(i);
  const Seats* configuration = p.voter->configuration();
  if (configuration) spread_configuration(*configuration);
  for (const OrderedRun& run : p.voter->committed()) judge_run(run, configuration->quorum());
  p.voter->consume(p.voter->committed().size());
  if (const auto begun = p.voter->take_skipped(); !options_.config.disk)
    for (const auto& [key, last] : begun) {
      const auto which =
          static_cast<std::size_t>(std::ranges::find(streams_, key, &Stream::key) - streams_.begin());
      held(i, which) = std::max(held(i, which), last.raw());
      copy_payload();  // goes on behind it
    }
  const Time due = p.voter->next_deadline();
  if (due == never || (p.wake != never && due >= p.wake)) return;
  p.wake = std::max(due, now_ + milliseconds{1});  // as hosts round
  at(p.wake, i, [this, i, when = p.wake, life = p.starts] {
    Process& q = *processes_[i];
    if (q.starts != life || q.wake != when) return;
    q.wake = never;
    turn(i, [this](OrderVoter& voter, Effects& more) {
      if (voter.next_deadline() <= now_) voter.on_deadline(now_, more);
    });
  });
}

void VoterWorld::judge_run(const OrderedRun& run, std::size_t quorum) {
  const std::uint64_t last = run.first.raw() + std::max(run.count, 1U) - 1;
  const auto stream = std::ranges::find(streams_.rbegin(), streams_.rend(), run.stream, &Stream::key);
  const auto end_of = [](const wire::Condition& c) { return c.seq.raw() + std::max(c.group.count, 1U) - 1; };
  const auto condition = std::ranges::lower_bound(stream->conditions, run.first.raw(), {}, end_of);
  const bool has = condition != stream->conditions.end() && condition->seq.raw() <= last;
  if (has && (last != end_of(*condition) || run.first < condition->seq))
    judge_.fail("expect: an event with a condition is numbered with others");
  const auto which = static_cast<std::size_t>(streams_.rend() - stream) - 1;
  if (judge_.exposed(run, has ? condition->only_as : 0, has ? condition->group : wire::EventGroup{})) {
    const auto held = [&](const auto& p) {
      return which < p->ever_held.size() && p->ever_held[which] >= last;
    };
    if (static_cast<std::size_t>(std::ranges::count_if(processes_, held)) < quorum)
      judge_.fail("I17 the events of a decided entry are not at a majority");
  }
  if (shown) shown(which, run);
}

std::string VoterWorld::line(std::size_t i) const {
  const OrderVoter& v = *processes_[i]->voter;
  const OrderVoterView view = v.view();
  const OrderLog& log = v.log();
  const auto epoch = [](const OrderEpoch& e) {
    return std::to_string(e.round) + "." + std::to_string(e.voter);
  };
  std::ostringstream out;
  out << now_.time_since_epoch().count() << " us, voter " << i << " life " << v.incarnation().raw()
      << ": promised " << epoch(v.promised()) << ", turn " << view.turn << " of "
      << (view.holder ? std::to_string(index_of(*view.holder)) : "nobody")
      << (v.is_leader() ? ", writes" : "") << "; log " << log.base() << "/" << log.committed() << "/"
      << log.whole() << "/" << log.tail() << " of " << epoch(log.epoch()) << ", says " << view.end
      << "; generation " << view.generation << ", voters " << view.configuration << ":";
  for (const OrderLog::Seated& seated : log.seats(log.tail())) {
    for (const Seat& seat : seated.seats.voters)
      out << " " << index_of(seat.peer) << "/" << seat.life.raw() << "@" << int{seat.place};
    out << ";";
  }
  return out.str();
}

// While one commit syncs, the next gathers.
void VoterWorld::write(std::size_t i) {
  Process& p = *processes_[i];
  std::ranges::move(p.voter->records(), std::back_inserter(p.waiting));
  p.voter->records().clear();
  if (p.syncs || p.waiting.empty()) return;
  p.syncs = true;
  Duration takes{
      static_cast<Duration::rep>(rng_.below(static_cast<std::uint64_t>(options_.sync.count()) + 1))};
  if (disk_delay) takes += disk_delay(i);
  at(now_ + takes, i, [this, i, starts = p.starts, batch = std::exchange(p.waiting, {})] {
    Process& q = *processes_[i];
    if (q.starts != starts || !q.voter) return;
    q.syncs = false;
    for (const OrderRecord& record : batch) {
      if (record.anew) q.records.clear();
      q.records.push_back(record.bytes);
    }
    turn(i, [&](OrderVoter& voter, Effects& fx) { voter.on_synced(now_, batch.back().mark, fx); });
  });
}

void VoterWorld::lie(std::size_t i) { processes_[i]->in_truth = processes_[i]->records; }

void VoterWorld::wipe(std::size_t i) {
  processes_[i]->records.clear();
  processes_[i]->held.clear();
  processes_[i]->known = {};
}

void VoterWorld::pause(std::size_t voter, Duration time) {
  Time& until = processes_[voter]->paused_until;
  until = std::max(until, now_ + time);
}

void VoterWorld::crash(std::size_t i) {
  if (!up(i)) return;
  if (trace) std::cerr << now_.time_since_epoch().count() << " us, " << i << " dies\n";
  Process& p = *processes_[i];
  p.voter.reset();
  p.links = {};
  p.waiting.clear();
  p.syncs = false;
  if (p.in_truth) p.records = *std::exchange(p.in_truth, std::nullopt);
  if (!options_.config.disk) p.held.clear();
  for (std::size_t k = 0; k < processes_.size(); ++k) link_down(i, k);
  for (Stream& s : streams_)
    if (s.key.publisher == p.self.id) s.alive = false;
}

SequencerConfig VoterWorld::config_of(std::size_t i) const {
  SequencerConfig config = options_.config;
  if (i >= options_.clocks.size()) return config;
  for (Duration* wait :
       {&config.turn_time, &config.suspect_after, &config.again_after, &config.again_max, &config.stagger})
    *wait = Duration{static_cast<Duration::rep>(static_cast<double>(wait->count()) / options_.clocks[i])};
  return config;
}

void VoterWorld::restart(std::size_t i) {
  if (up(i)) return;
  Process& p = *processes_[i];
  ++p.starts;
  p.wake = never;
  p.paused_until = {};
  // As clocks are: of different hosts, they differ by anything.
  p.self.incarnation = Incarnation{1000 * (i + 1) + p.starts};
  // On disk there is what the directory said when it started last; in memory others tell.
  const bool old = options_.config.disk && !p.known.empty();
  p.voter.emplace(config_of(i), old ? p.known : set_, p.self, p.links, topic, rng_.fork("voter"),
                  old ? p.number : number_);
  p.known = set_;
  p.number = number_;
  if (!p.records.empty() && !p.voter->recover(p.records)) judge_.fail("a voter cannot read what it has kept");
  turn(i, [&](OrderVoter& voter, Effects& fx) {
    for (std::size_t s = 0; s < p.held.size(); ++s)
      if (p.held[s] > 0)
        voter.on_payload(now_, streams_[s].key, {Seq{1}, Seq{p.held[s]}}, fx, streams_[s].conditions);
  });
  hear_configuration(i);
  for (std::size_t k = 0; k < processes_.size(); ++k)
    if (k != i) at(now_ + milliseconds{15}, ~std::size_t{}, [this, i, k] { link_up(i, k); });
  copy_payload();
}

std::size_t VoterWorld::new_stream() {
  StreamKey key{peer(100), Incarnation{1}};  // no voter
  key.publisher.raw[1] = static_cast<std::uint8_t>(streams_.size());
  key.publisher.raw[2] = static_cast<std::uint8_t>(streams_.size() >> 8);
  streams_.push_back({key});
  return streams_.size() - 1;
}

std::size_t VoterWorld::stream_of(std::size_t voter) {
  const StreamKey key{peer(voter), processes_[voter]->self.incarnation};
  const auto at = std::ranges::find(streams_, key, &Stream::key);
  if (at != streams_.end()) return static_cast<std::size_t>(at - streams_.begin());
  streams_.push_back({key});
  return streams_.size() - 1;
}

void VoterWorld::publish(std::size_t stream, std::uint64_t events, std::vector<std::size_t> to) {
  Stream& s = streams_[stream];
  if (!s.alive) return;
  s.published += events;
  for (const std::size_t i : to)
    if (up(i))
      at(now_ + Duration{static_cast<Duration::rep>(rng_.below(3000))}, i,
         [this, i, stream, events, upto = s.published, life = processes_[i]->starts] {
           if (processes_[i]->starts == life) receive(i, stream, {Seq{upto - events + 1}, Seq{upto}});
         });
  copy_payload();
}

void VoterWorld::publish_only_as(std::uint64_t number, std::size_t stream, std::vector<std::size_t> to) {
  Stream& s = streams_[stream];
  if (s.alive) s.conditions.push_back({Seq{s.published + 1}, number});
  publish(stream, 1, std::move(to));
}

void VoterWorld::publish_group(const wire::EventGroup& group, std::size_t stream) {
  Stream& s = streams_[stream];
  s.conditions.push_back({Seq{s.published + 1}, 0, group});
  for (std::uint32_t i = 0; i < group.count; ++i) publish(stream);
}

void VoterWorld::let_go(std::size_t which) {
  Stream& s = streams_[which];
  std::vector<std::uint64_t> decided;
  for (const std::size_t i : present()) decided.push_back(up(i) ? voter(i).log().decided(s.key).raw() : 0);
  std::ranges::sort(decided, std::greater{});
  s.gone = std::max(s.gone, decided[decided.size() / 2]);
  for (const std::size_t i : all())
    if (up(i)) voter(i).on_evicted(s.key, Seq{s.gone});
}

std::uint64_t& VoterWorld::held(std::size_t i, std::size_t stream) {
  std::vector<std::uint64_t>& held = processes_[i]->held;
  if (held.size() <= stream) held.resize(streams_.size());
  return held[stream];
}

void VoterWorld::receive(std::size_t i, std::size_t stream, SeqRange events) {
  if (!options_.syncs_payload) return hold(i, stream, events.last.raw());
  turn(i, [&](OrderVoter& voter, Effects&) {
    voter.on_writing(streams_[stream].key, events, streams_[stream].conditions);
  });
  Duration takes{
      static_cast<Duration::rep>(rng_.below(static_cast<std::uint64_t>(options_.sync.count()) + 1))};
  if (disk_delay) takes += disk_delay(i);
  at(now_ + takes, i, [this, i, stream, events, life = processes_[i]->starts] {
    if (processes_[i]->starts == life) hold(i, stream, events.last.raw());
  });
}

void VoterWorld::hold(std::size_t i, std::size_t stream, std::uint64_t upto) {
  if (!up(i) || held(i, stream) >= upto || held(i, stream) < streams_[stream].gone) return;
  held(i, stream) = upto;
  std::vector<std::uint64_t>& ever = processes_[i]->ever_held;
  if (ever.size() <= stream) ever.resize(streams_.size());
  ever[stream] = std::max(ever[stream], upto);
  turn(i, [&](OrderVoter& voter, Effects& fx) {
    voter.on_payload(now_, streams_[stream].key, {Seq{1}, Seq{upto}}, fx, streams_[stream].conditions);
  });
  copy_payload();
}

// What pulls and anti-entropy do in the real overlay.
void VoterWorld::copy_payload() {
  if (copying_) return;
  copying_ = true;
  at(now_ + milliseconds{10}, ~std::size_t{}, [this] {
    copying_ = false;
    bool more = false;
    for (std::size_t i = 0; i < processes_.size(); ++i)
      for (std::size_t s = 0; s < streams_.size() && up(i); ++s) {
        if (held(i, s) >= streams_[s].published || held(i, s) < streams_[s].gone) continue;
        const std::size_t own = index_of(streams_[s].key.publisher);
        const bool reaches = own >= processes_.size() || own == i || linked_[pair(i, own)];
        std::uint64_t upto = streams_[s].alive && reaches ? streams_[s].published : 0;
        for (std::size_t k = 0; k < processes_.size(); ++k)
          if (up(k) && linked_[pair(i, k)]) upto = std::max(upto, held(k, s));
        if (held(i, s) >= upto) continue;
        more = true;
        if (spread && processes_[i]->paused_until <= now_ && rng_.chance(0.5)) hold(i, s, upto);
      }
    if (more) copy_payload();
  });
}

std::optional<std::size_t> VoterWorld::holder() const {
  std::optional<std::size_t> best;
  for (std::size_t i = 0; i < processes_.size(); ++i)
    if (up(i) && processes_[i]->voter->is_leader() &&
        (!best || processes_[i]->voter->promised() > processes_[*best]->voter->promised()))
      best = i;
  return best;
}

std::string VoterWorld::unsettled() {
  if (!judge_.violation().empty()) return judge_.violation();
  std::optional<std::size_t> first;
  for (std::size_t i = 0; i < processes_.size(); ++i) {
    if (!up(i)) continue;
    const OrderLog& log = voter(i).log();
    const std::string who = "voter " + std::to_string(i) + ": ";
    if (voter(i).next_deadline() != never) return who + "is not at rest";
    if (!set_.has(peer(i))) continue;
    if (log.tail() != log.committed()) return who + "entries wait";
    if (log.pending()) return who + "events wait for a number";
    if (!first) first = i;
    const OrderLog& other = voter(*first).log();
    if (log.tail() != other.tail() || log.chain_at(log.tail()) != other.chain_at(log.tail()))
      return who + "its log is another one than that of voter " + std::to_string(*first);
    if (log.state(log.tail()) != other.state(other.tail()))  // I18
      return who + "it remembers other numbers than voter " + std::to_string(*first);
  }
  return {};
}

}  // namespace boato::lab
