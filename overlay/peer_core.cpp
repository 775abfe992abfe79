// SPDX-License-Identifier: Apache-2.0
#include "overlay/peer_core.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/links/relay_driver.hpp"
#include "overlay/membership/amendments.hpp"

#include <algorithm>

namespace boato {

PeerCore::PeerCore(const CoreConfig& config, const Self& self, SlabPool& slabs, RecordPool& records, Rng rng)
    : peer_{config, self, slabs, records, rng},
      relays_{std::make_unique<RelayDriver>(peer_)},
      addressee_{self.id} {
  addressee_.set_attributes(self.attributes);
}

PeerCore::~PeerCore() = default;

void PeerCore::finish_step(Time now) {
  last_step_ = now;
  peer_.update_isolation();
  router_.route_loopback(now);
  if (peer_.membership.take_active_changed()) {
    peer_.directory.on_active(now, peer_.active_links(), peer_.fx);
    leases_.on_active_changed(now);
  }
  follower_.apply_changes(now);
  links_.report_deaths(now);
  links_.pace_dials(now);
}

void PeerCore::prepare_effects() {
  if (sequencers_.has_work()) {
    sequencers_.run(last_step_);
    finish_step(last_step_);
  }
  while (relays_->carry_out(last_step_)) apply_link_events(last_step_);
  access_.ban_forgers(last_step_);
  links_.emit_granted_dials();
  storage_.flush_disk(last_step_);
}

bool PeerCore::has_effects() const {
  return !peer_.fx.empty() || links_.has_granted_dials() || storage_.pending() || topics_.sequencers_due() ||
         relays_->has_work();
}

void PeerCore::apply_link_events(Time now) {
  while (const auto event = relays_->next_event(now)) {
    if (const auto* arrived = std::get_if<FrameArrived>(&*event))
      router_.on_frame(now, arrived->link, as_frame(*arrived));
    else if (const auto* up = std::get_if<LinkUp>(&*event))
      add_link(now, *up);
    else if (const auto* down = std::get_if<LinkDown>(&*event))
      links_.on_link_down(now, down->link, down->why);
    else if (const auto* backlog = std::get_if<BacklogChanged>(&*event))
      links_.on_backlog(now, backlog->link, backlog->backlog);
    else
      fail_dial(now, *std::get<DialFailed>(*event).dial);
    finish_step(now);
  }
  finish_step(now);
}

void PeerCore::secure_relayed_links(const LinkSetup& setup, const Key32& entropy) {
  relays_->secure(setup, entropy);
}

bool PeerCore::relayed_links_flushed() const { return relays_->flushed(); }
std::vector<PeerId> PeerCore::relays_of(LinkId link) const { return relays_->relays_of(link); }
RelayLoad PeerCore::relay_load() const { return relays_->load(); }

void PeerCore::remember(Time now, std::span<const std::vector<std::byte>> declarations,
                        std::span<const Address> peers) {
  for (const auto& statements : declarations) peer_.directory.recover(now, statements);
  peer_.expect_guests(now);
  if (peers.empty()) return;
  peer_.membership.add_remembered(now, peers);
  peer_.expect_neighbours(now);
}

void PeerCore::start(Time now, std::span<const Address> seeds) {
  links_.start(now);
  peer_.membership.on_start(now, seeds, peer_.fx);
  finish_step(now);
}

void PeerCore::add_seeds(Time now, std::span<const Address> seeds) {
  peer_.membership.add_seeds(now, seeds, peer_.fx);
  finish_step(now);
}

void PeerCore::on_addresses(Time now) {
  introductions_.on_addresses_changed();
  rosters_.on_addresses_changed(now);
  finish_step(now);
}

void PeerCore::on_discovered(Time now, const wire::PeerSample& sample) {
  peer_.membership.on_discovered(now, sample, peer_.fx);
  finish_step(now);
}

void PeerCore::on_link_up(Time now, const LinkUp& up) {
  if (!relays_->begin_move(now, up)) add_link(now, up);
}

void PeerCore::add_link(Time now, const LinkUp& up) {
  if (!access_.admit(now, up)) {
    links_.refuse(now, up);
    return finish_step(now);
  }
  identities_.before_link_up(now, up);
  const auto link = links_.on_link_up(now, up);
  if (!link) return;
  access_.on_link_up(*link);
  introductions_.on_link_up(*link);
  anti_entropy_.on_link_up(*link);
  views_.on_link_up(*link);
  finish_step(now);
}

void PeerCore::on_link_down(Time now, LinkId link, CloseReason why) {
  if (links_.on_link_down(now, relays_->on_connection_down(link), why)) finish_step(now);
}

void PeerCore::on_dial_failed(Time now, const DialWish& dial) {
  if (relays_->on_dial_failed(now, dial)) fail_dial(now, dial);
  finish_step(now);
}

void PeerCore::fail_dial(Time now, const DialWish& dial) {
  links_.on_dial_failed(now, dial);
  direct_.on_dial_failed(dial.peer);
}

void PeerCore::on_frame(Time now, LinkId link, Flow flow, const Frame& frame) {
  if (relays_->hold(now, link, flow, frame) || router_.on_frame(now, relays_->link_of(link), frame))
    finish_step(now);
  if (relays_->has_events()) apply_link_events(now);
}

void PeerCore::on_backlog(Time now, LinkId link, const LinkBacklog& backlog) {
  links_.on_backlog(now, relays_->link_of(link), backlog);
}

Time PeerCore::next_deadline() const {
  return std::min({topics_.next_deadline(), links_.next_deadline(), peer_.membership.next_deadline(),
                   peer_.directory.next_deadline(), peer_.reconciler.next_deadline(),
                   router_.repairs().next_deadline(), peer_.cache.next_deadline(), storage_.next_deadline(),
                   relays_->next_deadline()});
}

void PeerCore::on_deadline(Time now) {
  if (expected_deadline_ != never && now - expected_deadline_ >= peer_.config.slept_least)
    for (const auto& topic : topics_.all())
      if (topic->started && topic->own_roster) topic->roster.on_slept(now);
  if (peer_.membership.next_deadline() <= now) peer_.membership.on_deadline(now, peer_.fx);
  if (peer_.directory.next_deadline() <= now)
    peer_.directory.on_deadline(now, peer_.active_links(), peer_.fx);
  if (peer_.cache.next_deadline() <= now) peer_.cache.on_deadline(now, peer_.fx);
  storage_.on_deadline(now);
  relays_->on_deadline(now);
  links_.reassign_overdue(now);
  links_.release_stragglers(now);
  router_.process_waiting_repairs(now);
  timers_.run_due(now, router_.repairs());
  anti_entropy_.on_deadline(now);
  if (links_.sweep_due(now)) {
    links_.sweep(now);
    views_.expire_requests(now);
    names_.expire(now);
    leases_.sweep(now);
    manager_.stream_ends().fold_ended(peer_.directory);
  }
  finish_step(now);
  expected_deadline_ = std::max(now, next_deadline());
}

void PeerCore::on_persisted(Time now, const Persisted& answer) {
  storage_.on_persisted(now, answer);
  finish_step(now);
}

void PeerCore::on_store_failed(Time now) {
  storage_.on_store_failed(now);
  finish_step(now);
}

void PeerCore::on_read(Time now, const ReadWish& wish, const ReadAnswer& answer) {
  TopicState* topic = topics_.find(wish.topic);
  if (!topic || !topic->replica()) return;
  if (wish.reader == LocalReplicas::reader) return local_replicas_.on_read(wish, answer);
  if (wish.reader == OrderChannels::scan_reader)
    channels_.on_scanned(now, *topic, wish.ranges.front(), answer);
  else if (!storage_.on_read(now, *topic, wish, answer))
    return;
  finish_step(now);
}

void PeerCore::leave(Time now) {
  peer_.leaving = true;
  peer_.casts.tell_all(peer_.fx);
  manager_.leave_all(now);
  peer_.membership.leave(now, peer_.fx);
  finish_step(now);
}

Result<TopicTag, Errc> PeerCore::open_topic(Time now, std::string_view name,
                                            const std::optional<Contract>& contract, Use use,
                                            const Taking& taking) {
  const auto tag = manager_.open(now, name, contract, use, taking);
  if (!tag) return tag;
  if (use == Use::publish) idle_streams_.resume(now, *tag);
  leases_.on_opened(now, *tag);
  finish_step(now);
  return tag;
}

std::vector<TopicTag> PeerCore::release_idle(Time now, std::span<const TopicTag> unused) {
  std::vector<TopicTag> released = idle_streams_.release(now, unused);
  if (!released.empty()) finish_step(now);
  return released;
}

Seq PeerCore::last_published(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  return topic ? Seq{topic->next_own.raw() - 1} : Seq{};
}

Result<TopicTag, Errc> PeerCore::open_shadowed(Time now, std::string_view name, const Taking& taking) {
  const auto tag = manager_.open_carrier(now, name, std::nullopt, Use::subscribe, taking);
  if (tag) finish_step(now);
  return tag;
}

void PeerCore::close_topic(Time now, TopicTag topic, Use use, std::optional<Order> order) {
  if (manager_.close(now, topic, use, order)) finish_step(now);
}

Result<void, Errc> PeerCore::remove_topic(Time now, std::string_view name) {
  const TopicRecord* record = peer_.directory.find(name);
  if (!record) return Errc::no_such;
  bool carries_others = false;
  peer_.domains.each_in(name, [&](const TopicRecord&) { carries_others = true; });
  if (carries_others) return Errc::conflict;
  const auto removed = peer_.directory.remove(now, record->tag, peer_.active_links(), peer_.fx);
  finish_step(now);
  return removed;
}

Result<void, Errc> PeerCore::update_topic(Time now, std::string_view name, const Contract& contract) {
  const TopicRecord* record = peer_.directory.find(name);
  if (!record) return Errc::no_such;
  if (record->implicit || !record->understood() || !record->contract.domain.empty() ||
      !wire::is_contract(contract) || !TopicManager::is_supported(contract))
    return Errc::not_allowed;
  peer_.directory.configure(now, record->tag, sign_update(peer_.self, *record, contract),
                            peer_.active_links(), peer_.fx);
  finish_step(now);
  return {};
}

Result<void, Errc> PeerCore::recover_topic(Time now, std::string_view name, const PeerId& survivor) {
  const TopicRecord* record = peer_.directory.find(name);
  if (!record) return Errc::no_such;
  if (record->replicas.empty() || wire::recoveries_in(record->configuration()) >= wire::recoveries_max)
    return Errc::not_allowed;
  peer_.directory.configure(now, record->tag, sign_recovery(peer_.self, *record, survivor),
                            peer_.active_links(), peer_.fx);
  finish_step(now);
  return {};
}

std::vector<HandoverStep> PeerCore::hand_over(Time now) {
  std::vector<HandoverStep> steps = handover_.advance(now);
  finish_step(now);
  return steps;
}

Result<void, Errc> PeerCore::set_interest(Time now, TopicTag topic, std::string_view predicate) {
  const auto result = rosters_.set_interest(now, topic, predicate);
  if (result) finish_step(now);
  return result;
}

Result<void, Errc> PeerCore::subscribe_pattern(Time now, std::string_view pattern,
                                               std::optional<Order> order) {
  const auto added = manager_.subscribe_pattern(now, pattern, order);
  if (!added) return added.error();
  if (*added) finish_step(now);
  return {};
}

void PeerCore::unsubscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order) {
  if (manager_.unsubscribe_pattern(now, pattern, order)) finish_step(now);
}

