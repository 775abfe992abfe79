// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/oracles/ghost.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace boato::sim {

namespace {
std::uint64_t mix(std::uint64_t h, std::uint64_t x) {
  h = (h ^ x) * 0x9e3779b97f4a7c15ULL;
  return h ^ (h >> 29);
}
std::uint64_t hash_bytes(std::uint64_t h, Bytes b) {
  h = mix(h, b.size());
  while (b.size() >= 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, b.data(), 8);
    h = mix(h, word);
    b = b.subspan(8);
  }
  std::uint64_t rest = 0;
  if (!b.empty()) std::memcpy(&rest, b.data(), b.size());
  return mix(h, rest);
}

// An order on disk is one for ever, whoever founds it anew.
std::uint64_t generation_of(const Contract& contract, std::uint64_t told) {
  return contract.durability == Durability::disk ? 0 : told;
}

}  // namespace

std::string text_of(const Filter& filter) {
  if (filter == Filter{}) return "TRUE";
  return "x >= " + std::to_string(filter.lo) + " AND x < " + std::to_string(filter.hi);
}

std::uint64_t content_hash(const wire::EventView& event) {
  std::uint64_t h = mix(event.time_us, event.flags);
  // What the event comes after is added by the peer that publishes it.
  wire::EventExt ext;
  if (!wire::decode_ext(event.ext, ext)) return mix(h, 1);
  h = hash_bytes(h, std::as_bytes(std::span{ext.content_type}));
  h = hash_bytes(h, ext.key);
  if (!ext.topic.empty()) h = hash_bytes(h, std::as_bytes(std::span{ext.topic}));
  h = hash_bytes(h, event.attributes);
  return hash_bytes(h, event.payload);
}

bool Ghost::Topic::by_number() const {
  return wire::is_total(contract.order) || (causal() && contract.reliability == Reliability::uniform);
}

std::uint32_t Ghost::add_topic(TopicTag tag, const Contract& contract, TopicTag domain,
                               std::optional<std::uint32_t> label) {
  if (const std::uint32_t known = topic_of(tag); known != none) return known;
  const std::uint32_t shared = domain == TopicTag{} ? none : topic_of(domain);
  const auto topic = static_cast<std::uint32_t>(topics_.size());
  topics_.push_back({tag, contract, {}, {}, false, {}, false, shared == none ? topic : shared});
  topics_.back().label = label.value_or(topic);
  return topic;
}

void Ghost::add_peer(std::uint32_t peer, const PeerId& id) {
  if (open_.size() <= peer) open_.resize(peer + std::size_t{1});
  if (ids_.size() <= peer) ids_.resize(peer + std::size_t{1});
  ids_[peer] = id;
  peer_by_place_.emplace(ring_place(id), peer);
}

std::uint32_t Ghost::topic_of(TopicTag tag) const {
  for (std::uint32_t i = 0; i < topics_.size(); ++i)
    if (topics_[i].tag == tag) return i;
  return none;
}

std::uint32_t Ghost::session_of(std::uint32_t peer, std::uint32_t topic, ReaderId reader) const {
  for (const std::uint32_t s : open_[peer])
    if (sessions_[s].topic == topic && sessions_[s].reader == reader) return s;
  return none;
}

std::uint32_t Ghost::stream_of(std::uint32_t topic, const PeerId& publisher, Incarnation incarnation) {
  const auto peer = peer_by_place_.find(ring_place(publisher));
  if (peer == peer_by_place_.end()) return none;
  const auto list = streams_by_key_.find(std::uint64_t{topic} << 32 | peer->second);
  if (list == streams_by_key_.end()) return none;
  for (auto it = list->second.rbegin(); it != list->second.rend(); ++it)
    if (streams_[*it].incarnation == incarnation) return *it;
  return none;
}

std::string Ghost::name(const Stream& stream, std::uint64_t seq) const {
  return "event " + std::to_string(seq) + " of peer " + std::to_string(stream.publisher) + " in topic " +
         std::to_string(topics_[stream.topic].label);
}

void Ghost::opened(Time now, std::uint32_t peer, std::uint32_t topic, ReaderId reader, std::size_t durable) {
  if (session_of(peer, topic, reader) != none) return;
  const auto session = static_cast<std::uint32_t>(sessions_.size());
  sessions_.push_back({peer, topic, now, never, never, {}, reader, durable});
  open_[peer].push_back(session);
  topics_[topic].sessions.push_back(session);
}

