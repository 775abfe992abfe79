// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/history_readers.hpp"

#include <boato/compaction.hpp>

#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/past/numbered_position.hpp"
#include "overlay/past/numbered_reader.hpp"
#include "overlay/past/reading.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato {
namespace {

constexpr Duration start_poll_interval = std::chrono::milliseconds{20};
constexpr Duration final_save_timeout = std::chrono::seconds{5};

constexpr std::uint64_t occasion_of_start = std::uint64_t{1} << 62;  // above every sequence number

bool counts_from_newest(const Reading& reading) {
  const PastKind kind = reading.by_number->kind;
  return (kind == PastKind::now || kind == PastKind::events) && !(reading.cursor && reading.cursor->begun());
}

// A user who reads from a minority has chosen to do without the other replicas.
LostUpto judge_of(TopicState& topic, bool from_minority = false) {
  if (from_minority) return [](Time, StreamTag, SeqRange events) { return events.last; };
  return [&topic](Time now, StreamTag stream, SeqRange events) {
    return topic.multicast.judge().judge_stored(now, stream, events);
  };
}

bool has_wait_limit(const PeerContext& peer) { return peer.config.multicast.repair_wait_max > Duration{0}; }

// In-memory replicas of release 0.1.0 serve no history.
bool serves_from_memory(const LinkTable& links, const TopicState& topic) {
  return wire::is_total(topic.contract().order) &&
         std::ranges::none_of(topic.replication->set.voters(), [&](const PeerId& replica) {
           const LinkInfo* link = links.find(replica);
           const MemberRecord* member = topic.members().find(replica);
           return (link && (link->flags & wire::flag_lifecycle) == 0) ||
                  (member && (member->flags & wire::flag_lifecycle) == 0);
         });
}

bool supports_numbered_start(const LinkTable& links, const TopicState& topic, const PastStart& start,
                             bool durable) {
  bool has_position = start.kind != PastKind::last;
  if (start.kind == PastKind::now) has_position = durable;
  // A uniform topic does not show its sequence numbers to the application.
  if (start.kind == PastKind::number) has_position = wire::is_total(topic.contract().order);
  return has_position && (topic.on_disk() || (!durable && serves_from_memory(links, topic)));
}

}  // namespace

Result<ReaderId, Errc> HistoryReaders::open(Time now, TopicState& topic, PastStart start, std::string durable,
                                            std::string where) {
  const PastConfig& config = peer_.config.past;
  if (!peer_.config.interest_routed) where.clear();
  if (topic.ordering && !supports_numbered_start(peer_.links, topic, start, !durable.empty()))
    return Errc::not_allowed;
  if (topic.ordering && durable.empty() && start.kind != PastKind::events) {
    if (topic.readers.numbered().size() >= config.readers_max) return Errc::too_large;
    const ReaderId id{++last_id_};
    add_numbered(now, topic, id, start.kind == PastKind::number ? std::max<std::uint64_t>(start.value, 1) : 1,
                 start, std::move(where));
    return id;
  }
  if (!topic.replication) return Errc::not_allowed;
  // A causal reader needs every event: a filtered one may link two events that match.
  const bool causal = topic.contract().order == Order::causal && !topic.ordering;
  if (causal) where.clear();
  if (topic.readers.plain().size() >= config.readers_max) return Errc::too_large;
  const ReaderId id{++last_id_};
  const wire::ReplicaSet& replicas = topic.replication->set;
  const auto by_number = topic.ordering ? std::optional{start} : std::nullopt;
  Reading& reading = topic.readers.add(
      now, PastReader{{config, peer_.self, peer_.links, replicas, topic.tag, topic.id, nullptr,
                       std::move(where), causal ? &topic.delivery : nullptr, judge_of(topic, start.minority),
                       topic.contract().signing, false, has_wait_limit(peer_)},
                      id,
                      std::move(start),
                      peer_.rng.fork("reader")});
  reading.by_number = by_number;
  if (!durable.empty()) {
    reading.cursor.emplace(Attachment::Context{config, peer_.self, peer_.links, replicas, topic.tag}, id,
                           std::move(durable), peer_.rng.fork("cursor"));
    reading.cursor->start(now);
  }
  return id;
}

