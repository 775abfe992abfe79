// SPDX-License-Identifier: Apache-2.0
#include "overlay/peer_core.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/core_parts.hpp"
#include "overlay/membership/amendments.hpp"

namespace boato {

PeerCore::PeerCore(const CoreConfig& config, const Self& self, SlabPool& slabs, RecordPool& records, Rng rng)
    : parts_{std::make_unique<CoreParts>(config, self, slabs, records, rng)} {}

PeerCore::~PeerCore() = default;

Effects& PeerCore::prepare_effects() {
  parts().prepare_effects();
  return parts().peer.fx;
}

void PeerCore::end_iteration() { parts().router.end_iteration(); }
bool PeerCore::has_effects() const { return parts().has_effects(); }
Time PeerCore::next_deadline() const { return parts().next_deadline(); }
void PeerCore::on_deadline(Time now) { parts().on_deadline(now); }
void PeerCore::check_invariants() const { parts().check_invariants(); }

void PeerCore::secure_relayed_links(const LinkSetup& setup, const Key32& entropy) {
  parts().relays.secure(setup, entropy);
}

bool PeerCore::relayed_links_flushed() const { return parts().relays.flushed(); }
std::vector<PeerId> PeerCore::relays_of(LinkId link) const { return parts().relays.relays_of(link); }
RelayLoad PeerCore::relay_load() const { return parts().relays.load(); }

void PeerCore::remember(Time now, std::span<const std::vector<std::byte>> declarations,
                        std::span<const Address> peers) {
  CoreParts& core = parts();
  for (const auto& statements : declarations) core.peer.directory.recover(now, statements);
  core.peer.expect_guests(now);
  if (peers.empty()) return;
  core.peer.membership.add_remembered(now, peers);
  core.peer.expect_neighbours(now);
}

void PeerCore::start(Time now, std::span<const Address> seeds) {
  CoreParts& core = parts();
  core.links.start(now);
  core.peer.membership.on_start(now, seeds, core.peer.fx);
  core.finish_step(now);
}

void PeerCore::add_seeds(Time now, std::span<const Address> seeds) {
  CoreParts& core = parts();
  core.peer.membership.add_seeds(now, seeds, core.peer.fx);
  core.finish_step(now);
}

void PeerCore::on_addresses(Time now) {
  CoreParts& core = parts();
  core.introductions.on_addresses_changed();
  core.rosters.on_addresses_changed(now);
  core.finish_step(now);
}

void PeerCore::on_discovered(Time now, const wire::PeerSample& sample) {
  CoreParts& core = parts();
  core.peer.membership.on_discovered(now, sample, core.peer.fx);
  core.finish_step(now);
}

void PeerCore::on_link_up(Time now, const LinkUp& up) {
  if (!parts().relays.begin_move(now, up)) parts().add_link(now, up);
}

void PeerCore::on_link_down(Time now, LinkId link, CloseReason why) {
  CoreParts& core = parts();
  if (core.links.on_link_down(now, core.relays.on_connection_down(link), why)) core.finish_step(now);
}

void PeerCore::on_dial_failed(Time now, const DialWish& dial) {
  CoreParts& core = parts();
  if (core.relays.on_dial_failed(now, dial)) core.fail_dial(now, dial);
  core.finish_step(now);
}

void PeerCore::on_frame(Time now, LinkId link, Flow flow, const Frame& frame) {
  CoreParts& core = parts();
  if (core.relays.hold(now, link, flow, frame) || core.router.on_frame(now, core.relays.link_of(link), frame))
    core.finish_step(now);
  if (core.relays.has_events()) core.apply_link_events(now);
}

void PeerCore::on_backlog(Time now, LinkId link, const LinkBacklog& backlog) {
  parts().links.on_backlog(now, parts().relays.link_of(link), backlog);
}

void PeerCore::on_persisted(Time now, const Persisted& answer) {
  parts().storage.on_persisted(now, answer);
  parts().finish_step(now);
}

void PeerCore::on_store_failed(Time now) {
  parts().storage.on_store_failed(now);
  parts().finish_step(now);
}

void PeerCore::on_read(Time now, const ReadWish& wish, const ReadAnswer& answer) {
  CoreParts& core = parts();
  TopicState* topic = core.topics.find(wish.topic);
  if (!topic || !topic->replica()) return;
  if (wish.reader == LocalReplicas::reader) return core.local_replicas.on_read(wish, answer);
  if (wish.reader == OrderChannels::scan_reader)
    core.channels.on_scanned(now, *topic, wish.ranges.front(), answer);
  else if (!core.storage.on_read(now, *topic, wish, answer))
    return;
  core.finish_step(now);
}

void PeerCore::leave(Time now) {
  CoreParts& core = parts();
  core.peer.leaving = true;
  core.peer.casts.tell_all(core.peer.fx);
  core.manager.leave_all(now);
  core.peer.membership.leave(now, core.peer.fx);
  core.finish_step(now);
}

Result<TopicTag, Errc> PeerCore::open_topic(Time now, std::string_view name,
                                            const std::optional<Contract>& contract, Use use,
                                            const Taking& taking) {
  CoreParts& core = parts();
  const auto tag = core.manager.open(now, name, contract, use, taking);
  if (!tag) return tag;
  if (use == Use::publish) core.idle_streams.resume(now, *tag);
  core.leases.on_opened(now, *tag);
  core.finish_step(now);
  return tag;
}

std::vector<TopicTag> PeerCore::release_idle(Time now, std::span<const TopicTag> unused) {
  std::vector<TopicTag> released = parts().idle_streams.release(now, unused);
  if (!released.empty()) parts().finish_step(now);
  return released;
}

Seq PeerCore::last_published(TopicTag tag) const {
  const TopicState* topic = parts().topics.find(tag);
  return topic ? Seq{topic->next_own.raw() - 1} : Seq{};
}

Result<TopicTag, Errc> PeerCore::open_shadowed(Time now, std::string_view name, const Taking& taking) {
  const auto tag = parts().manager.open_carrier(now, name, std::nullopt, Use::subscribe, taking);
  if (tag) parts().finish_step(now);
  return tag;
}

void PeerCore::close_topic(Time now, TopicTag topic, Use use, std::optional<Order> order) {
  if (parts().manager.close(now, topic, use, order)) parts().finish_step(now);
}

Result<void, Errc> PeerCore::remove_topic(Time now, std::string_view name) {
  CoreParts& core = parts();
  const TopicRecord* record = core.peer.directory.find(name);
  if (!record) return Errc::no_such;
  bool carries_others = false;
  core.peer.domains.each_in(name, [&](const TopicRecord&) { carries_others = true; });
  if (carries_others) return Errc::conflict;
  const auto removed = core.peer.directory.remove(now, record->tag, core.peer.active_links(), core.peer.fx);
  core.finish_step(now);
  return removed;
}

Result<void, Errc> PeerCore::update_topic(Time now, std::string_view name, const Contract& contract) {
  CoreParts& core = parts();
  const TopicRecord* record = core.peer.directory.find(name);
  if (!record) return Errc::no_such;
  if (record->implicit || !record->understood() || !record->contract.domain.empty() ||
      !wire::is_contract(contract) || !TopicManager::is_supported(contract))
    return Errc::not_allowed;
  core.peer.directory.configure(now, record->tag, sign_update(core.peer.self, *record, contract),
                                core.peer.active_links(), core.peer.fx);
  core.finish_step(now);
  return {};
}

Result<void, Errc> PeerCore::recover_topic(Time now, std::string_view name, const PeerId& survivor) {
  CoreParts& core = parts();
  const TopicRecord* record = core.peer.directory.find(name);
  if (!record) return Errc::no_such;
  if (record->replicas.empty() || wire::recoveries_in(record->configuration()) >= wire::recoveries_max)
    return Errc::not_allowed;
  core.peer.directory.configure(now, record->tag, sign_recovery(core.peer.self, *record, survivor),
                                core.peer.active_links(), core.peer.fx);
  core.finish_step(now);
  return {};
}

std::vector<HandoverStep> PeerCore::hand_over(Time now) {
  std::vector<HandoverStep> steps = parts().handover.advance(now);
  parts().finish_step(now);
  return steps;
}

Result<void, Errc> PeerCore::set_interest(Time now, TopicTag topic, std::string_view predicate) {
  const auto result = parts().rosters.set_interest(now, topic, predicate);
  if (result) parts().finish_step(now);
  return result;
}

Result<void, Errc> PeerCore::subscribe_pattern(Time now, std::string_view pattern,
                                               std::optional<Order> order) {
  const auto added = parts().manager.subscribe_pattern(now, pattern, order);
  if (!added) return added.error();
  if (*added) parts().finish_step(now);
  return {};
}

void PeerCore::unsubscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order) {
  if (parts().manager.unsubscribe_pattern(now, pattern, order)) parts().finish_step(now);
}

