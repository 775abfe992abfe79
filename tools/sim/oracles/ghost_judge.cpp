// SPDX-License-Identifier: Apache-2.0
// Who is owed which event, and whether everybody has got what it is owed when the world is at rest.
#include "tools/sim/oracles/ghost.hpp"

#include <algorithm>

namespace boato::sim {

bool Ghost::is_meant(std::uint32_t peer, const EventRecord& event, Time until) const {
  if (event.aim.withdrawn) return false;
  if (!event.aim.at_all()) return true;
  if (!event.aim.takes(peer, says(peer))) return false;
  if (event.aim.only != Aim::anybody) return true;
  const auto& said = says_[peer];
  if (said.front().first > event.at) return false;  // it had joined later, and said nothing yet
  for (std::size_t i = 0; i < said.size(); ++i) {
    if (i + 1 < said.size() && said[i + 1].first + grace_ <= event.at) continue;  // over
    if (said[i].first <= until && !event.aim.takes(peer, said[i].second)) return false;
  }
  return true;
}

bool Ghost::owes(const Session& session, const EventRecord& event, Time now) const {
  const Time until = std::min(now, event.at + grace_);
  // A member applies the target when the event arrives, and a long fault can delay that until its end.
  const Time arrived_by = long_faults_end_ ? std::max(until, std::min(now, *long_faults_end_)) : until;
  if (!is_meant(session.peer, event, arrived_by)) return false;
  for (std::size_t i = 0; i < session.filters.size(); ++i) {
    const auto& [since, filter] = session.filters[i];
    if (i + 1 < session.filters.size() && session.filters[i + 1].first <= event.at) continue;  // over
    if (since > until) break;
    if (!filter.takes(event.x)) return false;
  }
  return true;
}

bool Ghost::got(std::uint32_t session, const NumberJudge::Event& event) const {
  const auto found = got_.find(std::uint64_t{session} << 32 | event.stream);
  return found != got_.end() && found->second.all.has(event.seq);
}

Time Ghost::reported_at(const Session& session, const NumberJudge::Event& e) const {
  const EventRecord& event = streams_[e.stream].events[e.seq - 1];
  return session.gaps.reported_at({e.stream, e.seq, event.at, event.number});
}

bool Ghost::Topic::has_lost_quorum_since(Time since) const {
  std::size_t lost = 0, quorum = SIZE_MAX;
  for (const auto& [at, needed] : lost_copies) {
    if (at < since) continue;
    ++lost;
    quorum = std::min(quorum, needed);
  }
  return lost >= quorum;
}

// A subscriber with a filter gets no gap for expired events that it would not have received.
bool Ghost::has_lost_since(std::uint32_t session, const NumberJudge::Event& e, Time now) const {
  const Session& s = sessions_[session];
  const Time since = streams_[e.stream].events[e.seq - 1].at;
  const Topic& topic = topics_[s.topic];
  const Duration retention = topic.contract.retain_for;
  const auto is_same_reader = [&](std::uint32_t other) {
    return other == session || (s.durable > 0 && sessions_[other].durable == s.durable) ||
           (sessions_[other].peer == s.peer && topic.order != s.topic);
  };
  for (std::uint32_t stream = 0; stream < streams_.size(); ++stream) {
    const Topic& of = topics_[streams_[stream].topic];
    for (std::uint64_t seq = 1; of.order == topic.order && seq <= streams_[stream].events.size(); ++seq) {
      const Time at = streams_[stream].events[seq - 1].at;
      if (at < since || got(session, {stream, seq})) continue;
      const auto has_reported = [&](std::uint32_t other) {
        return is_same_reader(other) && reported_at(sessions_[other], {stream, seq}) != never;
      };
      if ((retention > Duration{0} && now - at >= retention) ||
          std::ranges::any_of(of.sessions, has_reported))
        return true;
    }
  }
  return false;
}

bool Ghost::is_excused(const Session& session, const NumberJudge::Event& e) const {
  // Peers need some time to find each other after a fault, and their clocks drift.
  constexpr Duration reunion = std::chrono::seconds{60}, drift = std::chrono::seconds{10};
  const Time reported = long_faults_end_ ? reported_at(session, e) : never;
  const Stream& stream = streams_[e.stream];
  const Topic& topic = topics_[stream.topic];
  const Time published = stream.events[e.seq - 1].at;
  // "No quorum, in a uniform or totally ordered topic: delivery stops." "A history reader waits for a quorum
  // of disks without a limit." Any other subscriber "waits for a missing event while an unreachable peer may
  // hold it", which a running publisher rules out for the events since the faults. A causal event also waits
  // for the events of other streams.
  const auto lacks_old_event = [&] {
    const auto index = static_cast<std::uint32_t>(&session - sessions_.data());
    for (std::uint32_t other = 0; other < streams_.size(); ++other) {
      if (other != e.stream && !(topic.causal() && topics_[streams_[other].topic].order == topic.order))
        continue;
      const auto& events = streams_[other].events;
      for (std::uint64_t seq = 1; seq <= events.size() && events[seq - 1].at <= published; ++seq)
        if (events[seq - 1].at < *long_faults_end_ && !got(index, {other, seq})) return true;
    }
    return false;
  };
  if (long_faults_end_ && topic.undecided &&
      (wire::is_decided(topic.contract) || session.reader != ReaderId{} || stream.ended != never ||
       lacks_old_event()))
    return verdicts_.excuse("no_quorum");
  if (reported == never) return false;
  const Duration age = std::min(reported + drift, *long_faults_end_ + reunion) - published;
  if (topic.contract.retain_for > Duration{0} && age >= topic.contract.retain_for)
    return verdicts_.excuse("beyond_the_retention");
  // "A minority is lost: nothing is lost."
  if (topic.has_lost_quorum_since(published)) return verdicts_.excuse("lost_replicas");
  // In memory and without checkpoints, "the new replica reports the payloads that the others no longer hold
  // as expired".
  if (published < *long_faults_end_ && std::ranges::count(topic.new_replicas, session.peer) > 0)
    return verdicts_.excuse("new_replica_in_memory");
  if (stream.ended == never) return false;
  // "The publisher crashes before a receipt: all survivors get it, or none."
  if (wire::has_replicas(topic.contract))
    return e.seq > stream.acknowledged && verdicts_.excuse("no_receipt");
  // "Delivered if a peer that holds it survives."
  const auto holds = [&](std::uint32_t other) { return sessions_[other].ended == never && got(other, e); };
  return std::ranges::none_of(topic.sessions, holds) && verdicts_.excuse("no_holder_survives");
}

bool Ghost::reported_beyond_retention(std::uint32_t peer, std::uint32_t topic, const StreamKey& key, Seq seq,
                                      ReaderId reader) {
  const std::uint32_t session = session_of(peer, topic, reader),
                      stream = stream_of(topic, key.publisher, key.incarnation);
  const Duration retention = topics_[topic].contract.retain_for;
  if (!long_faults_end_ || session == none || stream == none || retention == Duration{0}) return false;
  const Time reported = reported_at(sessions_[session], {stream, seq.raw()});
  return reported != never && reported - streams_[stream].events[seq.raw() - 1].at >= retention;
}

void Ghost::judge_readiness(Time now) {
  for (const Session& session : sessions_) {
    if (session.ended != never || session.ready != never) continue;
    ++unready_;
    const Topic& topic = topics_[session.topic];
    if (long_faults_end_ && !topic.undecided &&
        (session.reader == ReaderId{} || !topic.has_lost_quorum_since({})))
      verdicts_.add(now, "ready",
                    "peer " + std::to_string(session.peer) + ": reader " +
                        std::to_string(session.reader.raw()) + " of topic " + std::to_string(topic.label) +
                        " never became ready");
  }
}

void Ghost::judge_numbers(Time now) {
  const auto owed = [&](std::uint32_t session, const NumberJudge::Event& e) {
    const EventRecord& event = streams_[e.stream].events[e.seq - 1];
    return sessions_[session].ready < event.at && owes(sessions_[session], event, now);
  };
  NumberJudge::Known known;
  known.owed = owed;
  known.got = [&](std::uint32_t session, const NumberJudge::Event& e) { return got(session, e); };
  known.name = [&](const NumberJudge::Event& e) { return name(streams_[e.stream], e.seq); };
  known.lost = [&](const NumberJudge::Event& e) {
    bool anybody = false;
    const Topic& topic = topics_[streams_[e.stream].topic];
    // With filters, the last copy of an event can end with the replicas' memory. Its loss must be reported.
    const bool may_be_gone = topic.undecided && topic.contract.durability == Durability::memory &&
                             streams_[e.stream].ended != never;
    for (const std::uint32_t s : topic.sessions) {
      if (sessions_[s].ended != never || sessions_[s].ready == never || !owed(s, e)) continue;
      if (got(s, e)) return false;
      if (is_excused(sessions_[s], e)) continue;
      anybody = anybody || !may_be_gone || sessions_[s].filters.empty() ||
                !numbers_.was_reported(s, topic.order, e);
    }
    return anybody;
  };
  numbers_.judge(now, known);
}

bool Ghost::anybody_got(const Topic& topic, std::uint32_t stream, std::uint64_t seq) const {
  return std::ranges::any_of(topic.sessions, [&](std::uint32_t s) {
    const auto found = got_.find(std::uint64_t{s} << 32 | stream);
    return found != got_.end() && found->second.all.has(seq);
  });
}

void Ghost::judge(Time now) {
  owed_ = lost_ = late_ = missed_ = unready_ = 0;
  reached_least_ = 1;
  judge_numbers(now);
  judge_readiness(now);
  for (const auto& [session, event] : skipped_)
    if (reported_at(sessions_[session], event) == never)
      verdicts_.add(now, "gap",
                    "peer " + std::to_string(sessions_[session].peer) + ": " +
                        name(streams_[event.stream], event.seq) + " was skipped without a gap");
  for (std::uint32_t s = 0; s < streams_.size(); ++s) {
    const Stream& stream = streams_[s];
    const Topic& topic = topics_[stream.topic];
    if (topic.contract.reliability == Reliability::unreliable) continue;
    std::vector<std::pair<const Session*, const Got*>> correct;
    static const Got nothing{};
    for (const std::uint32_t i : topic.sessions) {
      const Session& session = sessions_[i];
      if (session.ended != never || session.ready == never) continue;
      const auto found = got_.find(std::uint64_t{i} << 32 | s);
      correct.emplace_back(&session, found == got_.end() ? &nothing : &found->second);
    }
    for (std::uint64_t seq = 1; seq <= stream.events.size(); ++seq) {
      const EventRecord& event = stream.events[seq - 1];
      if (event.at <= topic.forgot) continue;
      if (const auto condition = conditions_.find({s, seq});
          condition != conditions_.end() && !condition->second.seen &&
          (condition->second.refused || condition->second.open))
        continue;
      const bool stayed = stream.ended == never && !topic.undecided;
      if (stayed && event.aim.any && !event.aim.withdrawn && event.deliveries == 0 &&
          event.aim.only != stream.publisher)
        verdicts_.add(now, "target",
                      name(stream, seq) + " is addressed to any one member, but no member received it");
      bool seen = std::ranges::any_of(correct, [&](const auto& m) { return m.second->all.has(seq); });
      if (!seen && !stayed && !topic.undecided && topic.contract.reliability == Reliability::uniform)
        seen = anybody_got(topic, s, seq);
      if (!stayed && !seen) {
        missed_ += static_cast<std::uint64_t>(std::ranges::count_if(
            correct, [&](const auto& m) { return m.first->ready < event.at && owes(*m.first, event, now); }));
        continue;
      }
      std::uint64_t owed = 0, late = 0;
      for (const auto& [session, got] : correct) {
        if (session->ready >= event.at || !owes(*session, event, now)) continue;
        ++owed;
        late += !got->all.has(seq) || got->late.has(seq);
        if (got->all.has(seq)) continue;
        ++lost_;
        ++missed_;
        if (is_excused(*session, {s, seq})) continue;
        const bool needless = long_faults_end_ && reported_at(*session, {s, seq}) != never;
        verdicts_.add(now,
                      needless ? "needless"
                      : stayed ? "complete"
                               : "agreement",
                      "peer " + std::to_string(session->peer) + " never received " + name(stream, seq) +
                          ", published at " + std::to_string(event.at.time_since_epoch().count() / 1000) +
                          " ms");
      }
      owed_ += owed;
      late_ += late;
      if (owed > 0)
        reached_least_ = std::min(reached_least_, 1 - static_cast<double>(late) / static_cast<double>(owed));
    }
  }
}

}  // namespace boato::sim
