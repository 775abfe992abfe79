// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/dispatch/history_router.hpp"

#include "overlay/core/access/access_checks.hpp"
#include "overlay/core/access/read_guard.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/ended/ended_streams.hpp"
#include "overlay/past/numbered_reader.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/past/spans.hpp"

namespace boato {

namespace {

bool lacks_list(const TopicState& topic) {
  return topic.lists_ended() && topic.history_server && topic.history_server->transfer &&
         topic.history_server->transfer->lacks_list();
}

// A copy in the order of arrival meets listed streams before their entries. Fetching them later would change
// that order.
void want_unlisted(Time now, const PeerContext& peer, const LinkInfo& from, TopicState& topic, Bytes bytes) {
  const auto batch = wire::parse_header(bytes);
  const TopicRecord* record = peer.directory.find(topic.tag);
  if (!batch || !record || !record->had(from.peer)) return;
  const StreamKey key{batch->publisher, batch->incarnation};
  // Half of the room stays for the entries that come first.
  if (2 * topic.replication->holder->kept().size() < peer.config.replication.holder.streams_max)
    topic.replication->catch_up->want(now, peer.stream_tag(topic.id, key), key, batch->last());
}

bool was_replica_in_memory(const PeerContext& peer, TopicTag topic, const PeerId& successor) {
  const TopicRecord* record = peer.directory.find(topic);
  return record && record->contract.durability == Durability::memory && record->replicas.has(successor) &&
         !record->replicas.has(peer.self.id) && record->former().has(peer.self.id);
}

}  // namespace

TopicState* HistoryRouter::find_open(const LinkInfo& from, TopicTag tag) {
  TopicState* topic = topics_.edit(tag);
  if (!topic) peer_.drop_unknown_topic(from, tag);
  return topic;
}

TopicState* HistoryRouter::find_served(const LinkInfo& from, TopicTag tag) {
  TopicState* topic = topics_.edit(tag);
  if (topic && topic->history_server) return topic;
  peer_.drop_unknown_topic(from, tag);
  return nullptr;
}

void HistoryRouter::send_floor(const LinkInfo& to, TopicState& topic) {
  const TopicState& trimmed = topic.application_topic();
  if (const LogFloor floor = trimmed.own_floor(); floor.checkpoint > 0)
    peer_.fx.send(to.id, Flow::repair,
                  wire::Trimmed{trimmed.tag, floor.generation, floor.checkpoint, floor.keep_from});
}

void HistoryRouter::on(Time now, const LinkInfo& from, const wire::Trimmed& message) {
  TopicState* topic = find_open(from, message.topic);
  const TopicRecord* record = peer_.directory.find(message.topic);
  if (!topic || !record || !topic->ordering || !topic->transfers_state() || !record->had(from.peer)) return;
  if (message.keep_from > message.checkpoint || message.checkpoint >> 62 != 0)
    return peer_.reject_malformed(from);
  const LogFloor floor{message.generation, message.checkpoint, message.keep_from};
  topic->ordering->raise_floor(floor);
  if (topic->history_server) topic->history_server->trimmer.raise(now, floor);
  for (auto& reader : topic->readers.numbered()) reader->on_floor(now, floor);
}

// A replica that has not caught up cannot tell a reader where streams begin. It does answer a state transfer,
// which merges the answers of a quorum.
void HistoryRouter::on(Time now, const LinkInfo& from, const wire::PastAsk& message) {
  if (wire::is_reserved_reader(message.reader)) return peer_.reject_malformed(from);
  const bool state_transfer = message.reader == wire::heir_reader;
  TopicState* topic = find_served(from, message.topic);
  // Its successors would otherwise wait for this peer's copy for ever.
  if (!topic && state_transfer && was_replica_in_memory(peer_, message.topic, from.peer))
    return peer_.fx.send(from.id, Flow::control, wire::PastTell{message.topic, message.reader, 0, false, {}});
  if (!topic || !admit_reader(now, peer_, from, *topic)) return;
  send_floor(from, *topic);
  if (state_transfer) topic->history_server->cursors.tell_heir(from, peer_.fx);
  if (state_transfer || topic->replication->is_whole())
    topic->history_server->teller.on(from, message, topic->replication->holder->kept(), peer_.fx);
}

void HistoryRouter::on(Time now, const LinkInfo& from, const wire::PastRead& message, std::uint64_t window) {
  if (wire::is_reserved_reader(message.reader)) return peer_.reject_malformed(from);
  TopicState* topic = find_served(from, message.topic);
  if (!topic || !admit_reader(now, peer_, from, *topic)) return;
  send_floor(from, *topic);
  wire::PastRead read = message;
  if (!read.where.empty() && !may_filter(peer_, from.peer, topic->name, read.where)) read.where = {};
  if (!topic->history_server->teller.on(from, read, topic->replication->holder->kept(), peer_.fx, window))
    peer_.reject_malformed(from);
}

// Every member may read an order channel.
void HistoryRouter::on(const LinkInfo& from, const wire::IndexRead& message) {
  if (wire::is_reserved_reader(message.reader)) return peer_.reject_malformed(from);
  TopicState* channel = find_served(from, message.channel);
  if (!channel || !channel->is_channel() || !channel->on_disk() || !channel->replication->is_whole())
    return IndexServer::decline(from.id, message, peer_.fx);
  send_floor(from, *channel);
  channel->history_server->index.on(from.id, message, channel->id, peer_.fx);
}

void HistoryRouter::on(Time now, const LinkInfo& from, const wire::IndexPage& message, const EventRef& body) {
  TopicState* channel = find_open(from, message.channel);
  if (!channel) return;
  NumberedReader* reader = channel->application_topic().readers.find_numbered(ReaderId{message.reader});
  if (reader && !reader->on(now, from, message, body.bytes())) peer_.reject_malformed(from);
}

void HistoryRouter::on(Time now, const LinkInfo& from, const wire::CursorAsk& message) {
  TopicState* topic = find_served(from, message.topic);
  if (!topic || !topic->on_disk() || !admit_reader(now, peer_, from, *topic)) return;
  if (message.verb == wire::CursorVerb::drop && !admit_administrator(now, peer_, from, *topic)) return;
  // A replica that has not caught up may have an old position.
  if (message.verb == wire::CursorVerb::look && !topic->replication->is_whole()) return;
  if (!topic->history_server->cursors.on(now, from, message, storage_.disk_journal(), peer_.fx))
    peer_.reject_malformed(from);
}

template <class M, class... Body>
void HistoryRouter::route_answer(Time now, const LinkInfo& from, const M& message, const Body&... body) {
  TopicState* topic = find_open(from, message.topic);
  if (!topic) return;
  const auto pass = [&](auto& machine) {
    if constexpr (sizeof...(Body) > 0)
      return machine.on(now, from, message, body..., peer_.fx);
    else
      return machine.on(now, from, message);
  };
  const ReaderId id{message.reader};
  if (NumberedReader* numbered = topic->readers.find_numbered(id)) {
    if (!pass(*numbered)) peer_.reject_malformed(from);
  } else {
    Reading* reading = topic->readers.find(id);
    if (!reading) return;  // closed since it sent the request
    if (reading->takes() && !reading->reader.on(now, from, message, body..., peer_.fx))
      peer_.reject_malformed(from);
    if (topic->is_channel()) readers_.pass_numbers(now, *topic);
  }
}

void HistoryRouter::on(Time now, const LinkInfo& from, const wire::PastTell& message, std::uint64_t log_end) {
  TopicState* read = topics_.edit(message.topic);
  if (Reading* reading = read && read->replication ? read->readers.find(ReaderId{message.reader}) : nullptr;
      reading && !reading->reader.reads_minority()) {
    // The sender may no longer be a replica. The reader asks anew when the directory has the new ones.
    if (message.configuration > read->replication->number) return;
    reading->reader.on_log_end(from.peer, log_end);
  }
  TopicState* topic = message.reader == wire::heir_reader ? topics_.edit(message.topic) : nullptr;
  if (topic && topic->history_server && topic->history_server->coverage) {
    std::vector<StreamSpan> frontiers;
    if (!read_spans(message.spans, frontiers)) return peer_.reject_malformed(from);
    topic->history_server->coverage->on_frontiers(from.peer, frontiers, !message.more);
  }
  if (!topic) return route_answer(now, from, message);
  if (topic->history_server && topic->history_server->transfer &&
      !topic->history_server->transfer->on(now, from, message))
    peer_.reject_malformed(from);
  if (lacks_list(*topic) && message.place > 0 &&
      std::ranges::count(topic->history_server->transfer->sources(), from.peer) > 0)
    EndedStreams{now, peer_, *topic}.on_witness(message.place - 1);
}

void HistoryRouter::on(Time now, const LinkInfo& from, const wire::PastGive& message, const EventRef& body) {
  TopicState* topic = topics_.edit(message.topic);
  if (topic) topic->application_topic().received.count(from, body.size());
  if (topic && !admit_batch(now, peer_, from, *topic, body.bytes(), BatchRoute::stored)) return;
  if (!wire::is_catch_up_reader(message.reader)) return route_answer(now, from, message, body);
  if (topic && lacks_list(*topic)) want_unlisted(now, peer_, from, *topic, body.bytes());
  if (topic && topic->replica() && !topic->replication->catch_up->on(now, from, message, body, peer_.fx))
    peer_.reject_malformed(from);
}

void HistoryRouter::on(Time now, const LinkInfo& from, const wire::CursorTell& message) {
  TopicState* topic = find_open(from, message.topic);
  if (!topic) return;
  if (message.reader == wire::heir_reader) {
    if (topic->history_server && topic->on_disk() && admit_replica(peer_, from, *topic) &&
        !topic->history_server->cursors.inherit(now, message, storage_.disk_journal()))
      peer_.reject_malformed(from);
    return;
  }
  // The match is by name, because a fencing message carries no reader id.
  for (auto& reading : topic->readers.plain()) {
    if (!reading->cursor || reading->cursor->name() != message.name) continue;
    if (message.reader != 0 && message.reader != reading->reader.id().raw()) continue;
    if (!reading->cursor->on(now, from, message)) return peer_.reject_malformed(from);
    if (reading->cursor->take_refusal())
      peer_.fx.tell({TopicNotice::Kind::reader_limit, topic->tag, from.peer, 0,
                     topic->name + " has reached its limit of " + std::to_string(message.version) +
                         " durable subscriptions: delete one with 'boato topic forget'",
                     reading->reader.id()});
    readers_.advance(now, *topic, *reading);
  }
}

}  // namespace boato
