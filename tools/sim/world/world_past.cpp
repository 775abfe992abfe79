// SPDX-License-Identifier: Apache-2.0
// Readers of the past in a simulated world, and what is judged by them:
//   replay    who reads a topic from its beginning gets all that a quorum was said to hold and retention has
//             not let go
//   durable   a durable subscription that went from peer to peer has had all of that, too
//   expired   what is told as expired some replica has let go; what all have let go is not told as lost
//   live      a reader that says so has had all that was acknowledged before it began
//   fenced    nothing more is for a durable subscription that went to another peer, soon after
//   usurped   one that no quorum has as another peer's is not taken from its owner
// The rules of the ghost hold for each reader as for any subscriber.
#include "overlay/wire/contract.hpp"
#include "tools/sim/world/world.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

constexpr Duration past_retry = std::chrono::milliseconds{100};
constexpr Duration look_after = std::chrono::seconds{1};  // durable subscriptions
constexpr Duration look_on = std::chrono::seconds{10};
constexpr Duration fenced_within = std::chrono::seconds{5};
constexpr std::uint64_t busy_us = 50'000;  // what an application takes for a batch, at most

}  // namespace

void World::want_replay(std::uint32_t peer, std::uint32_t topic) {
  want(peer, topic, true, false);
  peers_[peer].replays.push_back(topic);
  if (peers_[peer].core) open_past(peer, peers_[peer].starts, topic, 0);
}

void World::open_past(std::uint32_t peer, std::uint64_t starts, std::uint32_t topic, std::size_t durable) {
  SimPeer& p = peers_[peer];
  if (!p.core || p.starts != starts || p.leaving) return;
  const SimTopic& t = topics_[topic];
  if (p.paused || !t.known || !p.core->topic(t.tag))
    return at(now_ + past_retry,
              [this, peer, starts, topic, durable] { open_past(peer, starts, topic, durable); });
  const auto wanted = std::ranges::find(p.wants, topic, &Want::topic);
  std::optional<Filter> filter;
  if (!wire::is_decided(t.contract.value_or(Contract{})))
    filter = durable > 0               ? durables_[durable - 1].filter
             : wanted != p.wants.end() ? wanted->filter
                                       : std::nullopt;
  const auto id =
      p.core->open_reader(local(p), t.tag, {PastKind::beginning, 0, {}},
                          durable == 0 ? "" : "d" + std::to_string(durable), filter ? text_of(*filter) : "");
  if (!id)
    return verdicts_.add(now_, "open",
                         "peer " + std::to_string(peer) + " may not read the history of " + t.name + ": " +
                             std::string{to_string(id.error())});
  Reader reader;
  reader.peer = peer;
  reader.topic = topic;
  reader.starts = starts;
  reader.opened = now_;
  reader.id = *id;
  reader.founding = p.core->directory().find(t.tag)->genesis_hash;
  reader.durable = durable;
  reader.filter = filter;
  for (const auto& [stream, acked] : acked_)
    if (stream.first == topic && durable == 0) reader.owed.emplace_back(stream.second, acked.ranges);
  readers_.push_back(std::move(reader));
  if (durable > 0) durables_[durable - 1].reader = *id;
  ghost_.opened(now_, peer, t.ghost, *id);
  if (filter) ghost_.filtered(now_, peer, t.ghost, *filter, *id);
  if (wanted != p.wants.end()) tell_interest(peer, *wanted);
  settle(peer);
}

bool World::reads(std::uint32_t peer, std::uint32_t topic) const {
  return std::ranges::any_of(readers_, [&](const Reader& r) {
    return r.peer == peer && r.topic == topic && r.starts == peers_[peer].starts;
  });
}

bool World::reads_on(const Reader& reader) const {
  return !reader.live && now_ - reader.last <= look_on && reader.starts == peers_[reader.peer].starts;
}

World::Reader* World::reader_of(std::uint32_t peer, ReaderId id) {
  const auto at = std::ranges::find_if(readers_, [&](const Reader& r) {
    return r.peer == peer && r.id == id && r.starts == peers_[peer].starts;
  });
  return at == readers_.end() ? nullptr : &*at;
}