void Ghost::ready(Time now, std::uint32_t peer, TopicTag tag, ReaderId reader) {
  const std::uint32_t topic = topic_of(tag);
  const std::uint32_t session = topic == none ? none : session_of(peer, topic, reader);
  if (session != none && sessions_[session].ready == never) sessions_[session].ready = now;
}

std::int64_t Ghost::x_of(std::uint32_t topic, const StreamKey& key, Seq seq) {
  const std::uint32_t stream = stream_of(topic, key.publisher, key.incarnation);
  BOATO_CHECK(stream != none && seq.raw() <= streams_[stream].events.size());
  return streams_[stream].events[seq.raw() - 1].x;
}

void Ghost::filtered(Time now, std::uint32_t peer, std::uint32_t topic, const Filter& filter,
                     ReaderId reader) {
  if (const std::uint32_t session = session_of(peer, topic, reader); session != none)
    sessions_[session].filters.emplace_back(now, filter);
}

void Ghost::said(Time now, std::uint32_t peer, std::int32_t says) {
  if (says_.size() <= peer) says_.resize(peer + std::size_t{1});
  // Publishers need as long to learn a member's first value as to learn a changed one.
  if (says_[peer].empty() && peer < open_.size() && !open_[peer].empty())
    says_[peer].emplace_back(Time{}, -1);
  says_[peer].emplace_back(now, says);
}

std::int32_t Ghost::says(std::uint32_t peer) const {
  return peer < says_.size() && !says_[peer].empty() ? says_[peer].back().second : -1;
}

void Ghost::closed(Time now, std::uint32_t peer, std::uint32_t topic, ReaderId reader) {
  const std::uint32_t session = session_of(peer, topic, reader);
  if (session == none) return;
  sessions_[session].ended = now;
  std::erase(open_[peer], session);
}

void Ghost::ended(Time now, std::uint32_t peer) {
  for (const std::uint32_t session : open_[peer]) sessions_[session].ended = now;
  open_[peer].clear();
  for (Topic& topic : topics_) topic.before.ended(peer);
  for (Stream& stream : streams_)
    if (stream.publisher == peer && stream.ended == never) stream.ended = now;
}

void Ghost::published(Time now, std::uint32_t peer, Incarnation incarnation, TopicTag tag, Seq first,
                      std::span<const std::uint64_t> hashes, std::span<const std::int64_t> xs,
                      const Aim& aim) {
  const std::uint32_t topic = topic_of(tag);
  BOATO_CHECK(topic != none);
  auto& list = streams_by_key_[std::uint64_t{topic} << 32 | peer];
  if (list.empty() || streams_[list.back()].incarnation != incarnation) {
    list.push_back(static_cast<std::uint32_t>(streams_.size()));
    streams_.push_back({topic, peer, ids_[peer], incarnation, never, {}});
  }
  Stream& stream = streams_[list.back()];
  BOATO_CHECK(first.raw() == stream.events.size() + 1);
  for (std::size_t i = 0; i < hashes.size(); ++i)
    stream.events.push_back({hashes[i], now, xs.empty() ? 0 : xs[i], aim});
  topics_[topic].aimed |= aim.at_all();
  events_ += hashes.size();
  if (!topics_[topic].causal()) return;
  causal_events_ += hashes.size();
  for (std::size_t i = 0; i < hashes.size(); ++i) before(topic).published(peer, list.back());
}

bool Ghost::got(std::uint32_t peer, std::uint32_t topic, const StreamKey& key, Seq seq, ReaderId reader) {
  const std::uint32_t session = session_of(peer, topic, reader);
  const std::uint32_t stream = stream_of(topic, key.publisher, key.incarnation);
  if (session == none || stream == none) return false;
  const auto got = got_.find(std::uint64_t{session} << 32 | stream);
  return got != got_.end() && got->second.all.has(seq.raw());
}

std::int64_t Ghost::withdraw(std::uint32_t peer, Incarnation incarnation, TopicTag tag, Seq seq) {
  for (Stream& stream : streams_) {
    if (stream.publisher != peer || stream.incarnation != incarnation || stream.topic != topic_of(tag))
      continue;
    stream.events[seq.raw() - 1].aim.withdrawn = true;
    return stream.events[seq.raw() - 1].x;
  }
  return 0;
}