void PeerCore::on_attributes(Time now) {
  CoreParts& core = parts();
  core.addressee.set_attributes(core.peer.self.attributes);
  core.rosters.on_attributes_changed(now);
  core.finish_step(now);
}

Result<ReaderId, Errc> PeerCore::open_reader(Time now, TopicTag tag, PastStart start, std::string durable,
                                             std::string where) {
  CoreParts& core = parts();
  TopicState* topic = core.topics.find(tag);
  if (!topic) return Errc::no_such;
  const auto reader = core.readers.open(now, *topic, std::move(start), std::move(durable), std::move(where));
  if (!reader) return reader;
  core.manager.apply_uses(now, *topic);
  core.finish_step(now);
  return reader;
}

void PeerCore::close_reader(Time now, TopicTag tag, ReaderId reader) {
  CoreParts& core = parts();
  TopicState* topic = core.topics.find(tag);
  if (topic && HistoryReaders::find_numbered(*topic, reader)) {
    HistoryReaders::close_numbered(*topic, reader);
    core.manager.apply_uses(now, *topic);
    core.finish_step(now);
    topic = core.topics.find(tag);
  }
  if (!topic || !core.readers.close(now, *topic, reader)) return;
  core.manager.apply_uses(now, *topic);
  core.finish_step(now);
}

