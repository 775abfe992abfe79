// SPDX-License-Identifier: Apache-2.0
// Readers of the past and their cursors, and what a replica answers them.
#include "overlay/order/delivery.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/topic_state.hpp"
#include "overlay/wire/past_messages.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration look_again = std::chrono::milliseconds{20};  // for the topic to stand
constexpr Duration close_within = std::chrono::seconds{5};      // a cursor that is still to be saved

}  // namespace

Reading* PeerCore::find(const TopicState& topic, ReaderId reader) {
  const auto at =
      std::ranges::find(topic.readings, reader, [](const auto& reading) { return reading->reader.id(); });
  return at == topic.readings.end() ? nullptr : at->get();
}

Result<ReaderId, Errc> PeerCore::open_reader(Time now, TopicTag tag, PastStart start, std::string durable,
                                             std::string where) {
  TopicState* topic = find(tag);
  if (!topic) return Errc::no_such;
  if (topic->ordering && !may_read_numbers(*topic, start, !durable.empty())) return Errc::not_allowed;
  if (topic->ordering && durable.empty() && start.kind != PastKind::events)
    return open_numbered(now, *topic, start);
  const Order order = topic->contract.order;
  if (!topic->replication) return Errc::not_allowed;
  const bool causal = order == Order::causal && !topic->ordering;
  if (causal) where.clear();  // an event that is left out may stand between two that are not
  if (!config_.interest_routed) where.clear();
  if (topic->readings.size() >= config_.past.readers_max) return Errc::too_large;
  const ReaderId id{++readers_};
  const wire::ReplicaSet& set = topic->replication->set;
  const auto by_number = topic->ordering ? std::optional{start} : std::nullopt;
  topic->readings.push_back(std::make_unique<Reading>(
      Reading{PastReader{{config_.past, self_, links_, set, topic->tag, topic->id, nullptr, std::move(where),
                          causal ? &topic->delivery : nullptr},
                         id,
                         std::move(start),
                         rng_.fork("reader")},
              std::nullopt}));
  Reading& reading = *topic->readings.back();
  reading.opened = reading.look_at = now;
  reading.by_number = by_number;
  if (!durable.empty()) {
    reading.cursor.emplace(Attachment::Context{config_.past, self_, links_, set, topic->tag}, id,
                           std::move(durable), rng_.fork("cursor"));
    reading.cursor->start(now);
  }
  use(now, *topic);
  settle(now);
  return id;
}

void PeerCore::close_reader(Time now, TopicTag tag, ReaderId id) {
  TopicState* topic = find(tag);
  if (topic && find_numbered(*topic, id)) {
    close_numbered(now, *topic, id);
    topic = find(tag);
  }
  Reading* reading = topic ? find(*topic, id) : nullptr;
  if (!reading || reading->closing()) return;
  reading->close_by = reading->cursor && !reading->cursor->clean() ? now + close_within : now;
  if (reading->close_by > now) reading->cursor->save(now);
  on_past_deadline(now, *topic);
  use(now, *topic);
  settle(now);
}

void PeerCore::set_room(Time now, TopicTag tag, ReaderId id, bool room) {
  TopicState* topic = find(tag);
  Reading* reading = topic ? find(*topic, id) : nullptr;
  NumberedReader* numbered = topic ? find_numbered(*topic, id) : nullptr;
  if (reading) reading->room = room;
  room = reading ? reading->has_room() : room;
  if (numbered) numbered->set_room(now, room);
  if (reading) reading->reader.set_room(now, room);
  if (!reading && !numbered) return;
  touch(now, *topic);
}

void PeerCore::take(Time now, TopicTag tag, ReaderId id, std::span<const StreamSpan> taken) {
  TopicState* topic = find(tag);
  Reading* reading = topic ? find(*topic, id) : nullptr;
  if (!reading || !reading->cursor) return;
  if (!reading->by_number)
    reading->cursor->take(now, taken);
  else if (!taken.empty() && taken.front().publisher == PeerId{})
    reading->cursor->take(now, taken.first(1));
  touch(now, *topic);
}