bool Ghost::is_glimpse(TopicTag tag, Order order, ReaderId reader) const {
  const std::uint32_t topic = topic_of(tag);
  return reader == ReaderId{} && topic != none && order != topics_[topic].contract.order;
}

void Ghost::glimpsed(std::uint32_t peer, const Delivery& delivery) {
  const std::uint32_t topic = topic_of(delivery.topic);
  const auto batch = wire::parse_batch(delivery.batch.bytes(), wire::payload_bytes_limit);
  const std::uint32_t at = batch ? stream_of(topic, batch->publisher, batch->incarnation) : none;
  const std::uint64_t last = batch ? batch->first.raw() + delivery.index + delivery.count - 1 : 0;
  if (at != none && last <= streams_[at].events.size() && topics_[topic].causal())
    before(topic).glimpsed(peer, at, last);
}

Ghost::Heard Ghost::delivered(Time now, std::uint32_t peer, const Delivery& delivery, const ForUs& for_us) {
  Heard heard;
  const auto bad = [&](const char* rule, const std::string& what) {
    verdicts_.add(now, rule, "peer " + std::to_string(peer) + ": " + what);
  };
  const auto batch = wire::parse_batch(delivery.batch.bytes(), wire::payload_bytes_limit);
  if (!batch) return bad("content", "delivered bytes that are not a batch"), heard;
  const std::uint32_t topic = topic_of(delivery.topic);
  const std::uint32_t at = topic == none ? none : stream_of(topic, batch->publisher, batch->incarnation);
  if (at == none) return bad("published", "delivered an event of an unknown stream"), heard;
  Stream& stream = streams_[at];
  const std::uint32_t session = session_of(peer, topic, delivery.reader);
  if (session == none)
    return bad("published", "delivered " + name(stream, batch->first.raw()) + " without a subscription"),
           heard;
  if (std::size_t{delivery.index} + delivery.count > batch->count)
    return bad("content", "delivered more events than the batch has"), heard;

  Got& got = got_[std::uint64_t{session} << 32 | at];
  wire::EventCursor cursor{batch->events};
  wire::EventView event;
  heard.own = stream.publisher == peer;
  heard.publisher = stream.publisher;
  for (std::uint32_t i = 0; i < std::uint32_t{delivery.index} + delivery.count && cursor.next(event); ++i) {
    if (i < delivery.index) continue;
    const std::uint64_t seq = batch->first.raw() + i;
    if (seq == 0 || seq > stream.events.size()) {
      bad("published", "delivered " + name(stream, seq) + ", which was never published");
      continue;
    }
    EventRecord& record = stream.events[seq - 1];
    if (content_hash(event) != record.hash)
      bad("content", name(stream, seq) + " was delivered with different bytes");
    const Session& s = sessions_[session];
    const bool total = wire::is_total(topics_[topic].contract.order);
    if (total) {  // also of what the application lets go: numbers go to all
      const NumberJudge::Place place{generation_of(topics_[topic].contract, delivery.generation),
                                     delivery.number == 0 ? 0 : delivery.number + i - delivery.index};
      numbers_.delivered(now, session, topics_[topic].order, place, {at, seq});
      judge_condition(now, {at, seq}, place);
      if (record.continues_group && got.last + 1 == seq && got.number.generation == place.generation &&
          got.number.number + 1 != place.number)
        bad("group", name(stream, seq) + " is not adjacent to the previous event of its group");
      got.number = place;
      record.number = place.number;
    }
    const bool ours = !for_us || for_us(event);
    const bool is_for_former_key = !ours && record.aim.only == peer && record.at < s.opened;
    if (for_us && !is_for_former_key && ours != record.aim.takes(peer, says(peer)))
      bad("target", name(stream, seq) + (ours ? " was delivered to a member that is not a recipient"
                                              : " was skipped at a member that is a recipient"));
    if (!ours) continue;
    if (!s.filters.empty() && !s.filters.back().second.takes(record.x))
      continue;  // the application lets it go
    if (got.all.has(seq)) {
      ++duplicates_;
      bad("duplicate", name(stream, seq) + " was delivered again");
      continue;
    }
    if (got.missing.has(seq)) bad("gap", name(stream, seq) + " came after it was reported missing");
    // A subscription that begins now may be handed what is older late: it could have missed it altogether.
    const bool late = s.reader == ReaderId{} && record.at < s.opened;
    // "Causal order does not hold across a lost event."
    if (topics_[topic].causal() && !before(topic).delivered(peer, place_of(session), at, seq) &&
        record.at > topics_[topic].forgot && !late &&
        !(long_faults_end_ && has_lost_since(session, {at, seq}, now) &&
          verdicts_.excuse("across_a_lost_event")))
      bad("causal", name(stream, seq) + " was delivered after an event that it causally precedes");
    const bool ordered = topics_[topic].contract.order != Order::none;
    if (ordered && seq <= got.last)
      bad("fifo", name(stream, seq) + " came after " + std::to_string(got.last));
    // Who comes late begins where it is let in; who was there before the stream begins at its beginning.
    const bool begun = got.last > 0 || sessions_[session].ready < stream.events.front().at;
    const bool numbered = topics_[topic].by_number();
    bool left_out = ordered && !numbered && begun && seq > got.last + 1;  // else gaps are told by number
    if (left_out && (!s.filters.empty() || topics_[topic].aimed || long_faults_end_)) {
      left_out = false;
      for (std::uint64_t between = got.last + 1; between < seq && !left_out; ++between)
        left_out = stream.events[between - 1].at > s.ready && owes(s, stream.events[between - 1], now) &&
                   !judges_later(session, {at, between});
    }
    if (left_out)
      bad("gap", name(stream, seq) + " came after " + std::to_string(got.last) +
                     ", and no gap was reported for the events between");
    got.last = std::max(got.last, seq);
    got.all.set(seq);
    if (now - record.at > soon) got.late.set(seq);
    ++deliveries_;
    if (heard.fresh++ == 0) heard.published = record.at;
    heard.first |= !std::exchange(record.handed_out, true);
    if (record.at < sessions_[session].opened) {
      heard.early = true;
      ++early_;
    }
    if (!heard.own) {
      ++record.deliveries;
      record.last_hop = std::max(record.last_hop, delivery.hops);
      if (record.at >= sessions_[session].opened)
        record.last_after = std::max(record.last_after, now - record.at);
    }
  }
  return heard;
}