void World::add_durable(std::uint32_t topic, std::optional<Filter> filter) {
  Durable& durable = durables_.emplace_back();
  durable.topic = topic;
  durable.filter = filter;
  if (durables_.size() == 1) move_durables();
}

// To another peer when its own has died, and now and then while it lives: that one is fenced.
void World::move_durables() {
  for (std::size_t i = 0; i < durables_.size(); ++i) {
    Durable& d = durables_[i];
    const bool there = d.peer < peers() && peers_[d.peer].starts == d.starts && serves(d.peer);
    if (there && (now_ < d.move_at || healed_)) continue;
    std::vector<std::uint32_t> others;
    for (std::uint32_t p = 0; p < peers(); ++p)
      if (serves(p) && p != d.peer && !peers_[p].departed) others.push_back(p);
    if (others.empty()) continue;
    d.peer = others[disk_rng_.below(others.size())];
    d.starts = peers_[d.peer].starts;
    d.move_at =
        now_ + std::chrono::seconds{10} + Duration{static_cast<std::int64_t>(disk_rng_.below(20'000'000))};
    want(d.peer, d.topic, true, false);
    open_past(d.peer, d.starts, d.topic, i + 1);
  }
  at(now_ + look_after, [this] { move_durables(); });
}

// Of two foundings that have just met one gives way, and its readers begin anew; and who has not heard yet
// that there are other replicas asks those that it knows.
bool World::knows_replicas(std::uint32_t peer, std::uint32_t topic) const {
  const TopicRecord* own = peers_[peer].core->directory().find(topics_[topic].tag);
  return own && std::ranges::none_of(peers_, [&](const SimPeer& p) {
           const TopicRecord* other = p.core ? p.core->directory().find(own->tag) : nullptr;
           return other &&
                  (other->genesis_hash != own->genesis_hash || other->configuration() > own->configuration());
         });
}

bool World::talk(std::uint32_t a, std::uint32_t b) const {
  return a == b || (serves(a) && serves(b) && peers_[a].core->links().find(id(b)) &&
                    conditions_.passes(a, b) && conditions_.passes(b, a));
}

// Whether it can hear that it is fenced.
bool World::reaches_quorum(std::uint32_t peer, std::uint32_t topic) const {
  const TopicRecord* record = record_of(topic);
  const auto reached = [&](const PeerId& voter) {
    return peer_of(voter) < peers() && talk(peer, peer_of(voter));
  };
  return record && serves(peer) && knows_replicas(peer, topic) &&
         static_cast<std::size_t>(std::ranges::count_if(record->replicas.voters(), reached)) >=
             record->replicas.quorum();
}

// Replicas that say to an owner that nobody else has its durable subscription.
std::size_t World::loyal(const Reader& reader, const TopicRecord& record) const {
  const std::string name = "d" + std::to_string(reader.durable);
  const PeerId owner = id(reader.peer);
  return static_cast<std::size_t>(std::ranges::count_if(record.replicas.voters(), [&](const PeerId& voter) {
    const std::uint32_t i = peer_of(voter);
    if (i >= peers() || !talk(reader.peer, i)) return false;
    for (const TopicView& topic : peers_[i].core->topics())
      if (topic.tag == record.tag)
        return std::ranges::any_of(topic.cursors,
                                   [&](const CursorView& c) { return c.name == name && c.owner == owner; });
    return false;
  }));
}

