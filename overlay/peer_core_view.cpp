// SPDX-License-Identifier: Apache-2.0
// Views: what this peer tells of itself on request, and asking others for theirs.
#include "overlay/peer_core.hpp"
#include "overlay/topic_state.hpp"

#include <algorithm>
#include <utility>

namespace boato {

std::optional<StreamHead> settled_event(std::vector<StreamHead> told) {
  if (told.empty()) return std::nullopt;
  std::ranges::sort(told);
  const StreamKey newest = told.back().stream;
  std::erase_if(told, [&](const StreamHead& head) { return head.stream != newest; });
  return told[(told.size() - 1) / 2];
}

const PeerView& PeerCore::own_view(const ViewQuestion& question) {
  PeerView& view = own_view_;
  TopicState* const asked = question.topic == TopicTag{} ? nullptr : find(question.topic);
  view.peer = self_.id;
  view.name = self_.name;
  view.topics = static_cast<std::uint32_t>(
      std::ranges::count_if(topics_, [](const auto& topic) { return !topic->numbers; }));
  view.passive = static_cast<std::uint32_t>(membership_.passive().size());
  view.links.clear();
  for (const LinkInfo& link : links_.all()) {
    std::uint32_t roles = 0;
    for (const ActivePeer& peer : membership_.active())
      if (peer.link == link.id) roles |= wire::view_active;
    if (question.topic == TopicTag{})
      for (const auto& topic : topics_) roles |= topic->multicast.roles(link.id);
    else if (asked)
      roles |= asked->multicast.roles(link.id);
    view.links.push_back({link.peer, roles, link.rtt, link.addresses});
  }
  view.way = {};
  view.from = {};
  view.hops = 0;
  view.streams.clear();
  view.configuration = view.kept = view.behind = 0;
  view.fate = {};
  view.waits = {};
  if (asked && (asked->started || asked->outside)) tell_topic(*asked, question, view);
  if (asked && question.seq > Seq{}) tell_fate(*asked, question, view);
  return view;
}

// What its store has of each stream, also of those that nobody has open any more.
void PeerCore::tell_kept(const TopicState& topic, const ViewQuestion& question, PeerView& view) const {
  view.configuration = topic.replication->number;
  for (const KeptStream& kept : topic.replication->holder->kept().all()) {
    const auto stream = topic.streams.find(kept.tag);
    const Seq newest = std::max(stream ? topic.streams[*stream].highest() : Seq{}, kept.stored.highest());
    const Seq first = std::max(next(kept.floor), kept.begins);
    const SeqRange all{first, newest};
    std::uint64_t lacks = 0;
    if (all.first <= all.last)
      kept.stored.each_hole(all, [&](SeqRange hole) { return lacks += hole.count(), true; });
    view.kept += (all.first <= all.last ? all.count() : 0) - lacks;
    view.behind += lacks;
    if (newest == Seq{} || kept.key.publisher < question.stream.publisher) continue;
    StreamHead& head = view.streams.emplace_back(StreamHead{kept.key, newest});
    if (first <= kept.stored.frontier()) head.first = first, head.held = kept.stored.frontier();
  }
}

void PeerCore::tell_topic(const TopicState& topic, const ViewQuestion& question, PeerView& view) const {
  if (question.seq == Seq{}) {
    view.way = wire::ViewWay::member;
    const KeptStreams* stored = topic.replica() ? &topic.replication->holder->kept() : nullptr;
    topic.streams.each([&](StreamIndex, const Stream& s) {
      if (stored && stored->find(s.tag())) return;  // tell_kept does
      if (s.named() && s.key().publisher >= question.stream.publisher && s.highest() > Seq{})
        view.streams.push_back({s.key(), s.highest()});
    });
    if (stored) tell_kept(topic, question, view);
    const auto kept = std::min(view.streams.size(), wire::view_streams_max);
    std::ranges::partial_sort(view.streams, view.streams.begin() + static_cast<std::ptrdiff_t>(kept));
    view.streams.resize(kept);
    return;
  }
  view.way = wire::ViewWay::missing;
  const StreamKey& key = question.stream;
  const auto stream =
      topic.streams.find(wire::stream_tag(*self_.crypto, topic.id, key.publisher, key.incarnation));
  const CachedBatch* batch = stream ? cache_.find(topic.slot, *stream, question.seq) : nullptr;
  if (!batch) return;
  view.hops = batch->hops;
  if (batch->from == LinkId{}) {
    view.way = wire::ViewWay::own;
    return;
  }
  view.way = batch->hops > 0 ? wire::ViewWay::tree : wire::ViewWay::repair;
  if (const LinkInfo* link = links_.find(batch->from))
    view.from = link->peer;
  else if (batch->hops == 1)
    view.from = key.publisher;  // the link is gone, but the first one is always the publisher's
}

// Whether it was handed out here, and if not, why. Asked by tools alone.
void PeerCore::tell_fate(TopicState& topic, const ViewQuestion& question, PeerView& view) {
  const StreamKey& key = question.stream;
  const StreamTag tag = wire::stream_tag(*self_.crypto, topic.id, key.publisher, key.incarnation);
  if (topic.replica()) {
    const KeptStream* kept = topic.replication->holder->kept().find(tag);
    view.configuration = topic.replication->number;
    view.kept = kept && question.seq > kept->floor && kept->stored.accounted(question.seq) ? 1 : 0;
  }
  if (!topic.delivers()) return;
  const auto stream = topic.streams.find(tag);
  view.fate = wire::ViewFate::away;
  if (!stream || !topic.streams[*stream].accounted(question.seq)) return;
  const CachedBatch* cached = cache_.find(topic.slot, *stream, question.seq);
  if (const auto waiting = topic.delivery.explain(*stream, question.seq)) {
    view.fate = wire::ViewFate::waits;
    view.waits = shown(topic, *waiting);
  } else if (cached) {
    const bool ours = topic.multicast.wants(cached->bytes.bytes(), question.seq);
    view.fate = ours ? wire::ViewFate::out : wire::ViewFate::others;
  } else {
    view.fate = wire::ViewFate::passed;
  }
}

void PeerCore::ask_view(Time now, const PeerId& peer, const wire::AddressList& addresses, std::uint32_t token,
                        const ViewQuestion& question) {
  if (const LinkInfo* link = links_.find(peer)) return send_question(link->id, token, question);
  const TopicState* topic = addresses.empty() ? find(question.topic) : nullptr;
  const wire::AddressList known = topic ? addresses_of(*topic, peer) : addresses;
  if (known.empty()) return;
  view_wishes_.push_back({peer, token, question, now + std::chrono::seconds{5}});
  fx_.dial({peer, known});
  settle(now);
}

void PeerCore::send_question(LinkId to, std::uint32_t token, const ViewQuestion& question) {
  fx_.send(to, Flow::control,
           wire::ViewAsk{token, question.topic, question.stream.publisher, question.stream.incarnation,
                         question.seq.raw()});
}

// Views that were wished for of a peer whose link has come up.
void PeerCore::ask_wished_views(const LinkInfo& link) {
  std::erase_if(view_wishes_, [&](const ViewWish& wish) {
    if (wish.peer == link.peer) send_question(link.id, wish.token, wish.question);
    return wish.peer == link.peer;
  });
}

void PeerCore::answer_view(const LinkInfo& from, const wire::ViewAsk& ask) {
  const PeerView& view = own_view({ask.topic, {ask.publisher, ask.incarnation}, Seq{ask.seq}});
  wire::ViewTell tell;
  tell.token = ask.token;
  tell.name = view.name;
  tell.topics = view.topics;
  tell.passive = view.passive;
  for (const PeerView::Link& link : view.links) {
    if (tell.links.full()) break;
    tell.links.push_back(
        {link.peer, link.roles, static_cast<std::uint32_t>(link.rtt.count()), link.addresses});
  }
  tell.way = view.way;
  tell.from = view.from;
  tell.hops = view.hops;
  for (const StreamHead& head : view.streams)
    tell.streams.push_back({head.stream.publisher, head.stream.incarnation, head.newest.raw(),
                            head.first.raw(), head.held.raw()});
  tell.configuration = view.configuration;
  tell.kept = view.kept;
  tell.behind = view.behind;
  if (view.fate != wire::ViewFate::none)
    tell.outcome.push_back({view.fate, static_cast<std::uint32_t>(view.waits.what), view.waits.of.publisher,
                            view.waits.of.incarnation, view.waits.awaited.raw(), view.waits.number});
  fx_.send(from.id, Flow::control, tell);
}

void PeerCore::keep_view(const LinkInfo& from, const wire::ViewTell& tell) {
  if (views_.size() >= config_.views_max) return fx_.drop(DropReason::views_full, {}, from.peer);
  PeerView view;
  view.peer = from.peer;
  view.token = tell.token;
  view.name = std::string{tell.name.substr(0, 64)};
  view.topics = tell.topics;
  view.passive = tell.passive;
  for (const wire::ViewLink& link : tell.links)
    view.links.push_back({link.peer, link.roles, Duration{link.rtt_us}, link.addresses});
  view.way = tell.way;
  view.from = tell.from;
  view.hops = tell.hops;
  for (const wire::ViewStream& stream : tell.streams)
    view.streams.push_back(
        {{stream.publisher, stream.incarnation}, Seq{stream.newest}, Seq{stream.first}, Seq{stream.held}});
  view.configuration = tell.configuration;
  view.kept = tell.kept;
  view.behind = tell.behind;
  for (const wire::ViewOutcome& outcome : tell.outcome) {
    if (outcome.fate > wire::ViewFate::passed) break;
    if (outcome.waits_for > static_cast<std::uint32_t>(WaitsFor::quorum)) break;
    view.fate = outcome.fate;
    view.waits.what = static_cast<WaitsFor>(outcome.waits_for);
    view.waits.of = {outcome.publisher, outcome.incarnation};
    view.waits.awaited = Seq{outcome.seq};
    view.waits.number = outcome.number;
  }
  views_.push_back(std::move(view));
}

std::vector<PeerView> PeerCore::take_views() { return std::exchange(views_, {}); }

// --- what its owner may see

bool PeerCore::topic_ready(TopicTag tag) const {
  const TopicState* topic = find(tag);
  if (!topic) return false;
  if (topic->outside) return topic->multicast.caster().entry().has_value();
  if (topic->ordering && topic->ordering->unaware_until != never && topic->delivers()) return false;
  return topic->started && topic->roster.ready() && (!topic->wants_events() || topic->multicast.started()) &&
         (!topic->ordering || topic->ordering->channel->multicast.started());
}

std::vector<WaitingView> PeerCore::waiting(const TopicState& topic) {
  std::vector<Waiting> held;
  topic.delivery.explain(held);
  std::vector<WaitingView> out;
  for (const Waiting& w : held) out.push_back(shown(topic, w));
  return out;
}

WaitingView PeerCore::shown(const TopicState& topic, const Waiting& w) {
  const OrderVoterView log =
      topic.ordering && topic.ordering->sequencer ? topic.ordering->sequencer->view() : OrderVoterView{};
  const bool minority =
      log.reachable < log.needed || (topic.replication && topic.replication->links.minority());
  const auto of = w.of == StreamTag{} ? std::optional{w.stream} : topic.streams.find(w.of);
  const WaitsFor what = w.what == WaitsFor::number && minority ? WaitsFor::quorum : w.what;
  return {topic.streams[w.stream].key(),
          w.range,
          what,
          of ? topic.streams[*of].key() : StreamKey{},
          w.awaited,
          w.number};
}

Seq PeerCore::kept_upto(TopicTag tag, const StreamKey& stream) const {
  const TopicState* topic = find(tag);
  if (!topic || !topic->replica()) return {};
  return topic->replication->holder->stored_upto(
      wire::stream_tag(*self_.crypto, topic->id, stream.publisher, stream.incarnation));
}

bool PeerCore::has_seat(TopicTag tag) const {
  const TopicState* topic = find(tag);
  return topic && topic->ordering && topic->ordering->sequencer && topic->ordering->sequencer->seated();
}

std::optional<TopicView> PeerCore::topic(TopicTag tag) const {
  const TopicState* topic = find(tag);
  if (!topic) return std::nullopt;
  TopicView view;
  view.tag = tag;
  view.id = topic->id;
  view.name = topic->name;
  view.contract = topic->contract;
  view.ready = topic_ready(tag);
  view.subscribed = topic->delivers();
  view.members = topic->roster.roster().size();
  view.receivers = topic->roster.roster().receivers().size();
  view.mesh = topic->multicast.mesh().links().size();
  view.fingers = topic->multicast.fingers().size();
  view.streams = topic->streams.size();
  const HeldBack held = topic->delivery.held();
  view.held_events = held.events;
  view.held_for_causes = held.for_causes;
  if (held.events > 0) view.waiting = waiting(*topic);
  view.held_for_quorum = held.for_quorum;
  view.missing_ranges = topic->multicast.puller().missing();
  view.received = topic->multicast.counts().received;
  view.delivered = topic->delivered;
  view.duplicates = topic->multicast.counts().duplicates;
  view.lost = topic->multicast.counts().lost;
  if (topic->replication) {
    const auto voters = topic->replication->set.voters();
    view.replicas.assign(voters.begin(), voters.end());
    view.replicas_reachable = topic->replication->links.reachable();
    view.keeps = topic->replica();
    if (view.keeps)
      for (const KeptStream& s : topic->replication->holder->kept().all())
        view.kept_events += s.stored.frontier().raw() - std::min(s.floor, s.stored.frontier()).raw();
    if (topic->telling)
      view.cursors = topic->telling->cursors.cursors(
          topic->replication->holder->kept(),
          topic->ordering ? std::optional{topic->ordering->channel->multicast.mark()} : std::nullopt);
  }
  if (topic->ordering) {
    const Ordering& o = *topic->ordering;
    view.order.emplace();
    view.order->number = o.channel->multicast.mark();
    if (const TotalOrder* total = topic->delivery.total()) {
      view.order->next = total->next_number();
      view.order->waits_for = total->waits_for();
    }
    if (o.sequencer) view.order->log = o.sequencer->view();
  }
  view.filtered = topic->roster.roster().filtered();
  view.selective = topic->multicast.selective();
  view.interest = own_entry(*topic).interest;
  return view;
}

std::vector<TopicView> PeerCore::topics() const {
  std::vector<TopicView> out;
  for (const auto& topic : topics_)
    if (!topic->numbers) out.push_back(*this->topic(topic->tag));
  return out;
}

std::vector<std::pair<PeerId, bool>> PeerCore::members(TopicTag tag) const {
  std::vector<std::pair<PeerId, bool>> out;
  if (const TopicState* topic = find(tag))
    for (const RingMember& m : topic->roster.roster().all())
      out.emplace_back(m.record->id, m.record->interest != Interest::nothing);
  return out;
}

const Roster* PeerCore::roster(TopicTag tag) const {
  const TopicState* topic = find(tag);
  return topic && topic->started ? &topic->roster.roster() : nullptr;
}

void PeerCore::set_roster(Time now, TopicTag tag, std::span<const MemberRecord* const> records) {
  TopicState* topic = find(tag);
  BOATO_CHECK(topic != nullptr);
  topic->roster.set_members(now, records, fx_);
  follow_roster(now, *topic);
  touch(now, *topic);
}

}  // namespace boato