void Ghost::gap(Time now, std::uint32_t peer, const GapNotice& gap) {
  const auto bad = [&](const std::string& what) {
    verdicts_.add(now, "gap", "peer " + std::to_string(peer) + ": " + what);
  };
  if (gap.first > gap.last || gap.first.raw() == 0) return bad("a gap without numbers");
  gaps_ += gap.last.raw() - gap.first.raw() + 1;
  const std::uint32_t topic = topic_of(gap.topic);
  const std::uint32_t session = topic == none ? none : session_of(peer, topic, gap.reader);
  if (gap.by_number) {
    if (session == none) return bad("a gap without a subscription");
    sessions_[session].gaps.add_numbers(now, gap.first.raw(), gap.last.raw());
    numbers_.enter_generation(session, generation_of(topics_[topic].contract, gap.generation));
    return numbers_.gap(now, session, gap.first.raw(), gap.last.raw());
  }
  if (gap.publisher == PeerId{} && session != none) {  // some stream of which nothing has come
    sessions_[session].gaps.add_events(now, GapLedger::unnamed_stream, gap.first.raw(), gap.last.raw());
    for (std::uint32_t i = 0; i < streams_.size(); ++i)
      if (streams_[i].topic == topic && gap.last.raw() <= streams_[i].events.size() &&
          !got_.contains(std::uint64_t{session} << 32 | i) &&
          (topics_[topic].contract.reliability == Reliability::unreliable ||
           sessions_[session].opened - streams_[i].events[gap.last.raw() - 1].at <= soon))
        return;
    return bad("a gap without a publisher, and no stream has skipped events since the subscription");
  }
  const std::uint32_t at = topic == none ? none : stream_of(topic, gap.publisher, gap.incarnation);
  if (at == none || session == none) return bad("a gap in an unknown stream");
  sessions_[session].gaps.add_events(now, at, gap.first.raw(), gap.last.raw());
  const Stream& stream = streams_[at];
  Got& got = got_[std::uint64_t{session} << 32 | at];
  if (gap.last.raw() > stream.events.size())
    return bad(name(stream, gap.last.raw()) + " was reported missing and never published");
  const bool ordered = topics_[topic].contract.order != Order::none;
  if (ordered && gap.first.raw() <= got.last)
    bad(name(stream, gap.first.raw()) + " was reported missing after " + std::to_string(got.last));
  if (ordered && got.last > 0 && gap.first.raw() > got.last + 1 && sessions_[session].filters.empty() &&
      !topics_[topic].aimed && !judges_later(session, {at, got.last + 1}))
    bad(name(stream, gap.first.raw()) + " was reported missing after " + std::to_string(got.last) +
        ", and the events between were not reported");
  // Who begins now does not lack what was before. Who subscribes by pattern is owed what was published since
  // the topic was made, which is moments before its subscription. In an unreliable topic that many found at
  // once nobody tells a member where to begin, and nothing repairs; of events for some only their publisher
  // knows whose they were: there a gap may reach back too far.
  const Session& s = sessions_[session];
  const bool told = topics_[topic].contract.reliability != Reliability::unreliable && s.filters.empty() &&
                    !topics_[topic].aimed;
  if (const Duration early = s.opened - stream.events[gap.first.raw() - 1].at;
      told && gap.reason == GapReason::lost && s.reader == ReaderId{} && got.last == 0 && early > soon)
    bad(name(stream, gap.first.raw()) + " to " + std::to_string(gap.last.raw()) +
        " were reported missing, the first from " +
        std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(early).count()) +
        " ms before the subscription");
  for (std::uint64_t seq = gap.first.raw(); seq <= gap.last.raw(); ++seq) {
    if (got.all.has(seq)) bad(name(stream, seq) + " was reported missing, but had been delivered");
    if (got.missing.has(seq)) bad(name(stream, seq) + " was reported missing twice");
    got.missing.set(seq);
  }
  got.last = std::max(got.last, gap.last.raw());
}