// If it is still the one that should have it, whoever took it over has died on the way: it is started again.
void World::on_fenced(std::uint32_t peer, ReaderId id, const PeerId& by) {
  const auto usurped = [&](const Reader& reader, const char* why) {
    verdicts_.add(now_, "usurped",
                  "peer " + std::to_string(peer) + " gives up the durable subscription " +
                      std::to_string(reader.durable) + why);
  };
  const Reader* reader = reader_of(peer, id);
  const TopicRecord* record = reader ? record_of(reader->topic) : nullptr;
  if (record && by != this->id(peer) && knows_replicas(peer, reader->topic)) {
    if (loyal(*reader, *record) > record->replicas.size() - record->replicas.quorum())
      usurped(*reader, ", although no quorum has assigned it to another reader");
    // Who had nothing of it before has come later, or waited for the replicas; and where two foundings meet
    // each has had an owner.
    const bool comes = std::ranges::any_of(readers_, [&](const Reader& r) {
      return r.peer == peer_of(by) && r.durable == reader->durable &&
             (r.first >= reader->opened || r.founding != reader->founding);
    });
    const bool forgotten =
        std::ranges::any_of(peers_, [](const SimPeer& p) { return p.disk && p.disk->wiped(); });
    if (reader->first != never && !comes && !forgotten) usurped(*reader, " to a previous owner");
  }
  for (Durable& d : durables_)
    if (d.peer == peer && d.reader == id) d.peer = ~std::uint32_t{0};
}

void World::judge_fence(Reader& reader) {
  Time other_last{};  // of those that have it too
  for (const Reader& other : readers_)
    if (&other != &reader && other.durable == reader.durable && reaches_quorum(other.peer, reader.topic))
      other_last = std::max(other_last, other.last);
  // Who was paused has not gone on meanwhile.
  if (now_ - reader.last > fenced_within) reader.contested = never;
  if (!reaches_quorum(reader.peer, reader.topic) || now_ - other_last > fenced_within)
    reader.contested = never;
  else
    reader.contested = std::min(reader.contested, now_);
  if (reader.contested == never || other_last - reader.contested <= fenced_within) return;
  verdicts_.add(now_, "fenced",
                "peer " + std::to_string(reader.peer) + " continues the durable subscription " +
                    std::to_string(reader.durable) + ", and so does another reader");
}

// The application takes its time, and dies with its peer.
void World::on_past(std::uint32_t peer, ReaderId id, const StreamKey& key, SeqRange range,
                    std::uint64_t number) {
  Reader* reader = reader_of(peer, id);
  if (!reader) return;
  if (reader->durable > 0) judge_fence(*reader);
  reader->first = std::min(reader->first, now_);
  reader->last = now_;
  if (reader->durable == 0) return;
  const Duration takes{static_cast<std::int64_t>(disk_rng_.below(busy_us))};
  reader->busy_until = std::max(reader->busy_until, now_ + takes);  // one after another
  at(reader->busy_until, [this, peer, id, key, range, number] {
    const Reader* still = reader_of(peer, id);
    SimPeer& p = peers_[peer];
    if (!still || !p.core || p.leaving) return;
    auto& taken = durables_[still->durable - 1].taken[key];
    if (taken.size() <= range.last.raw()) taken.resize(range.last.raw() + 1);
    for (std::uint64_t seq = range.first.raw(); seq <= range.last.raw(); ++seq) taken[seq] = true;
    if (p.paused) return;
    StreamSpan span{key.publisher, key.incarnation, Seq{range.first.raw() - 1}, range.last};
    if (number > 0) span = {{}, {}, Seq{number - 1}, Seq{number + range.count() - 1}};
    p.core->take(local(p), topics_[still->topic].tag, id, std::span{&span, 1});
    settle(peer);
  });
}

bool World::let_go(std::uint32_t topic, const StreamKey& key, Seq upto) const {
  const TopicRecord* record = record_of(topic);
  return record && std::ranges::any_of(peers_, [&](const SimPeer& p) {
           return p.disk && p.disk->floor(record->id, key) >= upto;
         });
}

void World::judge_gap(std::uint32_t peer, const GapNotice& gap) {
  if (gap.by_number && gap.reader != ReaderId{}) return;  // judge_past sees what is missing
  // Who was alone when it began, as after a power cut, did not know that numbers had been given.
  if (gap.by_number && gap.first == Seq{1}) return;
  const auto topic = static_cast<std::uint32_t>(topic_at(gap.topic));
  const bool expired = gap.reason == GapReason::expired;
  if (topic >= topics_.size() || (!expired && gap.reason != GapReason::lost)) return;
  if (let_go(topic, {gap.publisher, gap.incarnation}, gap.last) == expired) return;
  verdicts_.add(
      now_, "expired",
      "peer " + std::to_string(peer) + " is notified that " + std::to_string(gap.first.raw()) + ".." +
          std::to_string(gap.last.raw()) +
          (expired ? " have expired, and every replica keeps them" : " are lost, and they have expired"));
}