void PeerCore::on_attributes(Time now) {
  addressee_.set_attributes(peer_.self.attributes);
  rosters_.on_attributes_changed(now);
  finish_step(now);
}

Result<ReaderId, Errc> PeerCore::open_reader(Time now, TopicTag tag, PastStart start, std::string durable,
                                             std::string where) {
  TopicState* topic = topics_.find(tag);
  if (!topic) return Errc::no_such;
  const auto reader = readers_.open(now, *topic, std::move(start), std::move(durable), std::move(where));
  if (!reader) return reader;
  manager_.apply_uses(now, *topic);
  finish_step(now);
  return reader;
}

void PeerCore::close_reader(Time now, TopicTag tag, ReaderId reader) {
  TopicState* topic = topics_.find(tag);
  if (topic && HistoryReaders::find_numbered(*topic, reader)) {
    HistoryReaders::close_numbered(*topic, reader);
    manager_.apply_uses(now, *topic);
    finish_step(now);
    topic = topics_.find(tag);
  }
  if (!topic || !readers_.close(now, *topic, reader)) return;
  manager_.apply_uses(now, *topic);
  finish_step(now);
}

bool PeerCore::publish(Time now, TopicTag tag, wire::BatchBuilder& batch, Seq first) {
  TopicState* topic = topics_.find(tag);
  if (!topic || (!topic->started && !topic->outside)) return false;
  const bool published = publisher_.publish(now, *topic, batch, first);
  finish_step(now);
  return published;
}