void Ghost::not_for(Time now, std::uint32_t peer, const GapNotice& gap) {
  const std::uint32_t topic = topic_of(gap.topic);
  const std::uint32_t at = topic == none ? none : stream_of(topic, gap.publisher, gap.incarnation);
  const std::uint32_t session = topic == none ? none : session_of(peer, topic, gap.reader);
  if (gap.by_number && session != none) {
    numbers_.enter_generation(session, generation_of(topics_[topic].contract, gap.generation));
    return numbers_.filtered(now, session, gap.first.raw(), gap.last.raw());
  }
  if (at == none || session == none) return;
  const Session& s = sessions_[session];
  const Stream& stream = streams_[at];
  if (s.ready == never) return;
  for (std::uint64_t seq = gap.first.raw(); seq <= gap.last.raw() && seq <= stream.events.size(); ++seq)
    if (stream.ended == never && stream.events[seq - 1].at > s.ready &&
        owes(s, stream.events[seq - 1], now) && !judges_later(session, {at, seq}))
      return verdicts_.add(
          now, "gap",
          "peer " + std::to_string(peer) + ": " + name(stream, seq) + " was skipped, but must be delivered");
}

void Ghost::ordered(Time now, std::uint32_t peer, Incarnation incarnation, const OrderedNotice& o) {
  const std::uint32_t topic = topic_of(o.topic);
  if (topic == none) return;
  const auto list = streams_by_key_.find(std::uint64_t{topic} << 32 | peer);
  const auto at = list == streams_by_key_.end() ? none : list->second.back();
  if (at == none || streams_[at].incarnation != incarnation || o.last.raw() > streams_[at].events.size())
    return verdicts_.add(
        now, "receipt",
        "peer " + std::to_string(peer) + " received sequence numbers for events that it did not publish");
  const auto condition = conditions_.find({at, o.first.raw()});
  if (o.refused) {
    const bool right = condition != conditions_.end() && condition->second.only_as != o.number;
    if (!right && (condition == conditions_.end() || !condition->second.open))
      verdicts_.add(now, "condition",
                    name(streams_[at], o.first.raw()) + " was refused, though it could have had " +
                        std::to_string(o.number));
    else if (right)
      condition->second.refused = generation_of(topics_[topic].contract, o.generation);
    return;
  }
  for (std::uint64_t seq = o.first.raw(); seq <= o.last.raw(); ++seq)
    numbers_.receipt(now, topic,
                     {generation_of(topics_[topic].contract, o.generation), o.number + seq - o.first.raw()},
                     {at, seq});
}