bool PeerCore::publish(Time now, TopicTag tag, wire::BatchBuilder& batch, Seq first) {
  CoreParts& core = parts();
  TopicState* topic = core.topics.find(tag);
  if (!topic || (!topic->started && !topic->outside)) return false;
  const bool published = core.publisher.publish(now, *topic, batch, first);
  core.finish_step(now);
  return published;
}

bool PeerCore::send_direct(Time now, const PeerId& to, TopicTag topic, wire::Service service, Bytes body) {
  if (parts().direct.send(to, topic, service, body)) return true;
  parts().finish_step(now);
  return false;
}

void PeerCore::dial_member(Time now, Bytes statement) {
  parts().direct.dial(now, statement);
  parts().finish_step(now);
}

void PeerCore::announce_contact(Time now, TopicTag topic) {
  CoreParts& core = parts();
  if (const TopicState* state = core.topics.find(topic); state && state->started)
    core.rosters.announce_contact(now, *state);
  core.finish_step(now);
}

std::map<TopicSlot, TopicTag> PeerCore::unreliable_topics() const {
  std::map<TopicSlot, TopicTag> tags;
  for (const auto& topic : parts().topics.all())
    if (topic->contract.reliability == Reliability::unreliable) tags.emplace(topic->slot, topic->tag);
  return tags;
}

void PeerCore::ask_view(Time now, const PeerId& peer, const wire::AddressList& addresses, std::uint32_t token,
                        const ViewQuestion& question) {
  if (parts().views.request(now, peer, addresses, token, question)) parts().finish_step(now);
}

void PeerCore::set_roster(Time now, TopicTag tag, std::span<const MemberRecord* const> records) {
  CoreParts& core = parts();
  TopicState* topic = core.topics.find(tag);
  BOATO_CHECK(topic != nullptr);
  topic->roster.set_members(now, records, core.peer.fx);
  core.rosters.apply_roster_changes(now, *topic);
  core.topics.reschedule(now, *topic);
}

bool PeerCore::topic_accepted(TopicTag tag) const {
  const TopicState* topic = parts().topics.find(tag);
  return topic && (topic->outside || replicas_have_accepted(parts().peer, *topic));
}