Result<ReaderId, Errc> HistoryReaders::open_replay(Time now, TopicState& topic, const MissingEvents& missing,
                                                   std::string where) {
  const PastConfig& config = peer_.config.past;
  if (!topic.replication || !topic.on_disk() || (missing.number > 0 && !topic.ordering))
    return Errc::not_allowed;
  if (topic.readers.plain().size() + topic.readers.numbered().size() >= 2 * config.readers_max)
    return Errc::too_large;
  const ReaderId id{++last_id_};
  if (!peer_.config.interest_routed) where.clear();
  if (missing.number > 0) {
    add_numbered(now, topic, id, missing.number, {}, std::move(where));
    return id;
  }
  const bool causal = missing.order == Order::causal;
  if (causal) where.clear();
  PastReader reader{{config, peer_.self, peer_.links, topic.replication->set, topic.tag, topic.id, nullptr,
                     std::move(where), causal ? &topic.delivery : nullptr, judge_of(topic),
                     topic.contract().signing, false, has_wait_limit(peer_)},
                    id,
                    {},
                    peer_.rng.fork("reader")};
  reader.read_only(missing.streams);
  topic.readers.add(now, std::move(reader));
  return id;
}

bool HistoryReaders::close(Time now, TopicState& topic, ReaderId id) {
  Reading* reading = topic.readers.find(id);
  if (!reading || reading->closing()) return false;
  reading->close_by = reading->cursor && !reading->cursor->clean() ? now + final_save_timeout : now;
  if (reading->close_by > now) reading->cursor->save(now);
  on_deadline(now, topic);
  return true;
}

void HistoryReaders::close_numbered(TopicState& topic, ReaderId id) {
  if (const NumberedReader* reader = topic.readers.find_numbered(id); reader && topic.ordering)
    topic.channel().readers.remove(reader->channel_reader());
  topic.readers.remove_numbered(id);
}

void HistoryReaders::set_room(Time now, TopicTag tag, ReaderId id, bool room) {
  TopicState* topic = topics_.edit(tag);
  if (!topic) return;
  Reading* reading = topic->readers.find(id);
  NumberedReader* numbered = topic->readers.find_numbered(id);
  if (!reading && !numbered) return;
  if (reading) {
    reading->room = room;
    room = reading->has_room();
  }
  if (numbered) numbered->set_room(now, room);
  if (reading) reading->reader.set_room(now, room);
}

void HistoryReaders::acknowledge(Time now, TopicTag tag, ReaderId id, std::span<const StreamSpan> taken) {
  TopicState* topic = topics_.edit(tag);
  Reading* reading = topic ? topic->readers.find(id) : nullptr;
  if (!reading || !reading->cursor) return;
  if (!reading->by_number) return reading->cursor->take(now, taken);
  for (const StreamSpan& span : taken)
    if (span.publisher == PeerId{})
      reading->cursor->take(now, spans_of({span.incarnation.raw(), span.upto.raw()}, span.from.raw()));
}

std::uint64_t HistoryReaders::save(Time now, TopicTag tag, ReaderId id, bool forget) {
  TopicState* topic = topics_.edit(tag);
  Reading* reading = topic ? topic->readers.find(id) : nullptr;
  if (!reading || !reading->cursor) return 0;
  const std::uint64_t number = forget ? reading->cursor->forget(now) : reading->cursor->save(now);
  return number;
}

bool HistoryReaders::has_unsaved_cursor() const {
  return std::ranges::any_of(topics_.all(), [](const auto& topic) {
    return std::ranges::any_of(topic->readers.plain(), [](const auto& reading) {
      return reading->cursor && !reading->cursor->clean();
    });
  });
}

bool HistoryReaders::position_is_durable(TopicTag tag, ReaderId id) const {
  const TopicState* topic = topics_.find(tag);
  const Reading* reading = topic ? topic->readers.find(id) : nullptr;
  return !reading || !reading->cursor || reading->cursor->ready();
}