void Ghost::expects(std::uint32_t peer, Incarnation incarnation, TopicTag tag, Seq seq,
                    std::uint64_t only_as) {
  const std::uint32_t stream = streams_by_key_[std::uint64_t{topic_of(tag)} << 32 | peer].back();
  BOATO_CHECK(streams_[stream].incarnation == incarnation);
  conditions_[{stream, seq.raw()}].only_as = only_as;
}

bool Ghost::refused(std::uint32_t topic, const StreamKey& key, Seq seq) {
  const auto condition = conditions_.find({stream_of(topic, key.publisher, key.incarnation), seq.raw()});
  return condition != conditions_.end() && !condition->second.seen;
}

void Ghost::judge_condition(Time now, const NumberJudge::Event& event, const NumberJudge::Place& place) {
  const auto found = conditions_.find(event);
  if (found == conditions_.end()) return;
  Condition& condition = found->second;
  condition.seen = true;
  if (condition.open) return;
  const std::string& which = name(streams_[event.stream], event.seq);
  if (place.number != condition.only_as)
    verdicts_.add(now, "condition",
                  which + " wanted number " + std::to_string(condition.only_as) + ", and has " +
                      std::to_string(place.number));
  if (condition.refused == place.generation)
    verdicts_.add(now, "condition",
                  which + " was delivered, but its publisher was notified that it was rejected");
}

void Ghost::period(Time now, std::uint32_t peer, TopicTag tag, Time since, std::optional<ReaderId> reader) {
  for (const std::uint32_t session : open_[peer])
    if (topics_[sessions_[session].topic].tag == tag && (!reader || reader == sessions_[session].reader))
      sessions_[session].gaps.add_period(now, since);
}

bool Ghost::is_aimed(std::uint32_t topic, const StreamKey& key, Seq seq) {
  return streams_[stream_of(topic, key.publisher, key.incarnation)].events[seq.raw() - 1].aim.at_all();
}

void Ghost::grouped(std::uint32_t peer, TopicTag tag, Seq first) {
  Stream& stream = streams_[streams_by_key_[std::uint64_t{topic_of(tag)} << 32 | peer].back()];
  for (std::size_t i = first.raw(); i < stream.events.size(); ++i) stream.events[i].continues_group = true;
}

void Ghost::acknowledged(std::uint32_t topic, const StreamKey& key, Seq upto) {
  if (const std::uint32_t at = stream_of(topic, key.publisher, key.incarnation); at != none)
    streams_[at].acknowledged = std::max(streams_[at].acknowledged, upto.raw());
}

void Ghost::refounded(TopicTag tag) {
  const std::uint32_t topic = topic_of(tag);
  if (topic == none) return;
  numbers_.refounded(topic);
  for (auto& [event, condition] : conditions_) condition.open |= streams_[event.stream].topic == topic;
}

void Ghost::overruled(std::uint32_t peer, TopicTag tag) {
  const std::uint32_t topic = topic_of(tag);
  const std::uint32_t session = topic == none ? none : session_of(peer, topic);
  if (session != none && topics_[topic].by_number()) sessions_[session].ready = never;
}

void Ghost::forgot(Time now, TopicTag tag) {
  if (const std::uint32_t topic = topic_of(tag); topic != none) topics_[topic].forgot = now;
}

bool Ghost::has_forgotten(TopicTag tag) const {
  const std::uint32_t topic = topic_of(tag);
  return topic != none && topics_[topic].forgot > Time{};
}

void Ghost::undecided(TopicTag tag) {
  if (const std::uint32_t topic = topic_of(tag); topic != none) topics_[topic].undecided = true;
}

void Ghost::received(std::uint32_t peer, TopicTag tag, Bytes batch) {
  const auto view = wire::parse_batch(batch, wire::payload_bytes_limit);
  if (!view) return;
  const std::uint32_t topic = topic_of(tag);
  const std::uint32_t at = topic == none ? none : stream_of(topic, view->publisher, view->incarnation);
  if (at == none || streams_[at].publisher == peer) return;
  auto& events = streams_[at].events;
  for (std::uint64_t seq = view->first.raw(); seq <= view->last().raw() && seq <= events.size(); ++seq)
    if (seq > 0) ++events[seq - 1].receptions;
}

}  // namespace boato::sim
