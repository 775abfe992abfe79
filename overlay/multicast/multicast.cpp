// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/multicast.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/multicast/tree/forwarding_only.hpp"
#include "overlay/multicast/tree/make_duty.hpp"
#include "overlay/wire/view_messages.hpp"

#include <algorithm>

namespace boato {

// The simulator's traces depend on the order of the forks. A fork of a copy leaves `rng_` unchanged.
Multicast::Multicast(const MulticastContext& context, CastLedger& ledger, Rng rng)
    : context_{context},
      rng_{rng.fork("multicast")},
      signatures_{context_},
      send_log_{context_},
      caster_{context_, ledger, rng_.fork("caster")},
      mesh_{context_, rng_.fork("mesh")},
      fingers_{context_, rng_.fork("fingers")},
      judge_{std::make_unique<LossJudge>(context_)},
      puller_{context_, *judge_, rng_.fork("puller")},
      pull_server_{context_, ledger, *judge_, signatures_},
      courier_{context_, ledger, caster_.warm(), Rng{rng_}.fork("courier")},
      voucher_{context_, *judge_, courier_, Rng{rng_}.fork("voucher")},
      router_{context_, participation_, send_log_, signatures_, courier_, summaries_},
      sparse_{context_, participation_, mesh_, puller_, courier_, voucher_},
      vouch_server_{context_, participation_, ledger, send_log_, signatures_, courier_, voucher_, router_},
      orphans_{context_, participation_, rng_, signatures_, courier_, voucher_, router_},
      start_server_{context_, participation_},
      start_positions_{context_, participation_, puller_, voucher_},
      start_requester_{context_, participation_, rng_, caster_.warm(), start_server_, start_positions_},
      intake_{context_, participation_, signatures_, mesh_, puller_, voucher_, sparse_},
      relay_{context_, participation_, ledger, signatures_, caster_, mesh_, courier_, intake_},
      detector_{context_, *judge_,  participation_,   mesh_,
                puller_,  voucher_, start_positions_, start_requester_},
      sync_{context_, participation_, rng_, caster_.warm(), mesh_, voucher_, detector_},
      selective_sender_{context_, send_log_, signatures_, courier_, voucher_, router_, sparse_},
      retransmitter_{context_, participation_, rng_, send_log_, caster_, router_},
      sender_(context_, participation_, send_log_, caster_, mesh_, courier_, voucher_, router_, intake_,
              selective_sender_, retransmitter_, summaries_),
      feeder_{context_, ledger, signatures_, router_, *judge_, start_server_} {
  context_.own_tag = stream_tag_in(context_, {context_.self.id, context_.self.incarnation});
  set_retention(context_.retention);
}

Multicast::~Multicast() = default;

void Multicast::start(Time now) {
  participation_.join();
  caster_.set_entry(std::nullopt);
  if (context_.has_sponsor()) return;
  mesh_.start(now);
  fingers_.start(now);
}

void Multicast::leave(Effects& fx) {
  mesh_.leave(fx);
  fingers_.stop();
  participation_.leave();
  start_requester_.cancel();
}

void Multicast::set_entry(Time now, std::optional<LinkId> entry, Effects& fx) {
  participation_.become_guest();
  caster_.set_entry(entry);
  sender_.send_pending(now, fx);
}

// The last parent may have acknowledged events, and failed before it passed them on.
void Multicast::set_parent(Time now, LinkId parent, Effects& fx) {
  caster_.set_entry(parent);
  const auto own = context_.streams.find(context_.own_tag);
  if (const Seq sent = send_log_.sent_upto();
      own && context_.cache.find(context_.slot, *own, sent) && context_.reliable && !context_.replicas)
    fx.send(parent, Flow::control,
            wire::Have{context_.tag, SingleHaveEntry{context_.own_tag, sent, {}}.bytes()});
  sender_.send_pending(now, fx);
}

void Multicast::on(Time now, const LinkInfo& from, const wire::LeafFrontiers& m, Effects& fx) {
  if (!well_formed_have(m.streams)) return refuse_malformed(context_, from, fx);
  if (!from.is_parent || !participation_.started()) return;
  if (context_.to_all) raise_mark({m.generation, m.mark});
  HaveReader reader{m.streams};
  for (HaveEntry entry; reader.next(entry);)
    if (entry.tag != context_.own_tag && !sparse_.on_parent(now, entry, m.filter))
      detector_.on_frontiers(now, from, SingleHaveEntry{entry.tag, entry.upto, {}}.bytes(), fx);
}

void Multicast::send_earlier(Time now, const EventRef& batch, Effects& fx) {
  caster_.forward(now, make_duty(context_, batch), context_.self.id, fx);
}

void Multicast::set_kept(const KeptStreams* kept) {
  context_.kept = kept;
  if (kept) context_.cache.remember_arrivals(context_.slot);
}

void Multicast::set_retention(Duration retention) {
  context_.retention = retention;
  context_.cache.retain(context_.slot, retention, context_.slabs);
}

void Multicast::retire(Time now, StreamIndex stream) {
  context_.cache.forget(context_.slot, stream);
  mesh_.forget(stream);
  puller_.forget(stream);
  sparse_.forget(stream);
  intake_.forget_last_received();
  context_.streams.retire(now, stream);
}

void Multicast::on(Time now, const LinkInfo& from, const wire::StartAsk& m, Effects& fx) {
  // The frontiers of an order channel are evidence that no announcement is missing.
  if (!m.early || !context_.to_all || judge_->is_intact()) start_server_.on(now, from, m, fx);
}

void Multicast::start_from_store(Time now) {
  participation_.begin_receiving(now);
  start_requester_.finish(now);
}

bool Multicast::is_only_way_for(const LinkInfo& from) const {
  return !context_.replicas && context_.reliable && is_guest_outside(context_, from) &&
         !guest_reaches_receivers(context_, from);
}

void Multicast::stop_receiving() {
  participation_.stop_receiving();
  puller_.stop();
  start_requester_.cancel();
}

void Multicast::on_unreadable(const Duty& duty, Effects& fx) {
  const wire::BatchView batch = wire::view_of(duty.batch.bytes());
  if (batch.publisher == context_.self.id && batch.incarnation == context_.self.incarnation &&
      !participation_.guest())
    send_log_.complete_unwanted({batch.first, batch.last()}, fx);
}

// Without a backlog, the HAVE cannot overtake the CAST. It therefore causes a PULL only if the CAST is lost.
void Multicast::remind(const LinkInfo& child, const Duty& duty, Effects& fx) {
  const wire::BatchView batch = wire::view_of(duty.batch.bytes());
  const auto stream = context_.streams.find(StreamKey{batch.publisher, batch.incarnation});
  if (!context_.reliable || !duty.is_last_hop || duty.list || child.backlog > 0 || child.congested ||
      child.carries(context_.tag) || !stream || context_.streams[*stream].sparse())
    return;
  const Stream& own = context_.streams[*stream];
  if (own.frontier() != batch.last()) return;  // A later event shows the hole.
  fx.send(child.id, Flow::control,
          wire::Have{context_.tag, SingleHaveEntry{own.tag(), own.frontier(), {}}.bytes()});
}

void Multicast::expect(Time now, StreamTag tag, Seq upto) {
  if (const auto stream = sparse_.expect(now, tag))
    voucher_.expect(now, *stream, upto);
  else
    detector_.expect(now, tag, upto);
}

std::string Multicast::obstacle_to_routing() const {
  const Roster& roster = context_.roster;
  const std::size_t receivers = roster.receivers().size();
  if (context_.kept) return "this peer is a replica, and stores every event";
  if (context_.has_sponsor() && context_.causal) return "a leaf gets every event of a causal topic";
  if (context_.centralised) return "the topic's sequencer is centralised";
  if (!context_.routes_by_content()) return "a member runs a release that cannot route this kind of topic";
  if (context_.lacks_witness() && context_.streams.size() > 1)
    return "events with causes go to all members, since none is a replica or subscribes without a filter";
  if (receivers > context_.config.select_always && 4 * roster.filtered() < 3 * receivers)
    return "more than a quarter of the " + std::to_string(receivers) + " receivers have no filter";
  return {};
}

void Multicast::on_link_up(Time now, const LinkInfo& link, Effects& fx) {
  judge_->holders().on_alive(link.peer);
  caster_.on_link_up(now, link, fx);
  courier_.on_link_up(now, link, fx);
  selective_sender_.drain_unreachable(now, fx);
  mesh_.on_link_up(now, link, fx);
  summaries_.on_link_up(now, link, fx);
  fingers_.on_change(now);
  start_requester_.on_link_up(link, fx);
}

void Multicast::on_link_down(Time now, LinkId link) {
  caster_.on_link_down(link);
  if (mesh_.has(link)) mesh_.on_trouble(now);
  mesh_.on_link_down(now, link);
  fingers_.on_link_down(now, link);
  start_requester_.on_link_down(now, link);
}

void Multicast::on_dial_failed(Time now, const PeerId& peer, Effects& fx) {
  start_requester_.on_declined(now, peer);
  caster_.on_dial_failed(now, peer, fx);
  courier_.on_dial_failed(now, peer, fx);
  selective_sender_.drain_unreachable(now, fx);
}

void Multicast::on_member_joined(Time now, const PeerId& peer, Effects& fx) {
  judge_->holders().on_alive(peer);
  mesh_.on_member_joined(now);
  fingers_.on_change(now);
  on_member_changed(now, peer, fx);
}

void Multicast::on_member_changed(Time now, const PeerId& peer, Effects& fx) {
  start_server_.on_member_changed(now, peer);
  sparse_.on_member(now, peer);
  voucher_.on_member(now, peer);
  summaries_.on_roster_changed(now);
  if (const auto link = caster_.on_member_changed(peer)) sync_.on_new_receiver(now, *link, fx);
  mesh_.on_member_changed(now);
  fingers_.on_member_changed(now);
}

Time Multicast::next_deadline() const {
  return std::min({caster_.next_deadline(), mesh_.next_deadline(), fingers_.next_deadline(),
                   puller_.next_deadline(), courier_.next_deadline(), voucher_.next_deadline(),
                   retransmitter_.next_deadline(), start_requester_.next_deadline(),
                   summaries_.next_deadline(), judge_->next_deadline()});
}

void Multicast::on_deadline(Time now, bool repairs_waiting, Effects& fx, std::vector<Puller::Lost>& lost) {
  caster_.on_deadline(now, fx);
  mesh_.on_deadline(now, fx);
  fingers_.on_deadline(now, caster_.warm(), fx);
  judge_->on_deadline(now, fx);
  if (repairs_waiting) puller_.put_off(now);
  puller_.on_deadline(now, mesh_, caster_.warm(), fx, lost);
  courier_.on_deadline(now, fx);
  selective_sender_.drain_unreachable(now, fx);
  sparse_.on_deadline(now, fx);
  if (!context_.reliable || !context_.routes_by_content() || context_.has_sponsor()) voucher_.again().clear();
  orphans_.run_due_rounds(now, fx);
  if (summaries_.next_deadline() <= now) {
    summaries_.on_deadline(now, fx);
    sender_.send_pending(now, fx);
  }
  detector_.skip_lost(now, lost);
  // A member that has become a replica may have filtered events behind these holes.
  for (const Puller::Lost& hole : lost)
    if (context_.streams[hole.stream].sparse()) sparse_.note_moved(hole.stream);
  retransmitter_.on_deadline(now, fx);
  start_requester_.on_deadline(now, fx);
}

std::uint32_t Multicast::roles(LinkId link) const {
  return (mesh_.has(link) ? std::uint32_t{wire::view_mesh} : 0U) |
         (fingers_.uses(link) ? std::uint32_t{wire::view_finger} : 0U);
}

void Multicast::check_invariants() const {
  caster_.check_invariants();
  mesh_.check_invariants();
  puller_.check_invariants();
  courier_.check_invariants();
  voucher_.check_invariants();
  router_.check_invariants();
}

}  // namespace boato