void HistoryReaders::report_cursor(Time now, TopicState& topic, Reading& reading) {
  const ReaderId id = reading.reader.id();
  Attachment& cursor = *reading.cursor;
  if (cursor.fenced() && !std::exchange(reading.told_fenced, true)) {
    if (reading.passed_on) close_numbered(topic, id);
    peer_.fx.tell({TopicNotice::Kind::fenced, topic.tag, cursor.owner(), 0, cursor.name(), id});
  }
  if (const std::uint64_t saved = cursor.saved(); saved > std::exchange(reading.told_saved, saved)) {
    const char* remark = cursor.forgets() && !cursor.known() ? "no replica had this cursor" : "";
    peer_.fx.tell({TopicNotice::Kind::saved, topic.tag, {}, saved, remark, id});
  }
  if (cursor.attached() && !cursor.begun() && reading.reader.knows_starts()) {
    cursor.begin(now, reading.reader.starts());
    reading.began_cursor = 0;
  }
  // The reader pauses until its start is stored, and while it is in doubt whether it still owns the cursor.
  if (reading.begun()) set_room(now, topic.tag, id, reading.room);
}

void HistoryReaders::advance(Time now, TopicState& topic, Reading& reading) {
  if (reading.cursor) report_cursor(now, topic, reading);
  reading.look_at = never;
  if (reading.begun() || reading.closing() || reading.told_fenced) return;
  // A peer that created the topic during bootstrap may not know yet of an older record with other replicas.
  // A peer without links waits only after its start, and not again for each reader.
  const Time waits_from = peer_.links.size() == 0 ? peer_.started : reading.opened;
  const bool record_known = peer_.bootstrapped() || now >= waits_from + peer_.bootstrap_timeout();
  const auto& ordering = topic.application_topic().ordering;
  const bool polls = ordering && ordering->poll.mode != NumberPoll::Mode::off;
  if (reading.by_number && (peer_.reach.cut_off() || !peer_.membership.joined() || !topic.knows_quorum()))
    reading.has_been_behind = true;
  if (!record_known || !topics_.ready(topic.tag) || polls ||
      (reading.cursor && (!reading.cursor->attached() || reading.cursor->stores_start()))) {
    reading.look_at = now + start_poll_interval;
    return;
  }
  if (reading.has_been_behind && counts_from_newest(reading) &&
      !topic.has_all_announcements(now, reading.reader.id().raw() | occasion_of_start)) {
    reading.look_at = now + start_poll_interval;
    return;
  }
  if (reading.by_number) return start_numbered(now, topic, reading);
  if (reading.cursor && reading.cursor->begun()) reading.reader.go_on_behind(reading.cursor->taken());
  reading.reader.begin(now, topic.streams);
}

// Starts a reader that is durable or wants the last N events. Both need the current sequence number.
void HistoryReaders::start_numbered(Time now, TopicState& topic, Reading& reading) {
  const std::uint64_t newest = topic.channel().multicast.mark();
  const PastStart& start = *reading.by_number;
  std::uint64_t from = 1;
  if (start.kind == PastKind::now) from = newest + 1;
  if (start.kind == PastKind::events) from = newest - std::min(start.value, newest) + 1;
  if (start.kind == PastKind::number) from = std::max<std::uint64_t>(start.value, 1);
  NumberedPosition before{topic.channel().multicast.mark_generation(), from - 1};
  if (reading.cursor && !reading.cursor->begun()) {  // The reader starts when a quorum has stored this.
    reading.began_cursor = before.number;
    return reading.cursor->begin(now, spans_of(before, 0));
  }
  if (reading.cursor) before = position_of(reading.cursor->taken(), before.generation);
  reading.passed_on = true;
  add_numbered(now, topic, reading.reader.id(), before.number + 1, before.number == 0 ? start : PastStart{},
               reading.reader.where(), before.generation);
}

