// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/dispatch/frame_router.hpp"

#include "overlay/core/access/read_guard.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/dispatch/joined_history.hpp"
#include "overlay/core/ended/ended_streams.hpp"
#include "overlay/core/ended/waiting_requests.hpp"
#include "overlay/core/links/relay_driver.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/batch_chain.hpp"
#include "overlay/wire/direct_message.hpp"
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/membership_messages.hpp"
#include "overlay/wire/roster_messages.hpp"
#include "overlay/wire/selective_messages.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <type_traits>
#include <vector>

namespace boato {
namespace {

// The ends of every new link compare their lists of devices, so these messages show no use of the link.
bool is_device_message(Bytes frame) {
  wire::Direct direct;
  Bytes body;
  return wire::decode(frame, direct, &body) &&
         direct.service == static_cast<std::uint8_t>(wire::Service::devices);
}

// Frames that carry, acknowledge or request events.
bool is_event_traffic(wire::Kind kind, Bytes frame) {
  if (kind == wire::Kind::direct) return !is_device_message(frame);
  return kind == wire::Kind::cast || kind == wire::Kind::taken || kind == wire::Kind::taken_runs ||
         kind == wire::Kind::pull || kind == wire::Kind::repair || kind == wire::Kind::cast_to ||
         kind == wire::Kind::past_read || kind == wire::Kind::past_give || kind == wire::Kind::numbers_ask ||
         kind == wire::Kind::numbers;
}

// Repair would fetch the event too. It leaves alone the streams that no member advertises.
bool is_new_to_repair(TopicState& topic, StreamTag stream, Seq event) {
  const auto index = topic.streams.find(stream);
  return index ? !topic.streams[*index].accounted(event) : topic.streams.find_heard(stream) != nullptr;
}

// A publisher outside the roster stays silent while it still sends events to the replicas.
void decline_pull(PeerContext& peer, const TopicState* open, const LinkInfo& from, const wire::Pull& pull) {
  constexpr std::size_t echoed_bytes_max = std::size_t{16} << 10;
  const bool is_sending = open && open->replication && open->replication->settling.unsettled() > 0;
  if (!is_sending && pull.streams.size() <= echoed_bytes_max)
    send_abstention(from, pull.topic, pull.streams, peer.fx);
}

// The publisher offers the batch to this peer, and has another candidate for it.
bool is_anycast_offer(const PeerContext& peer, const LinkInfo& from, Bytes bytes) {
  const auto batch = wire::parse_header(bytes);
  if (!batch || batch->publisher != from.peer || !wire::parse_batch(bytes, wire::payload_bytes_limit))
    return false;
  wire::EventView event;
  wire::Target target;
  return wire::EventCursor{batch->events}.next(event) && wire::parse_target(wire::target_of(event), target) &&
         target.count() > 1 && target.key(0) == peer.self.id;
}

bool is_loopback_kind(wire::Kind kind) {
  return (kind >= wire::Kind::past_ask && kind <= wire::Kind::cursor_tell) || kind == wire::Kind::nominate ||
         kind == wire::Kind::nominated || kind == wire::Kind::trimmed || kind == wire::Kind::vote_request ||
         kind == wire::Kind::vote_reply || kind == wire::Kind::ended || kind == wire::Kind::index_read ||
         kind == wire::Kind::index_page;
}

}  // namespace

bool FrameRouter::on_frame(Time now, LinkId id, const Frame& frame) {
  LinkInfo* link = peer_.links.edit(id);
  if (!link) return false;
  link->last_heard = now;
  peer_.fx.count(Counter::frames_received);
  wire::Cursor in{frame.bytes};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  if (!wire::open_frame(in, kind, fields)) {
    peer_.reject_malformed(*link);
    return true;
  }
  if (is_event_traffic(kind, frame.bytes)) {
    peer_.membership.on_work(now, *link);
    link->last_work = now;
  }
  const LinkInfo from = *link;  // a handler may change the link table
  if (access_.gate().hold(now, from, frame, kind) || !access_.guard().admits(now, from, frame)) return true;
  opener_.before_frame(now, kind, in);
  Incoming incoming{now, from, frame, in, fields};
  if (!reads_.hold(now, from, frame, kind, in)) dispatch(kind, incoming);
  return true;
}

bool FrameRouter::route_gated(Time now) {
  const auto held = access_.gate().take_ready(now);
  if (!held) return false;
  const Frame frame{held->bytes, held->body, false};
  if (const LinkInfo& from = *peer_.links.find(held->link); access_.guard().admits(now, from, frame))
    dispatch_late(now, from, frame);
  return true;
}

void FrameRouter::route_loopback(Time now) {
  while (peer_.fx.speaks_to_self()) {
    LinkInfo self;
    self.peer = peer_.self.id;
    self.incarnation = peer_.self.incarnation;
    for (const Effects::Own& own : peer_.fx.take_own()) {
      const Frame frame{own.envelope, own.body, false};
      Incoming incoming{now, self, frame, wire::Cursor{frame.bytes}};
      wire::Kind kind{};
      const bool opened = wire::open_frame(incoming.in, kind, incoming.fields);
      BOATO_CHECK(opened);
      if (is_loopback_kind(kind) && !reads_.hold(now, self, frame, kind, incoming.in))
        dispatch(kind, incoming);
    }
  }
}

void FrameRouter::process_waiting_repairs(Time now) {
  while (const auto repair = repairs_.next()) on_repair(now, repair->from, repair->message, repair->batch);
}

TopicState* FrameRouter::find_started(const LinkInfo& from, TopicTag tag) {
  TopicState* topic = topics_.edit(tag);
  if (topic && topic->role.joined()) return topic;
  peer_.drop_unknown_topic(from, tag);
  return nullptr;
}

// Calls the handler's `on` overload for the message, with the time and the body if it takes them.
template <class M, class Handler>
void FrameRouter::to(Handler& handler, Incoming& f) {
  M m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  if constexpr (requires { outbox_.on(f.now, f.from, m); }) outbox_.on(f.now, f.from, m);
  if constexpr (requires { handler.on(f.from, m); })
    handler.on(f.from, m);
  else if constexpr (requires { handler.on(f.now, f.from, m); })
    handler.on(f.now, f.from, m);
  else
    handler.on(f.now, f.from, m, peer_.body_of(f.frame, f.in));
}

template <class M>
void FrameRouter::to_membership(Incoming& f) {
  M m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  Duration rtt{0};
  if constexpr (std::is_same_v<M, wire::Pong>)
    rtt = peer_.membership.on(f.now, f.from, m, peer_.fx);
  else
    peer_.membership.on(f.now, f.from, m, peer_.fx);
  if constexpr (std::is_same_v<M, wire::Pong> || std::is_same_v<M, wire::Ping>) {
    LinkInfo* link = peer_.links.edit(f.from.id);
    if (!link) return;
    // A sample can include a pause of either process, and would then delay every retry.
    if (rtt.count() > 0) link->rtt = std::min<Duration>(rtt, std::chrono::seconds{10});
    link->crowded = (m.roles & wire::role_crowded) != 0;
    link->peer_congested = (m.roles & wire::role_congested) != 0;
    link->peer_receiving = link->relays > 0 && (m.roles & wire::role_receiving) != 0;
    link->hidden = (m.roles & wire::role_hidden) != 0;
    peer_.reach.on_roles(*link, m.roles);
  }
}

template <class M>
void FrameRouter::to_directory(Incoming& f) {
  M m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  peer_.directory.on(f.now, f.from, m, peer_.active_links(), peer_.fx);
  if constexpr (std::is_same_v<M, wire::TopicPush> || std::is_same_v<M, wire::LeasedTopicPush>)
    names_.on_push(m.topic, m.statements);
}

template <class M>
void FrameRouter::to_roster(Incoming& f) {
  M m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  TopicState* topic = find_started(f.from, m.topic);
  if (!topic) return;
  if (topic->is_channel()) return peer_.drop_unknown_topic(f.from, m.topic);
  if constexpr (std::is_same_v<M, wire::RosterSpread>)
    topic->roster().on(f.now, f.from, m, peer_.body_of(f.frame, f.in), peer_.fx);
  else
    topic->roster().on(f.now, f.from, m, f.body(), peer_.fx);
  rosters_.apply_roster_changes(f.now, *topic);
}

// The sender takes this peer for a member. If the peer has closed the topic, it repeats that it has left.
void FrameRouter::repeat_farewell(const Incoming& f, TopicTag tag) {
  if (const TopicRecord* record = peer_.directory.find(tag);
      record && !topics_.find(tag) && !peer_.unopened.contains(tag))
    farewell_.say(f.now, record->id, f.from.id, peer_.fx);
}

void FrameRouter::decline_mesh(const Incoming& f, TopicTag tag) {
  peer_.fx.send(f.from.id, Flow::control, wire::Mesh{tag, wire::MeshVerb::no});
  repeat_farewell(f, tag);
}

// In a topic without replicas, the publisher counts TAKEN as a stored copy.
void FrameRouter::decline_cast(const Incoming& f, TopicTag tag, std::uint64_t number) {
  if (const TopicRecord* record = peer_.directory.find(tag); record && !record->replicas.empty())
    return peer_.casts.received(f.now, f.from.id, number, peer_.fx);
  peer_.casts.declined(f.from.id, number, peer_.fx);
  repeat_farewell(f, tag);
}

template <class M>
void FrameRouter::to_multicast(Incoming& f) {
  M m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  if constexpr (std::is_same_v<M, wire::Expired>) replicas_.on(f.now, f.from, m);
  TopicState* topic = find_started(f.from, m.topic);
  if (!topic) {
    if constexpr (std::is_same_v<M, wire::Mesh>)
      if (m.verb == wire::MeshVerb::ask) decline_mesh(f, m.topic);
    if constexpr (std::is_same_v<M, wire::Pull>) decline_pull(peer_, topics_.find(m.topic), f.from, m);
    // The LossJudge files its request for all frontiers under stream 0.
    if constexpr (std::is_same_v<M, wire::StartAsk>)
      if (m.early) send_abstention(f.from, m.topic, SingleHaveEntry{{}, {}, {}}.bytes(), peer_.fx);
    return;
  }
  // Repair asks again after the lookup.
  if constexpr (std::is_same_v<M, wire::Expired>)
    if (topic->doubts_any(m.streams)) return;
  if constexpr (std::is_same_v<M, wire::Vouched>)
    if (m.to == ring_place(peer_.self.id) && topic->doubts_any(m.wanted)) return;
  if constexpr (std::is_same_v<M, wire::StartTell>) {
    topic->multicast.on(f.now, f.from, m, peer_.fx, [&](const StartPositions::Start& start) {
      if (start.is_owed) return topic->delivery.owe(start.stream, start.upto, peer_.fx);
      const bool own = topic->streams[start.stream].tag() == topic->multicast.own_tag();
      if (!own || !topic->starts_at_first_number())
        topic->delivery.start_at(start.stream, start.upto, peer_.fx);
    });
    delivery_.apply_skips(f.now, *topic);
    delivery_.notify_ready(f.now, topic->application_topic());
    if (topic->is_channel()) delivery_.on_newest_number(f.now, f.from, *topic, m);
  } else if constexpr (std::is_same_v<M, wire::Retired>) {
    retirer_.on(f.now, f.from, *topic, m);
  } else {
    if constexpr (std::is_same_v<M, wire::Vouched>)
      topic->multicast.on(f.now, f.from, m, f.body().empty() ? EventRef{} : peer_.body_of(f.frame, f.in),
                          peer_.fx);
    else
      topic->multicast.on(f.now, f.from, m, peer_.fx);
    if constexpr (std::is_same_v<M, wire::Mesh>) rosters_.apply_mesh_changes(f.now, *topic);
    if constexpr (std::is_same_v<M, wire::StartAsk>) cache_trimmer_.on_start_ask(f.now, *topic, f.from.peer);
    if constexpr (std::is_same_v<M, wire::Pull>) storage_.serve_pull(f.from, *topic);
    delivery_.apply_skips(f.now, *topic);
  }
}

template <class M>
void FrameRouter::to_sequencer(Incoming& f) {
  wire::WithGenesis<M> m;
  const bool named = f.fields > wire::width<M>;
  if (named ? !peer_.decode(f.from, f.in, f.fields, m) : !peer_.decode<M>(f.from, f.in, f.fields, m)) return;
  const TopicState* topic = topics_.find(m.topic);
  if (!topic || !topic->voter() || (named && m.genesis != topic->voter()->genesis()))
    return peer_.drop_unknown_topic(f.from, m.topic);
  topics_.edit_voter(*topic)->on(f.now, f.from, m, peer_.fx);
}

template <class M>
void FrameRouter::on_cast(Incoming& f) {
  M m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  TopicState* topic = find_started(f.from, m.topic);
  // A replica acknowledges batches without a subscriber too, but must not accept an anycast then.
  if (std::is_same_v<M, wire::CastTo> && !(topic && topic->uses.delivers()) &&
      is_anycast_offer(peer_, f.from, f.body())) {
    peer_.casts.declined(f.from.id, m.number, peer_.fx);
    return repeat_farewell(f, m.topic);
  }
  if (!topic) return decline_cast(f, m.topic, m.number);
  if ((f.from.flags & wire::flag_guest) != 0) topic->role.note_guest_batch(f.now);
  const EventRef batch = peer_.body_of(f.frame, f.in);
  topic->application_topic().received.count(f.from, batch.size());
  if (!admit(f.now, f.from, *topic, batch.bytes(), BatchRoute::multicast))
    return peer_.casts.declined(f.from.id, m.number, peer_.fx);
  if (topic->multicast.is_only_way_for(f.from)) sponsor_.hold_for_guest(f.now, *topic);
  retirer_.make_room(f.now, *topic);
  if constexpr (std::is_same_v<M, wire::Cast>)
    on_batch(f.now, f.from, *topic,
             topic->multicast.on(f.now, f.from, m, batch, peer_.membership.mass_failure(f.now), peer_.fx));
  else
    on_batch(f.now, f.from, *topic, topic->multicast.on(f.now, f.from, m, batch, peer_.fx));
}

void FrameRouter::on_repair(Time now, const LinkInfo& from, const wire::Repair& message,
                            const EventRef& batch) {
  TopicState* topic = find_started(from, message.topic);
  if (topic) topic->application_topic().received.count(from, batch.size());
  if (!topic || !admit(now, from, *topic, batch.bytes(), BatchRoute::stored) ||
      !delivery_.restore_evicted(now, from, *topic, batch))
    return;
  retirer_.make_room(now, *topic);
  on_batch(now, from, *topic, topic->multicast.on(now, from, message, batch, peer_.fx));
}

void FrameRouter::on_past_give(Incoming& f) {
  wire::PastGive m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  const EventRef body = peer_.body_of(f.frame, f.in);
  const TopicState* topic = topics_.find(m.topic);
  const std::vector<Bytes> batches = wire::split_batches(body.bytes());
  if (!topic || batches.size() < 2) return on_given_batch(f, m, body);
  if (!verify_joined(peer_, f.from, topic->id, batches)) return;
  m.is_verified = true;
  for (const Bytes batch : batches)
    on_given_batch(f, m,
                   body.part(static_cast<std::uint32_t>(batch.data() - body.bytes().data()),
                             static_cast<std::uint32_t>(batch.size())));
}

// A replica's catch-up also fills the holes of its subscribers, so that no event is fetched twice.
void FrameRouter::on_given_batch(const Incoming& f, const wire::PastGive& m, const EventRef& body) {
  const bool is_missed = m.reader == wire::missed_streams_reader;
  TopicState* topic = is_missed || wire::is_catch_up_reader(m.reader) ? topics_.edit(m.topic) : nullptr;
  if (!topic || !(is_missed || topic->replica()) || !topic->role.joined())
    return history_.on(f.now, f.from, m, body);
  if (const auto batch = wire::parse_header(body.bytes());
      batch &&
      is_new_to_repair(*topic, peer_.stream_tag(topic->id, {batch->publisher, batch->incarnation}),
                       batch->first) &&
      admit_batch(f.now, peer_, f.from, *topic, body.bytes(), BatchRoute::stored)) {
    retirer_.make_room(f.now, *topic);
    on_batch(f.now, f.from, *topic,
             topic->multicast.on(f.now, f.from, wire::Repair{m.topic, false, m.is_verified}, body, peer_.fx));
  }
  history_.on(f.now, f.from, m, body);
}

// A repair counts against the rate only if the publisher sends it. Others have already accepted what they
// send.
bool FrameRouter::admit(Time now, const LinkInfo& from, const TopicState& topic, Bytes batch,
                        BatchRoute route) {
  if (!admit_batch(now, peer_, from, topic, batch, route)) return false;
  const auto header = wire::parse_header(batch);
  if (!header || topic.is_channel() || (route == BatchRoute::stored && header->publisher != from.peer) ||
      rates_.admit(now, header->publisher, header->count, batch.size()))
    return true;
  peer_.fx.drop(DropReason::over_rate, topic.tag, header->publisher, header->count);
  return false;
}

// `arrived` is null if the batch had no new events.
void FrameRouter::on_batch(Time now, const LinkInfo& from, TopicState& topic, const Arrived* arrived) {
  if (arrived) delivery_.on_batch(now, topic, *arrived);
  storage_.store_received(now, topic, from);
  delivery_.apply_skips(now, topic);
  if (arrived) cache_trimmer_.on_batch(now, topic, *arrived);
  if (arrived) causes_.on_batch(now, topic, *arrived);
  if (arrived) retirer_.on_events(now, topic, arrived->batch.publisher);
  retirer_.schedule(now, topic);
}

template <class M>
void FrameRouter::on_taken(Incoming& f) {
  M m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  std::vector<Duty> lost;
  const bool valid = peer_.casts.on_taken(f.from.id, m, lost, [&](Duty&& duty) {
    TopicState* topic = topics_.edit(duty.topic);
    if (!topic) return;
    const auto is_reader = [&](const PeerId& id) {
      return may_read(f.now, peer_, id, duty.topic, duty.batch.bytes());
    };
    const auto is_other_reader = [&](const RingMember& member) {
      return member.record->id != peer_.self.id && is_reader(member.record->id);
    };
    // A member that got a placeholder does not hold the events.
    if (topic->replication || is_reader(f.from.peer))
      topic->multicast.on_acknowledged(duty, peer_.fx);
    else if (std::ranges::none_of(topic->members().receivers(), is_other_reader))
      topic->multicast.on_unreadable(duty, peer_.fx);
  });
  if (!valid) peer_.reject_malformed(f.from);
  links_.reassign_declined(f.now, lost);
}

// The body of a VOUCH is the sender's roster entry. The addressee applies it before it answers.
void FrameRouter::on_vouch(Incoming& f) {
  wire::Vouch m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  TopicState* topic = find_started(f.from, m.topic);
  if (!topic) return;
  Bytes entry = f.body();
  if (m.to == ring_place(peer_.self.id) && !entry.empty()) {
    const std::uint64_t before = topic->members().revision();
    if (!topic->roster().merge_entry(f.now, f.from, entry, peer_.fx)) return;
    if (topic->members().revision() == before) entry = {};  // recipients were already chosen with it
    rosters_.apply_roster_changes(f.now, *topic);
  }
  topic->multicast.on(f.now, f.from, m, entry.empty() ? EventRef{} : peer_.body_of(f.frame, f.in), peer_.fx);
}

void FrameRouter::on_ended(Incoming& f) {
  wire::Ended m;
  if (!peer_.decode(f.from, f.in, f.fields, m)) return;
  TopicState* topic = topics_.edit(m.topic);
  if (!topic || !topic->lists_ended()) return peer_.drop_unknown_topic(f.from, m.topic);
  for (const StreamGate::Batch& batch : EndedStreams{f.now, peer_, *topic}.on(f.from, m))
    if (topic->role.joined())
      on_batch(f.now, batch.from, *topic,
               topic->multicast.on(f.now, batch.from, wire::Repair{m.topic, false}, batch.bytes, peer_.fx));
}

void FrameRouter::on_list_read(Time now, TopicState& topic, const ReadWish& wish, const ReadAnswer& answer) {
  if (!topic.lists_ended()) return;
  topics_.schedule_sequencer(topic);
  for (const EndedState::Request& request : EndedStreams{now, peer_, topic}.on_read(wish, answer))
    dispatch_late(now, request.from, {request.bytes, request.body, false});
}

void FrameRouter::on_persisted(Time now, PersistNumber write) {
  for (const WaitingReads::Request& request : reads_.take(write))
    dispatch_late(now, request.from, {request.bytes, {}, false});
}

void FrameRouter::dispatch_late(Time now, const LinkInfo& sender, const Frame& frame) {
  const LinkInfo* link = sender.id == LinkId{} ? &sender : peer_.links.find(sender.id);
  if (!link) return;
  const LinkInfo from = *link;
  Incoming incoming{now, from, frame, wire::Cursor{frame.bytes}};
  if (wire::Kind kind{}; wire::open_frame(incoming.in, kind, incoming.fields)) dispatch(kind, incoming);
}

void FrameRouter::dispatch(wire::Kind kind, Incoming& f) {
  using wire::Kind;
  if (names_streams(kind) && waits_for_streams(f.now, peer_, topics_, f.from, f.frame)) return;
  switch (kind) {
    case Kind::cast: return on_cast<wire::Cast>(f);
    case Kind::cast_to: return on_cast<wire::CastTo>(f);
    case Kind::repair: {
      wire::Repair m;
      if (!peer_.decode(f.from, f.in, f.fields, m)) return;
      if (repairs_.take_now()) return on_repair(f.now, f.from, m, peer_.body_of(f.frame, f.in));
      return repairs_.add(f.now, {f.from, m, peer_.body_of(f.frame, f.in)});
    }
    case Kind::taken: return on_taken<wire::Taken>(f);
    case Kind::taken_runs: return on_taken<wire::TakenRuns>(f);
    case Kind::taken_ask: {
      wire::TakenAsk m;
      if (peer_.decode(f.from, f.in, f.fields, m)) peer_.casts.on_asked(f.from.id, m.upto, peer_.fx);
      return;
    }
    case Kind::vouch: return on_vouch(f);
    case Kind::reconcile: return to<wire::Reconcile>(anti_entropy_, f);
    case Kind::mesh: return to_multicast<wire::Mesh>(f);
    case Kind::have:
      return f.fields < wire::width<wire::Rumour> ? to_multicast<wire::Have>(f)
                                                  : to_multicast<wire::Rumour>(f);
    case Kind::pull: return to_multicast<wire::Pull>(f);
    case Kind::coming: return to_multicast<wire::Coming>(f);
    case Kind::have_not:
      return f.fields < wire::width<wire::Abstention> ? to_multicast<wire::HaveNot>(f)
                                                      : to_multicast<wire::Abstention>(f);
    case Kind::frontiers: return to_multicast<wire::Frontiers>(f);
    case Kind::news: return to_multicast<wire::News>(f);
    case Kind::offer: return to_multicast<wire::Offer>(f);
    case Kind::vouched: return to_multicast<wire::Vouched>(f);
    case Kind::summary_ask: return to_multicast<wire::SummaryAsk>(f);
    case Kind::summary_part: return to_multicast<wire::SummaryPart>(f);
    case Kind::start_ask: return to_multicast<wire::StartAsk>(f);
    case Kind::start_tell: return to_multicast<wire::StartTell>(f);
    case Kind::expired: return to_multicast<wire::Expired>(f);
    case Kind::retired: return to_multicast<wire::Retired>(f);
    case Kind::ended: return on_ended(f);
    case Kind::no_room: return to<wire::NoRoom>(refusals_, f);
    case Kind::received: return to<wire::Received>(cache_trimmer_, f);
    case Kind::stable: return to<wire::Stable>(cache_trimmer_, f);

    case Kind::held: return to<wire::Held>(replicas_, f);
    case Kind::settled:
      return f.fields < wire::width<wire::SettledBefore> ? to<wire::Settled>(replicas_, f)
                                                         : to<wire::SettledBefore>(replicas_, f);
    case Kind::nominate: return to<wire::Nominate>(reconfigurator_, f);
    case Kind::nominated: return to<wire::Nominated>(reconfigurator_, f);
    case Kind::transfer_query: return to<wire::TransferQuery>(survey_, f);
    case Kind::transfer_done: return to<wire::TransferDone>(survey_, f);

    case Kind::order: return to_sequencer<wire::Order>(f);
    case Kind::ordered: return to_sequencer<wire::Ordered>(f);
    case Kind::grant_turn: return to_sequencer<wire::GrantTurn>(f);
    case Kind::canvass: return to_sequencer<wire::Canvass>(f);
    case Kind::canvassed: return to_sequencer<wire::Canvassed>(f);
    case Kind::prepare: return to_sequencer<wire::Prepare>(f);
    case Kind::promise: return to_sequencer<wire::Promise>(f);
    case Kind::order_snapshot: return to_sequencer<wire::OrderSnapshot>(f);
    case Kind::decided: return to<wire::Decided>(delivery_, f);
    case Kind::known_generation: return to<wire::KnownGeneration>(delivery_, f);
    case Kind::numbers_ask: return to<wire::NumbersAsk>(delivery_, f);
    case Kind::numbers: return to<wire::Numbers>(poller_, f);

    case Kind::past_ask: return to<wire::PastAsk>(history_, f);
    case Kind::past_tell:
      return f.fields < wire::width<wire::OpenPastTell> ? to<wire::PastTell>(history_, f)
                                                        : to<wire::OpenPastTell>(history_, f);
    case Kind::past_read:
      return f.fields < wire::width<wire::LongPastRead> ? to<wire::PastRead>(history_, f)
                                                        : to<wire::LongPastRead>(history_, f);
    case Kind::past_give: return on_past_give(f);
    case Kind::index_read: return to<wire::IndexRead>(history_, f);
    case Kind::index_page: return to<wire::IndexPage>(history_, f);
    case Kind::trimmed: return to<wire::Trimmed>(history_, f);
    case Kind::cursor_ask: return to<wire::CursorAsk>(history_, f);
    case Kind::cursor_tell: return to<wire::CursorTell>(history_, f);

    case Kind::roster_join:
      return f.fields < wire::width<wire::CohortJoin> ? to_roster<wire::RosterJoin>(f)
                                                      : to_roster<wire::CohortJoin>(f);
    case Kind::roster_welcome: return to_roster<wire::RosterWelcome>(f);
    case Kind::roster_page: return to_roster<wire::RosterPage>(f);
    case Kind::roster_fetch: return to_roster<wire::RosterFetch>(f);
    case Kind::roster_ranges: return to_roster<wire::RosterRanges>(f);
    case Kind::roster_want: return to_roster<wire::RosterWant>(f);
    case Kind::roster_gather: return to_roster<wire::RosterGather>(f);
    case Kind::roster_spread: return to_roster<wire::RosterSpread>(f);

    case Kind::topic_push:
      return f.fields < wire::width<wire::LeasedTopicPush> ? to_directory<wire::TopicPush>(f)
                                                           : to_directory<wire::LeasedTopicPush>(f);
    case Kind::topic_leases: return to<wire::TopicLeases>(leases_, f);
    case Kind::topic_names: return to_directory<wire::TopicNames>(f);
    case Kind::topic_fetch: return to_directory<wire::TopicFetch>(f);
    case Kind::directory_ranges: return to_directory<wire::DirectoryRanges>(f);
    case Kind::name_query: return to<wire::NameQuery>(names_, f);
    case Kind::name_undecided: return to<wire::NameUndecided>(names_, f);
    case Kind::name_answer: return to<wire::NameAnswer>(names_, f);

    case Kind::introduction: return to<wire::Introduction>(introductions_, f);
    case Kind::shared_identity: return to<wire::SharedIdentity>(identities_, f);
    case Kind::address_check: return to<wire::AddressCheck>(checks_, f);
    case Kind::address_verdict: return to<wire::AddressVerdict>(checks_, f);

    case Kind::access_digest:
      return f.fields < wire::width<wire::AccessDigests> ? to<wire::AccessDigest>(access_.sync(), f)
                                                         : to<wire::AccessDigests>(access_.sync(), f);
    case Kind::access_fetch: return to<wire::AccessFetch>(access_.sync(), f);
    case Kind::access_rules: return to<wire::AccessRules>(access_, f);
    case Kind::access_query: return to<wire::AccessQuery>(access_, f);
    case Kind::access_verdict: return to<wire::AccessVerdict>(access_, f);
    case Kind::access_scope: return to<wire::AccessScope>(access_.sync(), f);

    case Kind::node_digest: return to<wire::NodeDigest>(fleet_, f);
    case Kind::node_pull: return to<wire::NodePull>(fleet_, f);
    case Kind::node_push: return to<wire::NodePush>(fleet_, f);
    case Kind::vote_request: return to<wire::VoteRequest>(fleet_, f);
    case Kind::vote_reply: return to<wire::VoteReply>(fleet_, f);
    case Kind::outage_query: return to<wire::OutageQuery>(fleet_.outages(), f);
    case Kind::outage_answer: return to<wire::OutageAnswer>(fleet_.outages(), f);

    case Kind::neighbor: return to_membership<wire::Neighbor>(f);
    case Kind::accept: return to_membership<wire::Accept>(f);
    case Kind::refuse: return to_membership<wire::Refuse>(f);
    case Kind::disconnect: return to_membership<wire::Disconnect>(f);
    case Kind::shuffle: return to_membership<wire::Shuffle>(f);
    case Kind::shuffle_reply: return to_membership<wire::ShuffleReply>(f);
    case Kind::join: return to_membership<wire::Join>(f);
    case Kind::samples: return to_membership<wire::Samples>(f);
    case Kind::walk: return to_membership<wire::Walk>(f);
    case Kind::splice: return to_membership<wire::Splice>(f);
    case Kind::splice_answer: return to_membership<wire::SpliceAnswer>(f);
    case Kind::ping: return to_membership<wire::Ping>(f);
    case Kind::pong: return to_membership<wire::Pong>(f);
    case Kind::probe: return to_membership<wire::Probe>(f);
    case Kind::probe_result: return to_membership<wire::ProbeResult>(f);

    case Kind::leaf_hello: return to<wire::LeafHello>(sponsor_, f);
    case Kind::leaf_watch: return to<wire::LeafWatch>(records_, f);
    case Kind::leaf_join: return to<wire::LeafJoin>(sponsor_, f);
    case Kind::leaf_roster: return to<wire::LeafRoster>(uplink_, f);
    case Kind::leaf_former_members: return to<wire::LeafFormerMembers>(uplink_, f);
    case Kind::leaf_absence: return to<wire::LeafAbsence>(uplink_, f);
    case Kind::leaf_report:
    case Kind::device_digest:
    case Kind::device_fetch:
    case Kind::device_entries:
    case Kind::device_ask:
    case Kind::device_reply: break;  // valid only inside DIRECT
    case Kind::leaf_frontiers: return to_multicast<wire::LeafFrontiers>(f);

    case Kind::witness_query: return to<wire::WitnessQuery>(absences_, f);
    case Kind::witness_answer: return to<wire::WitnessAnswer>(absences_, f);

    case Kind::direct: return to<wire::Direct>(direct_, f);
    case Kind::view_ask: return to<wire::ViewAsk>(views_, f);
    case Kind::view_tell: return to<wire::ViewTell>(views_, f);

    case Kind::network_key_request: return to<wire::NetworkKeyRequest>(key_exchange_, f);
    case Kind::network_key_offer: return to<wire::NetworkKeyOffer>(key_exchange_, f);

    case Kind::circuit_open:
    case Kind::circuit_data:
    case Kind::circuit_close:
    case Kind::circuit_credit:
    case Kind::carrier_ack:
    case Kind::path_query:
    case Kind::path_answer:
    case Kind::dial_back:
    case Kind::punch:
    case Kind::link_move:
    case Kind::link_moved: return relays_.on_message(f.now, f.from, kind, f.frame, f.in, f.fields);
  }
  peer_.fx.count(Counter::frames_unknown);  // a message of a later version is skipped
  peer_.fx.drop(DropReason::unknown_kind, {}, f.from.peer);
}

}  // namespace boato