bool PeerCore::send_direct(Time now, const PeerId& to, TopicTag topic, wire::Service service, Bytes body) {
  if (direct_.send(to, topic, service, body)) return true;
  finish_step(now);
  return false;
}

void PeerCore::dial_member(Time now, Bytes statement) {
  direct_.dial(now, statement);
  finish_step(now);
}

void PeerCore::announce_contact(Time now, TopicTag topic) {
  if (const TopicState* state = topics_.find(topic); state && state->started)
    rosters_.announce_contact(now, *state);
  finish_step(now);
}

std::map<TopicSlot, TopicTag> PeerCore::unreliable_topics() const {
  std::map<TopicSlot, TopicTag> tags;
  for (const auto& topic : topics_.all())
    if (topic->contract.reliability == Reliability::unreliable) tags.emplace(topic->slot, topic->tag);
  return tags;
}

void PeerCore::ask_view(Time now, const PeerId& peer, const wire::AddressList& addresses, std::uint32_t token,
                        const ViewQuestion& question) {
  if (views_.request(now, peer, addresses, token, question)) finish_step(now);
}

void PeerCore::set_roster(Time now, TopicTag tag, std::span<const MemberRecord* const> records) {
  TopicState* topic = topics_.find(tag);
  BOATO_CHECK(topic != nullptr);
  topic->roster.set_members(now, records, peer_.fx);
  rosters_.apply_roster_changes(now, *topic);
  topics_.reschedule(now, *topic);
}

bool PeerCore::topic_accepted(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  return topic && (topic->outside || replicas_have_accepted(peer_, *topic));
}

void PeerCore::check_invariants() const {
  peer_.membership.check_invariants();
  peer_.directory.check_invariants();
  peer_.dialer.check_invariants();
  relays_->check_invariants();
  peer_.cache.check_invariants();
  peer_.casts.check_invariants();
  BOATO_CHECK(peer_.holds.used <= peer_.holds.bytes_max);
  topics_.check_invariants();
}

}  // namespace boato