// A majority of those that were said to hold it have lost their disks, or do not run.
bool World::majority_gone(const Acked& acked) const {
  const auto gone = std::ranges::count_if(acked.voters, [&](const PeerId& voter) {
    const std::uint32_t i = peer_of(voter);
    return i >= peers() || !up(i) || (peers_[i].disk && peers_[i].disk->wiped());
  });
  return static_cast<std::size_t>(gone) > (acked.voters.size() - 1) / 2;
}

// Else two founded the topic, and the replicas of the one that gave way hand on what they hold: who has read
// the past by then is not given it again.
bool World::of_founding(const Acked& acked, const TopicRecord& record) {
  return std::ranges::all_of(acked.voters, [&](const PeerId& voter) { return record.had(voter); });
}

void World::judge_live(std::uint32_t peer, ReaderId id) {
  Reader* reader = reader_of(peer, id);
  if (!reader) return;
  reader->live = true;
  const TopicRecord* record = record_of(reader->topic);
  if (!record || !knows_replicas(peer, reader->topic)) return;
  // What is held by a quorum may still wait for its number.
  if (wire::is_decided(topics_[reader->topic].contract.value_or(Contract{}))) return;
  for (const auto& [key, ranges] : std::exchange(reader->owed, {})) {
    const Acked& acked = acked_.at({reader->topic, key});
    if (majority_gone(acked) || !of_founding(acked, *record)) continue;
    for (const SeqRange& range : ranges)
      for (Seq seq = range.first; seq <= range.last; seq = next(seq)) {
        const std::uint32_t topic = topics_[reader->topic].ghost;
        if (reader->filter && !reader->filter->takes(ghost_.x_of(topic, key, seq))) continue;
        if (ghost_.got(peer, topic, key, seq, id) || let_go(reader->topic, key, seq)) continue;
        return verdicts_.add(now_, "live",
                             "peer " + std::to_string(peer) + " reports a complete history, but lacks " +
                                 std::to_string(seq.raw()) + " of peer " +
                                 std::to_string(peer_of(key.publisher)));
      }
  }
}

void World::judge_past() {
  for (const auto& [stream, acked] : acked_) {
    const auto& [topic, key] = stream;
    const TopicRecord* record = record_of(topic);
    if (!record) continue;
    if (majority_gone(acked) || !of_founding(acked, *record)) continue;
    const auto judge = [&](const char* rule, const std::string& who, const std::optional<Filter>& filter,
                           auto&& had) {
      for (const SeqRange& range : acked.ranges)
        for (Seq seq = range.first; seq <= range.last; seq = next(seq)) {
          if (filter && !filter->takes(ghost_.x_of(topics_[topic].ghost, key, seq))) continue;
          if (had(seq) || ghost_.refused(topics_[topic].ghost, key, seq)) continue;
          return verdicts_.add(now_, rule,
                               who + " lacks " + std::to_string(seq.raw()) + " of peer " +
                                   std::to_string(peer_of(key.publisher)));
        }
    };
    for (const Reader& r : readers_)
      if (r.topic == topic && r.durable == 0 && r.starts == peers_[r.peer].starts && serves(r.peer) &&
          !reads_on(r))
        judge("replay", "peer " + std::to_string(r.peer) + " read from the beginning and", r.filter,
              [&](Seq seq) {
                return ghost_.got(r.peer, topics_[topic].ghost, key, seq, r.id) || let_go(topic, key, seq);
              });
    for (std::size_t i = 0; i < durables_.size(); ++i) {
      if (durables_[i].topic != topic) continue;
      const auto& taken = durables_[i].taken[key];
      judge("durable", "the durable subscription " + std::to_string(i + 1), durables_[i].filter,
            [&](Seq seq) { return seq.raw() < taken.size() && taken[seq.raw()]; });
    }
  }
}

}  // namespace boato::sim