std::uint64_t PeerCore::save(Time now, TopicTag tag, ReaderId id, bool forget) {
  TopicState* topic = find(tag);
  Reading* reading = topic ? find(*topic, id) : nullptr;
  if (!reading || !reading->cursor) return 0;
  const std::uint64_t number = forget ? reading->cursor->forget(now) : reading->cursor->save(now);
  touch(now, *topic);
  return number;
}

bool PeerCore::saves() const {
  return std::ranges::any_of(topics_, [](const auto& topic) {
    return std::ranges::any_of(
        topic->readings, [](const auto& reading) { return reading->cursor && !reading->cursor->clean(); });
  });
}

// What the machines of one reader tell each other and the application.
void PeerCore::follow(Time now, TopicState& topic, Reading& reading) {
  const ReaderId id = reading.reader.id();
  if (Attachment* cursor = reading.cursor ? &*reading.cursor : nullptr) {
    if (cursor->fenced() && !std::exchange(reading.told_fenced, true)) {
      if (reading.passed_on) end_numbered(topic, id);
      fx_.tell({TopicNotice::Kind::fenced, topic.tag, cursor->owner(), 0, cursor->name(), id});
    }
    if (const std::uint64_t saved = cursor->saved(); saved > std::exchange(reading.told_saved, saved))
      fx_.tell({TopicNotice::Kind::saved,
                topic.tag,
                {},
                saved,
                cursor->forgets() && !cursor->known() ? "nobody had it" : "",
                id});
    if (cursor->attached() && !cursor->begun() && reading.reader.knows_starts())
      cursor->begin(now, reading.reader.starts());
  }
  if (reading.cursor && reading.begun()) set_room(now, topic.tag, id, reading.room);  // none while in doubt
  if (reading.begun() || reading.closing() || reading.told_fenced) {
    reading.look_at = never;
    return;
  }
  // Who has just founded the topic may not know yet that it is older, and kept by others.
  const bool known = settled() || now >= reading.opened + settle_within();
  if (!known || !topic_ready(topic.tag) || (reading.cursor && !reading.cursor->attached())) {
    reading.look_at = now + look_again;
    return;
  }
  reading.look_at = never;
  if (reading.by_number) return begin_numbered(now, topic, reading);
  if (reading.cursor && reading.cursor->begun()) reading.reader.go_on_behind(reading.cursor->taken());
  reading.reader.begin(now, topic.streams);
}

void PeerCore::on_past_deadline(Time now, TopicState& topic) {
  const auto over = [&](const auto& reading) {
    return reading->closing() && (reading->close_by <= now || !reading->cursor || reading->cursor->clean());
  };
  for (auto& reading : topic.readings) {
    if (reading->next_deadline() > now) continue;
    if (reading->cursor) reading->cursor->on_deadline(now, fx_);
    follow(now, topic, *reading);
    if (reading->takes()) reading->reader.on_deadline(now, topic.slot, topic.streams, cache_, fx_);
    follow(now, topic, *reading);
  }
  std::erase_if(topic.readings, over);
}