void HistoryReaders::add_numbered(Time now, TopicState& topic, ReaderId id, std::uint64_t from,
                                  const PastStart& start, std::string where, std::uint64_t generation) {
  const auto is_unannounced = [&topic, id, from_minority = start.minority](Time at, std::uint64_t number) {
    Reading* numbers = topic.channel().readers.find(topic.readers.find_numbered(id)->channel_reader());
    if (numbers && !from_minority) numbers->reader.retry_lost(at);
    return from_minority ||
           (topic.has_all_announcements(at, number) && (!numbers || numbers->reader.behind() == 0));
  };
  const auto indexed_log = [this, &topic] {
    const TopicState& channel = topic.channel();
    if (!topic.on_disk() || !peer_.bootstrapped() || !topics_.ready(channel.tag)) return IndexedLog{};
    return IndexedLog{channel.tag, channel.multicast.mark_generation(), channel.multicast.mark()};
  };
  NumberedReader& reader = topic.readers.add_numbered(
      {peer_.config.past, peer_.self, peer_.links, topic.replication->set, topic.tag, topic.id,
       topic.contract().order, std::move(where), is_compacted(topic.contract()),
       judge_of(topic, start.minority), is_unannounced, indexed_log, topic.contract().signing,
       !topic.transfers_state()},
      id, from);
  if (generation > 0)
    reader.continue_generation(generation, generation != topic.channel().multicast.mark_generation());
  // A start time is resolved by the time at which the replicas stored the sequence numbers.
  if (start.kind == PastKind::time)
    reader.begin_at(start);
  else if (start.minority)
    reader.begin_at({PastKind::beginning, from, {}, true});
  reader.wake(now);
}

void HistoryReaders::steer_channel(Time now, TopicState& topic, NumberedReader& reader) {
  TopicState& channel = topic.channel();
  if (Reading* reading = channel.readers.find(reader.channel_reader())) {
    if (reader.reads_channel()) return reading->reader.set_room(now, reader.wants_numbers());
    channel.readers.remove(reader.channel_reader());
  }
  const auto start = reader.wanted_channel_start();
  if (!start) return;
  reader.set_channel_reader(ReaderId{++last_id_});
  channel.readers.add(now, PastReader{{peer_.config.past,
                                       peer_.self,
                                       peer_.links,
                                       channel.replication->set,
                                       channel.tag,
                                       channel.id,
                                       &reader.channel(),
                                       {},
                                       nullptr,
                                       judge_of(channel, start->minority),
                                       Signing::publisher,
                                       !topic.transfers_state(),
                                       has_wait_limit(peer_)},
                                      reader.channel_reader(),
                                      *start,
                                      peer_.rng.fork("reader")});
}

void HistoryReaders::pass_numbers(Time now, TopicState& channel) {
  TopicState& topic = channel.application_topic();
  const TopicRecord* record = peer_.directory.find(topic.tag);
  const auto was_voter = [&](const PeerId& peer) {
    return channel.replication->set.has(peer) || (record && record->had(peer));
  };
  for (auto& reader : topic.readers.numbered()) {
    if (!reader->reads_channel() || (reader->channel().empty() && reader->has_read())) continue;
    Reading* reading = channel.readers.find(reader->channel_reader());
    if (!reading) continue;
    if (!reader->channel().empty() || reading->reader.live() != reader->has_read()) {
      const bool from_the_start = reading->reader.knows_starts() && reading->reader.starts().empty() &&
                                  (!record || record->first_number == 1);
      reader->take_numbers(now, from_the_start, reading->reader.live(), was_voter);
      reading->reader.set_room(now, reader->wants_numbers());
    }
    reading->reader.on_known_number(now, reader->known_number());
  }
}

void HistoryReaders::on_deadline(Time now, TopicState& topic) {
  for (auto& reading : topic.readers.plain()) {
    if (reading->next_deadline() > now) continue;
    if (reading->cursor) reading->cursor->on_deadline(now, peer_.fx);
    advance(now, topic, *reading);
    if (reading->takes()) reading->reader.on_deadline(now, topic.slot, topic.streams, peer_.cache, peer_.fx);
    advance(now, topic, *reading);
  }
  topic.readers.remove_closed(now);
}

void HistoryReaders::on_numbered_deadline(Time now, TopicState& topic) {
  for (auto& reader : topic.readers.numbered()) {
    if (reader->next_deadline() > now) continue;
    reader->on_deadline(now, topic.slot, topic.streams, peer_.cache, peer_.fx);
    steer_channel(now, topic, *reader);
  }
}

}  // namespace boato
