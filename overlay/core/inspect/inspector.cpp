// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/inspect/inspector.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/local_member.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>

namespace boato {
namespace {

// The newest event that a replica expects to store. An open stream also accounts for its gaps. Once it has no
// hole and the replica is current, the events that never reached the store are lost, and are no lag.
Seq newest_expected(const TopicState& topic, const KeptStream& kept, const ReplicaState& replica) {
  const auto index = topic.streams.find(kept.tag);
  if (!index) return kept.stored.highest();
  const Stream& stream = topic.streams[*index];
  return std::max(kept.stored.highest(), stream.complete() && replica.is_current()
                                             ? std::min(kept.asked_upto, stream.highest())
                                             : stream.highest());
}

// Adds every stream of a replica's store, including streams that are no longer open.
void describe_stored_streams(Time now, const TopicState& topic, const ViewQuestion& question,
                             PeerView& view) {
  view.configuration = topic.lacks_evidence() ? 0 : topic.replication->number;
  view.kept += topic.replication->holder->kept().list.unloaded_events;
  const ReplicaState replica = replica_state(now, topic);
  for (const KeptStream& kept : topic.replication->holder->kept().all()) {
    const auto stream = topic.streams.find(kept.tag);
    const Seq newest = std::max(stream ? topic.streams[*stream].highest() : Seq{}, kept.stored.highest());
    const Seq first = std::max(next(kept.floor), kept.begins);
    if (const SeqRange all{first, newest_expected(topic, kept, replica)}; all.first <= all.last) {
      std::uint64_t missing = 0;
      kept.stored.each_hole(all, [&](SeqRange hole) { return missing += hole.count(), true; });
      view.kept += all.count() - missing;
      view.behind += missing;
    }
    if (newest == Seq{} || kept.key.publisher < question.stream.publisher) continue;
    StreamHead& head = view.streams.emplace_back(StreamHead{kept.key, newest});
    if (first <= kept.stored.frontier()) head.first = first, head.held = kept.stored.frontier();
  }
}

void describe_streams(Time now, const TopicState& topic, const ViewQuestion& question, PeerView& view) {
  view.way = wire::ViewWay::member;
  const KeptStreams* stored = topic.replica() ? &topic.replication->holder->kept() : nullptr;
  topic.streams.each([&](StreamIndex, const Stream& s) {
    if (stored && stored->find(s.tag())) return;
    if (s.named() && s.key().publisher >= question.stream.publisher && s.highest() > Seq{})
      view.streams.push_back({s.key(), s.highest()});
  });
  if (stored) describe_stored_streams(now, topic, question, view);
  const auto page = std::min(view.streams.size(), wire::view_streams_max);
  std::ranges::partial_sort(view.streams, view.streams.begin() + static_cast<std::ptrdiff_t>(page));
  view.streams.resize(page);
}

WaitingView describe_wait(const TopicState& topic, const Waiting& waiting) {
  const OrderVoterView log = topic.voter() ? topic.voter()->view() : OrderVoterView{};
  const bool minority =
      log.reachable < log.needed || (topic.replication && topic.replication->links.minority());
  const auto awaited =
      waiting.of == StreamTag{} ? std::optional{waiting.stream} : topic.streams.find(waiting.of);
  return {topic.streams[waiting.stream].key(),
          waiting.range,
          waiting.what == WaitsFor::number && minority ? WaitsFor::quorum : waiting.what,
          awaited ? topic.streams[*awaited].key() : StreamKey{},
          waiting.awaited,
          waiting.number};
}

void describe_held_events(const TopicState& topic, TopicView& view) {
  const HeldBack held = topic.delivery.held();
  view.held_events = held.events;
  view.awaited = topic.awaited_peers();
  view.held_for_causes = held.for_causes;
  view.held_for_quorum = held.for_quorum;
  if (const auto& r = topic.replication)
    std::ranges::copy_if(r->full, std::back_inserter(view.full_replicas),
                         [&](const PeerId& id) { return r->set.has(id); });
  if (held.events == 0) return;
  std::vector<Waiting> waits;
  topic.delivery.explain(waits);
  for (const Waiting& waiting : waits) view.waiting.push_back(describe_wait(topic, waiting));
}

void describe_replication(Time now, const PeerContext& peer, const TopicState& topic, TopicView& view) {
  const Replication& r = *topic.replication;
  view.replicas.assign(r.set.voters().begin(), r.set.voters().end());
  view.replicas_reachable = r.links.reachable();
  view.awaits_replica = std::ranges::any_of(r.set.voters(), [&](const PeerId& replica) {
    return r.settling.awaits(replica) && std::ranges::count(r.full, replica) == 0 &&
           (replica == peer.self.id || peer.links.find(replica));
  });
  view.keeps = topic.replica();
  if (view.keeps) {
    view.kept_events = r.holder->kept().events();
    view.replica = replica_state(now, topic);
    for (const KeptStream& s : r.holder->kept().all()) {
      const Seq whole = std::max(s.stored.frontier(), s.floor);
      if (topic.streams.find(s.tag))
        view.kept_behind += std::max(newest_expected(topic, s, view.replica), whole).raw() - whole.raw();
    }
  }
  view.has_lost_its_copy = topic.lacks_evidence();
  view.has_surplus = r.has_surplus;
  view.kept_behind = std::max(view.kept_behind, view.replica.missing);
  if (topic.history_server)
    view.cursors = topic.history_server->cursors.cursors(
        r.holder->kept(), topic.ordering ? std::optional{topic.channel().multicast.mark()} : std::nullopt);
}

OrderView describe_order(const TopicState& topic, const PeerId& self) {
  OrderView view;
  view.number = topic.channel().multicast.mark();
  view.floor = topic.own_floor();
  if (topic.ordering->reported_floor().generation >= topic.ordering->announced.generation())
    view.floor = std::max(view.floor, topic.ordering->reported_floor());
  if (const TotalOrder* total = topic.delivery.total()) {
    view.next = total->next_number();
    view.waits_for = total->waits_for();
  }
  if (topic.voter() && topic.replication->set.has(self)) view.log = topic.voter()->view();
  if (const Seats* seats = topic.voter() ? topic.voter()->configuration() : nullptr)
    for (const Seat& seat : seats->voters) view.voters.push_back(seat.peer);
  return view;
}

}  // namespace

std::optional<StreamHead> settled_event(std::vector<StreamHead> told) {
  if (told.empty()) return std::nullopt;
  std::ranges::sort(told);
  const StreamKey newest = told.back().stream;
  std::erase_if(told, [&](const StreamHead& head) { return head.stream != newest; });
  return told[(told.size() - 1) / 2];
}

const PeerView& Inspector::own_view(const ViewQuestion& question) {
  const TopicState* const asked = question.topic == TopicTag{} ? nullptr : topics_.find(question.topic);
  view_ = {};
  view_.peer = peer_.self.id;
  view_.name = peer_.self.name;
  view_.topics = static_cast<std::uint32_t>(topics_.count());
  view_.passive = static_cast<std::uint32_t>(peer_.membership.passive().size());
  for (const LinkInfo& link : peer_.links.all()) {
    if (link.leads_to_leaf()) continue;  // A survey would ask it.
    std::uint32_t roles = link.relays > 0 ? wire::view_relayed : 0U;
    for (const ActivePeer& active : peer_.membership.active())
      if (active.link == link.id) roles |= wire::view_active;
    if (question.topic == TopicTag{}) {
      constexpr std::uint32_t topic_roles = wire::view_mesh | wire::view_finger;
      for (auto at = topics_.all().begin(); at != topics_.all().end() && (~roles & topic_roles) != 0; ++at)
        roles |= (*at)->multicast.roles(link.id);
    } else if (asked) {
      roles |= asked->multicast.roles(link.id);
    }
    view_.links.push_back({link.peer, roles, link.rtt, link.addresses});
  }
  if (!asked) return view_;
  const bool takes_part = asked->role.takes_part();
  if (question.seq == Seq{}) {
    if (takes_part) describe_streams(now_, *asked, question, view_);
  } else {
    if (takes_part) describe_route(*asked, question);
    describe_outcome(*asked, question);
  }
  return view_;
}

// How one event reached this peer.
void Inspector::describe_route(const TopicState& topic, const ViewQuestion& question) {
  view_.way = wire::ViewWay::missing;
  const auto stream = topic.streams.find(peer_.stream_tag(topic.id, question.stream));
  const CachedBatch* batch = stream ? peer_.cache.find(topic.slot, *stream, question.seq) : nullptr;
  if (!batch) return;
  view_.hops = batch->hops;
  if (batch->from == LinkId{}) {
    view_.way = wire::ViewWay::own;
    return;
  }
  view_.way = batch->hops > 0 ? wire::ViewWay::tree : wire::ViewWay::repair;
  if (const LinkInfo* link = peer_.links.find(batch->from))
    view_.from = link->peer;
  else if (batch->hops == 1)
    view_.from = question.stream.publisher;  // the link is gone, but the first hop starts at the publisher
}

// Whether one event was delivered here, and if not, why.
void Inspector::describe_outcome(const TopicState& topic, const ViewQuestion& question) {
  const StreamTag tag = peer_.stream_tag(topic.id, question.stream);
  if (topic.replica()) {
    const KeptStream* kept = topic.replication->holder->kept().find(tag);
    if (topic.replication->holder->kept().knows(tag, question.stream.incarnation))
      view_.configuration = topic.replication->number;
    view_.kept = kept && question.seq > kept->floor && kept->stored.accounted(question.seq) ? 1 : 0;
  }
  if (!topic.uses.delivers()) return;
  const auto stream = topic.streams.find(tag);
  view_.fate = wire::ViewFate::away;
  if (!stream || !topic.streams[*stream].accounted(question.seq)) return;
  const CachedBatch* cached = peer_.cache.find(topic.slot, *stream, question.seq);
  if (const auto waiting = topic.delivery.explain(*stream, question.seq)) {
    view_.fate = wire::ViewFate::waits;
    view_.waits = describe_wait(topic, *waiting);
  } else if (cached) {
    const bool matches = topics_.edit(topic).multicast.matches_self(cached->bytes.bytes(), question.seq);
    view_.fate = matches ? wire::ViewFate::out : wire::ViewFate::others;
  } else {
    view_.fate = wire::ViewFate::passed;
  }
}

std::optional<TopicView> Inspector::topic(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  if (!topic) return std::nullopt;
  const Roster& roster = topic->members();
  TopicView view;
  view.tag = tag;
  view.id = topic->id;
  view.name = topic->name;
  view.contract = topic->contract();
  view.ready = topics_.ready(tag);
  view.subscribed = topic->uses.delivers();
  view.members = roster.size();
  view.receivers = roster.receivers().size() + roster.receiving_leaves().size();
  view.filtered = roster.filtered();
  view.mesh = topic->multicast.mesh().links().size();
  view.fingers = topic->multicast.fingers().size();
  view.streams = topic->streams.size();
  view.missing_ranges = topic->multicast.puller().missing();
  view.received = topic->multicast.counts().received;
  view.delivered = topic->progress.events();
  view.duplicates = topic->multicast.counts().duplicates;
  view.lost = topic->multicast.counts().lost;
  view.selective = topic->multicast.selective();
  view.interest = rosters_.own_entry(*topic).interest;
  view.unrouted = rosters_.obstacle_to_routing(*topic);
  view.published = topic->own_stream.last().raw();
  view.rates = topic->rates;
  view.bytes_received = topic->received.all;
  view.bytes_from_other_sites = topic->received.from_other_sites;
  describe_held_events(*topic, view);
  if (topic->replication) describe_replication(now_, peer_, *topic, view);
  if (topic->ordering) view.order = describe_order(*topic, peer_.self.id);
  return view;
}

std::vector<TopicView> Inspector::topics() const {
  std::vector<TopicView> views;
  for (const auto& state : topics_.all())
    if (!state->is_channel()) views.push_back(*topic(state->tag));
  return views;
}

std::vector<std::pair<PeerId, bool>> Inspector::members(TopicTag tag) const {
  std::vector<std::pair<PeerId, bool>> result;
  if (const TopicState* topic = topics_.find(tag))
    for (const RingMember& member : topic->members().all())
      result.emplace_back(member.record->id, member.record->interest != Interest::nothing);
  return result;
}

const Roster* Inspector::roster(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  return topic && topic->role.joined() ? &topic->members() : nullptr;
}

Seq Inspector::stored_upto(TopicTag tag, const StreamKey& stream) const {
  const TopicState* topic = topics_.find(tag);
  if (!topic || !topic->replica()) return {};
  return topic->replication->holder->stored_upto(peer_.stream_tag(topic->id, stream));
}

bool Inspector::has_voter_slot(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  return topic && topic->voter() && topic->voter()->has_committed_slot();
}

EventRef Inspector::cached_batch(TopicTag tag, const StreamKey& stream, SeqRange range) const {
  const TopicState* topic = topics_.find(tag);
  const auto index = topic ? topic->streams.find(peer_.stream_tag(topic->id, stream)) : std::nullopt;
  if (!index) return {};
  EventRef found;
  peer_.cache.each(topic->slot, *index, range, [&](const CachedBatch& batch) {
    found = batch.bytes;
    return false;
  });
  return found;
}

}  // namespace boato