void PeerCore::to_past(Time now, const LinkInfo& from, wire::Kind kind, wire::Cursor in, std::uint32_t fields,
                       const Frame& frame) {
  const auto open = [&](auto& m) -> TopicState* {
    if (!wire::read(in, fields, m)) return malformed(from), nullptr;
    TopicState* topic = find(m.topic);
    if (!topic) no_topic(from, m.topic);
    return topic;
  };
  // A replica is asked, or a reader answered.
  const auto ask = [&]<class M>(M m) {
    TopicState* topic = open(m);
    if (!topic) return;
    if (!topic->telling) return no_topic(from, m.topic);
    const KeptStreams& kept = topic->replication->holder->kept();
    // Who does not hold everything yet cannot say where streams begin, nor where a cursor stands; an heir
    // asks a quorum and joins their words.
    if constexpr (std::is_same_v<M, wire::PastAsk>) {
      if (m.reader == wire::heir_reader) topic->telling->cursors.tell_heir(from, fx_);
      if (m.reader == wire::heir_reader || topic->replication->is_whole())
        topic->telling->teller.on(from, m, kept, fx_);
    } else if constexpr (std::is_same_v<M, wire::PastRead>) {
      if (!topic->telling->teller.on(from, m, kept, fx_)) malformed(from);
    } else if (m.verb == wire::CursorVerb::look && !topic->replication->is_whole()) {
      return;
    } else if (!topic->telling->cursors.on(now, from, m, journal_, fx_)) {
      malformed(from);
    }
    if constexpr (std::is_same_v<M, wire::CursorAsk>) touch(now, *topic);
  };
  const auto tell = [&]<class M>(M m) {
    TopicState* topic = open(m);
    bool good = true;
    if (NumberedReader* numbered = topic ? find_numbered(*topic, ReaderId{m.reader}) : nullptr) {
      if constexpr (std::is_same_v<M, wire::PastGive>)
        good = numbered->on(now, from, m, body_of(frame, in), fx_);
      else
        good = numbered->on(now, from, m);
      if (!good) malformed(from);
      return touch(now, *topic);
    }
    if (topic && m.reader == wire::heir_reader) {
      if (!topic->telling || !topic->telling->inheritance) return;
      Inheritance& inheritance = *topic->telling->inheritance;
      if constexpr (std::is_same_v<M, wire::PastGive>)
        good = inheritance.on(now, from, m, body_of(frame, in), fx_);
      else
        good = inheritance.on(now, from, m);
      if (!good) malformed(from);
      return touch(now, *topic);
    }
    Reading* reading = topic ? find(*topic, ReaderId{m.reader}) : nullptr;
    if (!reading) return;  // it was closed meanwhile
    if constexpr (std::is_same_v<M, wire::PastGive>)
      good = !reading->takes() || reading->reader.on(now, from, m, body_of(frame, in), fx_);
    else
      good = !reading->takes() || reading->reader.on(now, from, m, fx_);
    if (!good) malformed(from);
    if (topic->numbers) follow_numbers(now, *topic);
    touch(now, *topic);
  };
  switch (kind) {
    case wire::Kind::past_ask: return ask(wire::PastAsk{});
    case wire::Kind::past_read: return ask(wire::PastRead{});
    case wire::Kind::cursor_ask: return ask(wire::CursorAsk{});
    case wire::Kind::past_tell: return tell(wire::PastTell{});
    case wire::Kind::past_give: return tell(wire::PastGive{});
    default: break;
  }
  wire::CursorTell m;
  TopicState* topic = open(m);
  if (!topic) return;
  if (m.reader == wire::heir_reader) {
    if (topic->telling && !topic->telling->cursors.inherit(now, m, journal_)) malformed(from);
    return;
  }
  for (auto& reading : topic->readings) {  // who is fenced may have it under another number
    if (!reading->cursor || reading->cursor->name() != m.name) continue;
    if (m.reader != 0 && m.reader != reading->reader.id().raw()) continue;
    if (!reading->cursor->on(now, from, m)) return malformed(from);
    follow(now, *topic, *reading);
  }
  touch(now, *topic);
}

// A replica that reads its own store asks itself: the same words, in the same turn.
void PeerCore::hear_ourselves(Time now) {
  while (fx_.speaks_to_self()) {
    LinkInfo ourselves;
    ourselves.peer = self_.id;
    ourselves.incarnation = self_.incarnation;
    for (const Effects::Own& own : fx_.take_own()) {
      const Frame frame{own.envelope, own.body, false};
      wire::Cursor in{frame.bytes};
      wire::Kind kind{};
      std::uint32_t fields = 0;
      const bool whole = wire::open_frame(in, kind, fields);
      BOATO_CHECK(whole);
      if (kind >= wire::Kind::past_ask && kind <= wire::Kind::cursor_tell)
        to_past(now, ourselves, kind, in, fields, frame);
      else if (kind == wire::Kind::nominate || kind == wire::Kind::nominated)
        dispatch(now, ourselves, frame, kind, in, fields);
    }
  }
}

}  // namespace boato
