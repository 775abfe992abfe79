// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/ended/ended_streams.hpp"

#include "overlay/core/access/access_checks.hpp"
#include "overlay/core/ended/list_follower.hpp"
#include "overlay/core/ended/list_writer.hpp"
#include "overlay/core/ended/stream_loader.hpp"
#include "overlay/core/streams/stream_retirer.hpp"
#include "overlay/past/reading.hpp"

namespace boato {

std::vector<StreamGate::Batch> EndedStreams::on(const LinkInfo& from, const wire::Ended& encoded) {
  using enum wire::EndedVerb;
  auto message = context_.parse(encoded);
  const TopicRecord* record = context_.peer.directory.find(encoded.topic);
  if (!message) {
    context_.peer.reject_malformed(from);
  } else if (message->verb == read || message->verb == find) {
    serve(from, std::move(*message));
  } else if (from.id == LinkId{} || context_.replication.set.has(from.peer) ||
             (record && record->had(from.peer))) {
    ListFollower{context_}.on_end(encoded.end, from.peer);
    switch (message->verb) {
      case page:
        ListFollower{context_}.on_page(from.peer, message->position, std::move(message->entries));
        break;
      case offer: ListWriter{context_}.on_offer(from, std::move(*message)); break;
      case accept: ListWriter{context_}.on_accept(from.peer, encoded.end, *message); break;
      case found:
        for (const EndedEntry& entry : message->entries) on_found(entry);
        context_.topic.streams.retired().raise_horizon(encoded.forgotten);
        return release(message->tags, from.peer);
      default: break;
    }
  }
  return {};
}

void EndedStreams::on_witness(ListPosition end) { ListFollower{context_}.on_witness(end); }

void EndedStreams::serve(const LinkInfo& from, EndedMessage request) {
  PeerContext& peer = context_.peer;
  if (!context_.topic.replica() || context_.replication.lost ||
      !admit_reader(context_.now, peer, from, context_.topic))
    return;
  const bool wants_page = request.verb == wire::EndedVerb::read;
  const ListPosition end = context_.kept().list.end;
  // Only a current replica may say that there are no further entries.
  if (!context_.is_current_replica() && (wants_page ? request.position >= end : request.position > end))
    return;
  if (wants_page && request.position >= end)
    return context_.send(from.id, {wire::EndedVerb::page, request.position});
  if (context_.state.served_reads >= peer.config.past.reads_max) return peer.fx.count(Counter::pulls_put_off);
  ++context_.state.served_reads;
  context_.read({wants_page ? EndedQuery::Purpose::page : EndedQuery::Purpose::find, request.position,
                 std::move(request.tags)},
                from.id);
}

std::vector<EndedState::Request> EndedStreams::on_read(const ReadWish& wish, const ReadAnswer& answer) {
  using enum EndedQuery::Purpose;
  const EndedQuery& query = *wish.ended;
  EndedState& state = context_.state;
  switch (query.purpose) {
    case load:
      StreamLoader{context_}.on_loaded(query, answer);
      return std::exchange(state.loading.waiting, {});
    case sweep: StreamLoader{context_}.on_swept(answer); break;
    case history:
      context_.topic.history_server->teller.lister().on_read(wish, answer, context_.kept(), context_.peer.fx);
      break;
    case page:
    case find:
      state.served_reads -= std::min<std::size_t>(state.served_reads, 1);
      if (!answer.failed && (wish.to == LinkId{} || context_.peer.links.find(wish.to)))
        context_.send(wish.to, {query.purpose == page ? wire::EndedVerb::page : wire::EndedVerb::found,
                                query.position, answer.ended.entries, query.tags});
  }
  return {};
}

void EndedStreams::look_up() {
  StreamGate& gate = context_.state.gate;
  const unsigned turn = gate.on_request(context_.now);
  const EndedMessage request{
      wire::EndedVerb::find, context_.member_position(), {}, {gate.doubted().begin(), gate.doubted().end()}};
  std::set<LinkId> replicas = gate.awaited_senders();
  std::erase_if(replicas, [&](LinkId link) { return !context_.peer.links.find(link); });
  if (context_.topic.replica()) replicas.insert(LinkId{});
  if (turn > 0 || replicas.empty())
    if (const auto link = context_.pick(context_.replication.set.voters(), turn, turn > 2))
      replicas.insert(*link);
  for (const LinkId link : replicas) context_.send(link, request);
}

// This member has had the listed events, or has started after them.
void EndedStreams::on_found(const EndedEntry& entry) {
  TopicState& topic = context_.topic;
  if (!context_.state.gate.has_asked(entry.tag) || entry.position > context_.member_position()) return;
  const auto index = topic.streams.find(entry.tag);
  if (!index) return StreamRetirer{context_.peer}.retire_listed(context_.now, topic, entry);
  if (topic.streams[*index].frontier() >= entry.last) return;
  topic.streams.skip(context_.now, *index, entry.last);
  topic.delivery.start_at(*index, entry.last, context_.peer.fx);
}

// The batches return as repairs. A live one must not be taken for a late copy of a forgotten stream.
std::vector<StreamGate::Batch> EndedStreams::release(std::span<const StreamTag> streams,
                                                     const PeerId& replica) {
  std::vector<StreamGate::Batch> batches = context_.state.gate.clear(streams, replica);
  for (const StreamGate::Batch& batch : batches)
    if (batch.is_live) static_cast<void>(context_.topic.streams.start_at(context_.now, batch.stream, Seq{}));
  return batches;
}

void EndedStreams::review() {
  EndedState& state = context_.state;
  state.review_at = context_.now + context_.review_interval();
  ListFollower{context_}.poll();
  state.gate.forget_retired(context_.topic.streams);
  state.gate.drop_unanswered();
  // A member that lags may advertise a listed stream, of which no batch need ever arrive.
  if (context_.member_position() > 0)
    for (const StreamSet::Heard& heard : context_.topic.streams.heard()) state.gate.doubt(heard.tag);
  if (!context_.topic.replica()) return;
  state.writing.due = context_.now;
  if (context_.kept().list.end == 0) return;
  state.loading.waiting.clear();  // Their senders repeat them.
  StreamLoader loader{context_};
  loader.unload();
  loader.prune_voter();
  loader.load();
}

void EndedStreams::on_deadline() {
  const EndedState& state = context_.state;
  if (state.review_at <= context_.now) review();
  ListFollower{context_}.on_deadline();
  if (state.writing.due <= context_.now) ListWriter{context_}.offer();
  if (state.gate.next_deadline() <= context_.now) look_up();
  if (context_.topic.replica() && !context_.kept().requested().empty()) StreamLoader{context_}.load();
}

}  // namespace boato