void PeerCore::recover(Time now, std::vector<StoredTopic> stored) {
  parts().storage.recover(now, std::move(stored));
}
void PeerCore::remove_seed(const Address& seed) { parts().peer.membership.remove_seed(seed); }
const Introductions& PeerCore::introductions() const { return parts().introductions; }
IdentityWatch& PeerCore::identities() { return parts().identities; }
AddressChecks& PeerCore::address_checks() { return parts().checks; }
std::vector<UnreachableMember> PeerCore::unreachable(Time now) const {
  return unreachable_members(now, parts().peer, parts().topics);
}
AccessTable::Merge PeerCore::add_rule(Bytes statement) { return parts().access.add(statement); }
const AccessTable& PeerCore::access() const { return parts().peer.access; }
bool PeerCore::may_publish(const TopicRecord& topic, const wire::BatchView& batch) const {
  return boato::may_publish(parts().last_step(), parts().peer, topic, batch);
}
bool PeerCore::supports(const Contract& contract) { return TopicManager::is_supported(contract); }
bool PeerCore::look_up(Time now, std::string_view name) { return parts().names.poll(now, name); }
bool PeerCore::crowded() const { return parts().topics.crowded(); }
bool PeerCore::topics_full() const { return parts().topics.full(); }
void PeerCore::cancel_handover(Time now) { parts().handover.cancel(now); }
bool PeerCore::is_for_us(const wire::EventView& event) { return parts().addressee.is_meant(event); }
EventRef PeerCore::held(TopicTag topic, const StreamKey& stream, SeqRange range) const {
  return parts().inspector.cached_batch(topic, stream, range);
}
void PeerCore::set_room(Time now, TopicTag topic, ReaderId reader, bool room) {
  parts().readers.set_room(now, topic, reader, room);
}
void PeerCore::take(Time now, TopicTag topic, ReaderId reader, std::span<const StreamSpan> taken) {
  parts().readers.acknowledge(now, topic, reader, taken);
}
std::uint64_t PeerCore::save(Time now, TopicTag topic, ReaderId reader, bool forget) {
  return parts().readers.save(now, topic, reader, forget);
}
bool PeerCore::reader_ready(TopicTag topic, ReaderId reader) const {
  return parts().readers.position_is_durable(topic, reader);
}
bool PeerCore::saves() const { return parts().readers.has_unsaved_cursor(); }
bool PeerCore::has_room(TopicTag topic) const { return parts().publisher.has_room(topic); }
bool PeerCore::divides(TopicTag topic) const { return parts().publisher.divides(topic); }
void PeerCore::hash(std::span<wire::BatchBuilder* const> batches) const {
  wire::BatchBuilder::hash(*parts().peer.self.crypto, batches);
}
std::size_t PeerCore::meant(TopicTag topic, std::string_view where, const wire::EventView& event) {
  return parts().publisher.count_recipients(topic, where, event);
}
std::vector<PeerId> PeerCore::pick(TopicTag topic, Pick how, std::string_view where,
                                   const wire::EventView& event) {
  return parts().publisher.pick_recipients(topic, how, where, event);
}
std::uint64_t PeerCore::untaken_events(TopicTag topic) const {
  return parts().publisher.unacknowledged_events(topic);
}
bool PeerCore::should_stay(Time now) const { return parts().publisher.should_stay(now); }
std::vector<DirectMessage> PeerCore::take_direct() { return parts().direct.take(); }
bool PeerCore::has_direct() const { return parts().direct.pending(); }
bool PeerCore::dial_failed(const PeerId& peer) const { return parts().direct.dial_failed(peer); }
LocalReplicas& PeerCore::local_replicas() { return parts().local_replicas; }
bool PeerCore::memory_lacks_room() const { return parts().storage.memory().lacks_room(); }
const Self& PeerCore::self() const { return parts().peer.self; }
const LinkTable& PeerCore::links() const { return parts().peer.links; }
VitalSigns PeerCore::signs() const { return vital_signs(parts().topics); }
const Membership& PeerCore::membership() const { return parts().peer.membership; }
const Directory& PeerCore::directory() const { return parts().peer.directory; }
const EventCache& PeerCore::cache() const { return parts().peer.cache; }
const Domains& PeerCore::domains() const { return parts().peer.domains; }
bool PeerCore::joined() const { return parts().peer.membership.joined(); }
bool PeerCore::settled() const { return parts().peer.bootstrapped(); }
Duration PeerCore::settle_within() const { return parts().peer.bootstrap_timeout(); }
bool PeerCore::topic_ready(TopicTag topic) const { return parts().topics.ready(topic); }
std::vector<Recovery> PeerCore::recoveries() const {
  return pending_recoveries(parts().peer, parts().topics);
}
std::vector<TopicView> PeerCore::topics() const { return parts().inspector.topics(); }
std::optional<TopicView> PeerCore::topic(TopicTag tag) const { return parts().inspector.topic(tag); }
std::vector<std::pair<PeerId, bool>> PeerCore::members(TopicTag topic) const {
  return parts().inspector.members(topic);
}
const Roster* PeerCore::roster(TopicTag topic) const { return parts().inspector.roster(topic); }
Seq PeerCore::kept_upto(TopicTag topic, const StreamKey& stream) const {
  return parts().inspector.stored_upto(topic, stream);
}
bool PeerCore::has_seat(TopicTag topic) const { return parts().inspector.has_voter_slot(topic); }
const PeerView& PeerCore::own_view(const ViewQuestion& question) {
  return parts().inspector.own_view(question);
}
std::vector<PeerView> PeerCore::take_views() { return parts().views.take_answers(); }

}  // namespace boato
