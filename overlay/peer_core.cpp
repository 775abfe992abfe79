// SPDX-License-Identifier: Apache-2.0
#include "overlay/peer_core.hpp"

#include "overlay/core/access/read_guard.hpp"
#include "overlay/core/base/address_evidence.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/core_parts.hpp"
#include "overlay/core/replicas/stored_announcements.hpp"
#include "overlay/core/replicas/topic_sealing.hpp"
#include "overlay/membership/amendments.hpp"
#include "overlay/membership/log_start.hpp"
#include "overlay/membership/placement_rule.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/roster_machine.hpp"

namespace boato {

// Mutable access to the parts for one call. The edited topics are rescheduled on every way out of the call.
class PeerCore::Step {
 public:
  Step(CoreParts& parts, Time now) : parts_{parts}, now_{now} {}
  ~Step() { parts_.topics.reschedule(now_); }
  Step(const Step&) = delete;
  Step& operator=(const Step&) = delete;

  CoreParts* operator->() const { return &parts_; }

 private:
  CoreParts& parts_;
  Time now_;
};

PeerCore::Step PeerCore::step(Time now) {
  parts_->begin_step(now);
  return {*parts_, now};
}
PeerCore::Step PeerCore::step() { return {*parts_, parts_->last_step()}; }

PeerCore::PeerCore(const CoreConfig& config, const Self& self, SlabPool& slabs, RecordPool& records, Rng rng)
    : parts_{std::make_unique<CoreParts>(config, self, slabs, records, rng)} {}

PeerCore::~PeerCore() = default;

Effects& PeerCore::prepare_effects() {
  const Step core = step();
  core->prepare_effects();
  return core->peer.fx;
}

void PeerCore::end_iteration() { step()->router.end_iteration(); }
bool PeerCore::has_effects() const { return parts().has_effects(); }
Time PeerCore::next_deadline() const { return parts().next_deadline(); }
void PeerCore::on_deadline(Time now) { step(now)->on_deadline(now); }
void PeerCore::check_invariants() const { parts().check_invariants(); }

void PeerCore::secure_relayed_links(const LinkSetup& setup, const Key32& entropy) {
  step()->relays.secure(setup, entropy);
}

bool PeerCore::relayed_links_flushed() const { return parts().relays.flushed(); }
std::vector<PeerId> PeerCore::relays_of(LinkId link) const { return parts().relays.relays_of(link); }
const Link* PeerCore::relayed_link(LinkId link) const { return parts().relays.relayed_link(link); }
RelayLoad PeerCore::relay_load() const { return parts().relays.load(); }

void PeerCore::remember(Time now, std::span<const std::vector<std::byte>> declarations,
                        std::span<const RememberedPeer> peers) {
  const Step core = step(now);
  for (const auto& statements : declarations) core->peer.directory.recover(now, statements);
  core->peer.reach.expect_guests(now);
  if (peers.empty()) return;
  core->peer.membership.add_remembered(now, with_ids(peers, core->peer.nodes));
  core->peer.reach.expect_neighbours(now);
}

void PeerCore::start(Time now, std::span<const Address> seeds) {
  const Step core = step(now);
  core->peer.started = now;
  core->channels.delete_removed_logs();
  core->opener.start(now);
  core->links.start(now);
  core->fleet.start(now, !seeds.empty());
  core->peer.membership.on_start(now, seeds, core->peer.fx);
  core->finish_step(now);
}

void PeerCore::add_seeds(Time now, std::span<const Address> seeds) {
  const Step core = step(now);
  core->peer.membership.add_seeds(now, seeds, core->peer.fx);
  core->finish_step(now);
}

void PeerCore::on_addresses(Time now) {
  const Step core = step(now);
  core->introductions.on_addresses_changed();
  core->rosters.on_addresses_changed(now);
  core->fleet.own().on_self_changed(now);
  core->finish_step(now);
}

void PeerCore::on_discovered(Time now, const wire::PeerSample& sample) {
  const Step core = step(now);
  core->peer.membership.on_discovered(now, sample, core->peer.fx);
  core->finish_step(now);
}

void PeerCore::on_link_up(Time now, const LinkUp& up) {
  const Step core = step(now);
  if (!core->relays.begin_move(now, up)) core->add_link(now, up);
}

void PeerCore::on_link_down(Time now, LinkId link, CloseReason why) {
  const Step core = step(now);
  if (core->remove_link(now, core->relays.on_connection_down(link), why)) core->finish_step(now);
}

void PeerCore::on_dial_failed(Time now, const DialWish& dial) {
  const Step core = step(now);
  if (core->relays.on_dial_failed(now, dial)) core->fail_dial(now, dial);
  core->finish_step(now);
}

void PeerCore::on_dial_connected(const DialWish& dial) { step()->relays.on_dial_connected(dial); }

void PeerCore::on_frame(Time now, LinkId link, Flow flow, const Frame& frame) {
  const Step core = step(now);
  if (core->relays.hold(now, link, flow, frame) ||
      core->router.on_frame(now, core->relays.link_of(link), frame))
    core->finish_step(now);
  if (core->relays.has_events()) core->apply_link_events(now);
}

void PeerCore::on_backlog(Time now, LinkId link, const LinkBacklog& backlog) {
  const Step core = step(now);
  core->links.on_backlog(now, core->relays.link_of(link), backlog);
}

void PeerCore::on_transfer(Time now, LinkId link, const LinkTransfer& transfer, Time heard_at) {
  const Step core = step(now);
  core->links.congestion().on_transfer(now, core->relays.link_of(link), transfer, heard_at);
}

void PeerCore::on_persisted(Time now, const Persisted& answer) {
  const Step core = step(now);
  core->storage.on_persisted(now, answer);
  core->router.on_persisted(now, answer.batch);
  core->finish_step(now);
}

void PeerCore::on_store_failed(Time now) {
  const Step core = step(now);
  core->storage.on_store_failed(now);
  core->finish_step(now);
}

std::optional<std::string> PeerCore::obstacle_to_refill(Time now, Time since) {
  const Step core = step(now);
  core->storage.disk_journal().mark_damaged();  // Two damaged replicas must not rely on each other.
  auto obstacle = core->fleet.stop_guard().obstacle_to_refill(now, since);
  core->finish_step(now);
  return obstacle;
}

void PeerCore::on_store_replaced(Time now, Incarnation store) {
  const Step core = step(now);
  core->opener.open_all(now);
  core->reconfigurator.on_store_replaced(now, store);
  core->outbox.on_store_replaced();
  core->finish_step(now);
}

void PeerCore::on_read(Time now, const ReadWish& wish, const ReadAnswer& answer) {
  const Step core = step(now);
  if (wish.ended) {
    if (TopicState* topic = core->topics.edit(wish.topic); topic && topic->replica())
      core->router.on_list_read(now, *topic, wish, answer);
    return core->finish_step(now);
  }
  if (wish.reader == OutboxLog::reader && wish.to == LinkId{}) {
    core->outbox.on_read(now, wish, answer);
    return core->finish_step(now);
  }
  TopicState* topic = core->topics.edit(wish.topic);
  if (!topic || !topic->replica()) return;
  if (wish.reader == LocalReplicas::reader ||
      (wish.reader == LocalReplicas::value_reader && wish.to == LinkId{}))
    return core->local_replicas.on_read(wish, answer);
  if (wish.reader == announcements_reader) {
    TopicState& ordered = topic->application_topic();
    if (const TopicRecord* record = core->peer.directory.find(ordered.tag)) {
      const std::vector<NumberedRun> runs = announced_runs_in(answer, *record, ordered.ordering->early);
      if (ordered.voter()) skip_announced_runs(*ordered.voter(), runs);
      core->delivery.on_stored_runs(now, ordered, runs);
    }
    return core->topics.schedule_sequencer(ordered);
  }
  if (wish.reader == LogRebuilder::reader && wish.to == LinkId{})
    core->channels.on_announcements(now, topic->application_topic(), answer);
  else if (wish.reader == OrderChannels::scan_reader)
    core->channels.on_scanned(now, *topic, wish.ranges.front(), answer);
  else if (!core->storage.on_read(now, *topic, wish, answer))
    return;
  core->finish_step(now);
}

void PeerCore::leave(Time now) {
  const Step core = step(now);
  core->peer.leaving = true;
  // A peer without links has no other effect that would flush the deferred writes.
  core->storage.disk_journal().end_deferral();
  core->peer.casts.tell_all(core->peer.fx);
  core->manager.leave_all(now);
  core->peer.membership.leave(now, core->peer.fx);
  core->finish_step(now);
}

Result<TopicTag, Errc> PeerCore::open_topic(Time now, std::string_view name,
                                            const std::optional<Contract>& contract, Use use,
                                            const Taking& taking) {
  const Step core = step(now);
  // The placement is an extension of the record, and no part of its contract.
  std::optional<Contract> terms = contract;
  const std::string place = terms ? std::exchange(terms->place, {}) : std::string{};
  // A new record takes effect at the end of the step. The topic must be open by then, or its opener would be
  // told that it has lost to that record.
  const bool creates = terms && core->manager.would_create_replicas(name, *terms, taking);
  const auto fail = [&](Errc error) {
    if (creates) core->finish_step(now);
    return error;
  };
  if (creates) {
    Contract placed = *terms;
    placed.place = place.empty() ? core->peer.config.fleet.place : place;
    if (const auto created = core->fleet.decider().create(now, name, placed); !created)
      return fail(created.error());
  }
  if (const TopicRecord* known = core->peer.directory.find(name);
      !place.empty() && terms->domain.empty() &&
      (!wire::has_replicas(*terms) || (known && !accepts_placement(*known, place))))
    return fail(wire::has_replicas(*terms) ? Errc::conflict : Errc::not_allowed);
  const auto tag = core->manager.open(now, name, terms, use, taking);
  if (!tag) return fail(tag.error());
  if (use == Use::publish) core->idle_streams.resume(now, *tag);
  core->leases.on_opened(now, *tag);
  core->finish_step(now);
  return tag;
}

std::vector<TopicTag> PeerCore::release_idle(Time now, std::span<const TopicTag> unused) {
  const Step core = step(now);
  std::vector<TopicTag> released = core->idle_streams.release(now, unused);
  if (!released.empty()) core->finish_step(now);
  return released;
}

Seq PeerCore::last_published(TopicTag tag) const {
  const TopicState* topic = parts().topics.find(tag);
  return topic ? parts().outbox.last_accepted(*topic) : Seq{};
}

Result<TopicTag, Errc> PeerCore::open_shadowed(Time now, std::string_view name, const Taking& taking) {
  const Step core = step(now);
  const auto tag = core->manager.open_carrier(now, name, std::nullopt, Use::subscribe, taking);
  if (tag) core->finish_step(now);
  return tag;
}

void PeerCore::close_topic(Time now, TopicTag topic, Use use, std::optional<Order> order) {
  const Step core = step(now);
  if (core->manager.close(now, topic, use, order)) core->finish_step(now);
}

Result<void, Errc> PeerCore::remove_topic(Time now, std::string_view name) {
  const Step core = step(now);
  const TopicRecord* record = core->peer.directory.find(name);
  NameDecider& decider = core->fleet.decider();
  if (!decider.is_removing(name)) {
    if (!record) return Errc::no_such;
    bool carries_others = false;
    core->peer.domains.each_in(name, [&](const TopicRecord&) { carries_others = true; });
    if (carries_others) return Errc::conflict;
  }
  const auto removed =
      decider.is_removing(name) || !record->replicas.empty()
          ? decider.remove(now, name)
          : core->peer.directory.remove(now, record->tag, core->peer.active_links(), core->peer.fx);
  core->finish_step(now);
  return removed;
}

void PeerCore::set_restored(Time now, RestoredTopic topic) {
  step(now)->peer.directory.set_restored(std::move(topic));
}

std::size_t PeerCore::count_replicas_for(Time now, std::string_view name, Contract contract) const {
  if (contract.place.empty()) contract.place = parts().peer.config.fleet.place;
  return parts().replicas.placer().choose_first(now, {}, name, contract).set.size();
}

bool PeerCore::has_catalog_of(Time now, const PeerId& other, Time since) {
  const Step core = step(now);
  const LinkInfo* link = core->peer.links.find(other);
  return link &&
         core->peer.directory.check_against(now, link->id, since, core->peer.fx) ==
             DirectoryCheck::Result::complete &&
         !core->access.is_fetching(link->id);
}

Result<void, Errc> PeerCore::update_topic(Time now, std::string_view name, const Contract& contract) {
  const Step core = step(now);
  const TopicRecord* record = core->peer.directory.find(name);
  if (!record) return Errc::no_such;
  if (record->implicit || !record->understood() || !record->contract.domain.empty() ||
      !wire::is_contract(contract) || !TopicManager::is_supported(contract) ||
      (!contract.place.empty() && record->replicas.empty()))
    return Errc::not_allowed;
  if (contract.place != placement_of(*record))
    core->peer.directory.configure(now, record->tag,
                                   sign_new_placement(core->peer.self, *record, contract.place),
                                   core->peer.active_links(), core->peer.fx);
  const bool was_compacted = is_compacted(record->contract);
  core->peer.directory.configure(now, record->tag, sign_update(core->peer.self, *record, contract),
                                 core->peer.active_links(), core->peer.fx);
  if (!was_compacted) seal_topic(now, core->peer, *record);
  core->finish_step(now);
  return {};
}

void PeerCore::seal_checkpoints(Time now, TopicTag tag) {
  const Step core = step(now);
  if (const TopicRecord* record = core->peer.directory.find(tag)) seal_topic(now, core->peer, *record);
  core->finish_step(now);
}

void PeerCore::raise_log_start(Time now, TopicTag tag, std::uint64_t generation, std::uint64_t first) {
  const Step core = step(now);
  const TopicRecord* record = core->peer.directory.find(tag);
  if (!record || log_start_of(*record) >= LogFloor{generation, first, first}) return;
  core->peer.directory.configure(now, tag, sign_log_start(core->peer.self, *record, generation, first),
                                 core->peer.active_links(), core->peer.fx);
  core->finish_step(now);
}

Result<void, Errc> PeerCore::recover_topic(Time now, std::string_view name, const PeerId& survivor) {
  const Step core = step(now);
  const TopicRecord* record = core->peer.directory.find(name);
  if (!record) return Errc::no_such;
  if (record->replicas.empty() || wire::recoveries_in(record->configuration()) >= wire::recoveries_max)
    return Errc::not_allowed;
  core->peer.directory.configure(now, record->tag, sign_recovery(core->peer.self, *record, survivor),
                                 core->peer.active_links(), core->peer.fx);
  core->finish_step(now);
  return {};
}

void PeerCore::open_replica(Time now, TopicTag topic) {
  const Step core = step(now);
  core->opener.open_now(now, topic);
  core->finish_step(now);
}

std::vector<HandoverStep> PeerCore::hand_over(Time now) {
  const Step core = step(now);
  core->opener.open_all(now);
  std::vector<HandoverStep> steps = core->handover.advance(now);
  core->finish_step(now);
  return steps;
}

void PeerCore::on_state_stored(Time now, std::uint64_t revision) {
  const Step core = step(now);
  core->fleet.on_stored(now, revision);
  core->finish_step(now);
}

void PeerCore::on_keys_changed(Time now) {
  const Step core = step(now);
  core->fleet.own().on_keys_changed(now);
  core->finish_step(now);
}

bool PeerCore::probe_node(Time now, const PeerId& id) {
  const Step core = step(now);
  const NodeEntry* node = core->peer.nodes.find(id);
  const bool is_open = node && core->fleet.watch().probe(now, *node);
  core->finish_step(now);
  return is_open;
}

Result<void, Errc> PeerCore::forget_node(Time now, const PeerId& id) {
  const Step core = step(now);
  const NodeEntry* node = core->peer.nodes.find(id);
  if (!node) return Errc::no_such;
  if (id == core->peer.self.id || core->peer.links.find(id)) return Errc::conflict;
  core->peer.nodes.forget_as_ended(now, *node);
  core->finish_step(now);
  return {};
}

std::vector<StopRisk> PeerCore::check_stop(Time now, const PeerId& node, Time since) {
  const Step core = step(now);
  std::vector<StopRisk> risks = core->fleet.stop_guard().check(now, node, since);
  core->finish_step(now);
  return risks;
}

std::vector<StopRisk> PeerCore::prepare_stop(Time now) {
  const Step core = step(now);
  core->fleet.own().set_phase(now, wire::NodePhase::stopping);
  core->opener.open_all(now);
  std::vector<StopRisk> risks = core->fleet.stop_guard().advance(now);
  core->finish_step(now);
  return risks;
}

// A node without a data folder returns under another id.
bool PeerCore::announce_stop(Time now) {
  const Step core = step(now);
  OwnNode& own = core->fleet.own();
  const bool returns = core->peer.self.has_folder && !core->handover.is_complete();
  const bool waits = own.phase() < wire::NodePhase::stopped && core->fleet.changes().delays_stop(now);
  if (!waits) own.set_phase(now, returns ? wire::NodePhase::stopped : wire::NodePhase::left);
  core->finish_step(now);
  return !waits && own.unstored().empty();
}

Result<void, Errc> PeerCore::set_interest(Time now, TopicTag topic, const FilterSummary& summary,
                                          std::string_view added) {
  const Step core = step(now);
  const auto result = core->rosters.set_interest(now, topic, summary, added);
  if (result) core->finish_step(now);
  return result;
}

Result<void, Errc> PeerCore::set_interest(Time now, TopicTag topic, std::string_view predicate) {
  const Step core = step(now);
  const auto result = core->rosters.set_interest(now, topic, predicate);
  if (result) core->finish_step(now);
  return result;
}

Result<void, Errc> PeerCore::subscribe_pattern(Time now, std::string_view pattern,
                                               std::optional<Order> order) {
  const Step core = step(now);
  const auto added = core->manager.subscribe_pattern(now, pattern, order);
  if (!added) return added.error();
  if (*added) core->finish_step(now);
  return {};
}

void PeerCore::unsubscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order) {
  const Step core = step(now);
  if (core->manager.unsubscribe_pattern(now, pattern, order)) core->finish_step(now);
}

void PeerCore::on_attributes(Time now) {
  const Step core = step(now);
  core->addressee.set_attributes(core->peer.self.attributes);
  core->rosters.on_attributes_changed(now);
  core->fleet.own().on_self_changed(now);
  core->finish_step(now);
}

Result<ReaderId, Errc> PeerCore::open_reader(Time now, TopicTag tag, PastStart start, std::string durable,
                                             std::string where) {
  const Step core = step(now);
  TopicState* topic = core->topics.edit(tag);
  if (!topic) return Errc::no_such;
  const auto reader = core->readers.open(now, *topic, std::move(start), std::move(durable), std::move(where));
  if (!reader) return reader;
  core->manager.apply_uses(now, *topic);
  core->finish_step(now);
  return reader;
}

Result<ReaderId, Errc> PeerCore::open_replay(Time now, TopicTag tag, const MissingEvents& missing,
                                             std::string where) {
  const Step core = step(now);
  TopicState* topic = core->topics.edit(tag);
  if (!topic) return Errc::no_such;
  const auto reader = core->readers.open_replay(now, *topic, missing, std::move(where));
  if (!reader) return reader;
  core->manager.apply_uses(now, *topic);
  core->finish_step(now);
  return reader;
}

void PeerCore::close_reader(Time now, TopicTag tag, ReaderId reader) {
  const Step core = step(now);
  TopicState* topic = core->topics.edit(tag);
  if (topic && topic->readers.find_numbered(reader)) {
    HistoryReaders::close_numbered(*topic, reader);
    core->manager.apply_uses(now, *topic);
    core->finish_step(now);
    topic = core->topics.edit(tag);
  }
  if (!topic || !core->readers.close(now, *topic, reader)) return;
  core->manager.apply_uses(now, *topic);
  core->finish_step(now);
}

void PeerCore::await_receipts(Time now, TopicTag tag, Seq upto) {
  const Step core = step(now);
  if (TopicState* topic = core->topics.edit(tag); topic && topic->multicast.await_receipts(upto))
    core->peer.casts.ask_for_taken(now, tag, core->peer.fx);
}

bool PeerCore::publish(Time now, TopicTag tag, wire::BatchBuilder& batch, Seq first) {
  const Step core = step(now);
  TopicState* topic = core->topics.edit(tag);
  if (!topic || !topic->role.takes_part()) return false;
  const bool published = core->outbox.takes(*topic) ? core->outbox.publish(now, *topic, batch, first)
                                                    : core->publisher.publish(now, *topic, batch, first);
  core->finish_step(now);
  return published;
}

bool PeerCore::preview(Time now, TopicTag topic, Bytes events, Seq first) {
  const Step core = step(now);
  if (!core->publisher.preview(topic, events, first)) return false;
  core->finish_step(now);
  return true;
}

bool PeerCore::send_direct(Time now, const PeerId& to, TopicTag topic, wire::Service service, Bytes body) {
  const Step core = step(now);
  if (core->direct.send(to, topic, service, body)) return true;
  core->finish_step(now);
  return false;
}

void PeerCore::dial_member(Time now, Bytes statement, bool is_likely_alive) {
  const Step core = step(now);
  core->direct.dial(now, statement, is_likely_alive);
  core->finish_step(now);
}

void PeerCore::announce_contact(Time now, TopicTag topic) {
  const Step core = step(now);
  if (const TopicState* state = core->topics.find(topic); state && state->role.joined())
    core->rosters.announce_contact(now, *state);
  core->finish_step(now);
}

std::map<TopicSlot, TopicTag> PeerCore::unreliable_topics() const {
  std::map<TopicSlot, TopicTag> tags;
  for (const auto& topic : parts().topics.all())
    if (topic->contract().reliability == Reliability::unreliable) tags.emplace(topic->slot, topic->tag);
  return tags;
}

void PeerCore::ask_view(Time now, const PeerId& peer, const wire::AddressList& addresses, std::uint32_t token,
                        const ViewQuestion& question) {
  const Step core = step(now);
  if (core->views.request(now, peer, addresses, token, question)) core->finish_step(now);
}

void PeerCore::set_roster(Time now, TopicTag tag, std::span<const MemberRecord* const> records) {
  const Step core = step(now);
  TopicState* topic = core->topics.edit(tag);
  BOATO_CHECK(topic != nullptr);
  topic->roster().set_members(now, records, core->peer.fx);
  core->rosters.apply_roster_changes(now, *topic);
}

void PeerCore::prefetch() const {
  constexpr std::size_t cache_line = 64;
  const auto memory = std::as_bytes(std::span{&parts(), 1});
  for (std::size_t offset = 0; offset < memory.size(); offset += cache_line)
    __builtin_prefetch(&memory[offset]);
}

bool PeerCore::topic_accepted(TopicTag tag) const {
  const TopicState* topic = parts().topics.find(tag);
  return topic && (topic->role.outside() || replicas_have_accepted(parts().peer, *topic));
}

void PeerCore::recover(Time now, std::vector<StoredTopic> stored, std::optional<Incarnation> made_by) {
  step(now)->outbox.recover(stored);
  step(now)->storage.recover(now, std::move(stored), made_by);
}
void PeerCore::restore_fleet(Time now, const SavedFleet& saved) { step(now)->fleet.restore(now, saved); }
SavedFleet PeerCore::saved_fleet() const { return parts().fleet.saved(); }
std::uint64_t PeerCore::state_revision() const { return parts().fleet.revision(); }
const NodeRegister& PeerCore::nodes() const { return parts().peer.nodes; }
bool PeerCore::knows_nodes() const { return joined() && parts().fleet.is_informed(); }
std::size_t PeerCore::replicas_at(const PeerId& node) const {
  return parts().replicas.placer().load_of(node);
}
bool PeerCore::is_old_copy() const { return parts().fleet.own().is_old_copy(); }
std::string PeerCore::obstacle_to(std::string_view name) const {
  return parts().fleet.decider().obstacle(name);
}
void PeerCore::remove_seed(const Address& seed) { step()->peer.membership.remove_seed(seed); }
const Introductions& PeerCore::introductions() const { return parts().introductions; }
IdentityWatch& PeerCore::identities() { return step()->identities; }
AddressChecks& PeerCore::address_checks() { return step()->checks; }
std::vector<UnreachableMember> PeerCore::unreachable(Time now) const {
  return unreachable_members(now, parts().peer, parts().topics);
}
AccessTable::Merge PeerCore::add_rule(Bytes statements) {
  return step()->access.add(parts().last_step(), statements);
}
void PeerCore::present_ticket(Bytes ticket) { step()->access.present_ticket(ticket); }
bool PeerCore::ask_for_rules(Time now, const PeerId& subject) {
  return step(now)->access.ask_for(now, subject);
}
std::uint64_t PeerCore::grants_erased_before_us() const {
  return parts().access.eraser().horizon_us(parts().last_step());
}
const ForeignAuthority& PeerCore::foreign_authority() const { return parts().access.foreign(); }
KeyExchange& PeerCore::key_exchange() { return step()->router.key_exchange(); }
const AccessTable& PeerCore::access() const { return parts().peer.access; }
bool PeerCore::may_publish(const TopicRecord& topic, const wire::BatchView& batch) const {
  return boato::may_publish(parts().last_step(), parts().peer, topic, batch);
}
bool PeerCore::supports(const Contract& contract) { return TopicManager::is_supported(contract); }
LookupState PeerCore::ask_about(Time now, std::string_view name, Time since) {
  const Step core = step(now);
  const LookupState state = core->names.poll(now, name, since);
  if ((state == LookupState::pending && self().is_leaf()) || !core->peer.fx.dials().empty())
    core->finish_step(now);
  return state;
}
bool PeerCore::is_out_of_touch(Time now) const { return parts().peer.reach.is_out_of_touch(now); }
Time PeerCore::in_touch_since() const { return parts().peer.reach.in_touch_since(); }
std::optional<PastPositions> PeerCore::past_positions(Time now, TopicTag tag, const PeerId& asker,
                                                      Time earliest, Time latest) const {
  const TopicState* topic = parts().topics.find(tag);
  if (!topic) return PastPositions{};
  if (!may_receive(now, parts().peer, asker, topic->name)) return std::nullopt;
  // This peer's own subscriptions are younger than its process, and so than all that its store had then.
  const Time least = asker == self().id ? parts().peer.started : Time::min();
  return positions_at(parts().peer, *topic, std::max(earliest, least), std::max(latest, least));
}
DeliveryStart PeerCore::delivery_start(TopicTag tag, ReaderId reader) const {
  const TopicState* topic = parts().topics.find(tag);
  if (!topic) return {};
  return reader == ReaderId{} ? delivery_start_of(*topic) : cursor_start_of(parts().peer, *topic, reader);
}
void PeerCore::join_roster(Time now, TopicTag tag) {
  const Step core = step(now);
  TopicState* topic = core->topics.edit(tag);
  if (!topic || !topic->role.outside()) return;
  topic->role.require_roster();
  core->manager.apply_uses(now, *topic);
  core->finish_step(now);
}
bool PeerCore::crowded() const { return parts().topics.crowded(); }
bool PeerCore::topics_full() const { return parts().topics.full(); }
void PeerCore::cancel_handover(Time now) { step(now)->handover.cancel(now); }
bool PeerCore::is_for_us(const wire::EventView& event) { return step()->addressee.is_meant(event); }
EventRef PeerCore::held(TopicTag topic, const StreamKey& stream, SeqRange range) const {
  return parts().inspector.cached_batch(topic, stream, range);
}
void PeerCore::set_room(Time now, TopicTag topic, ReaderId reader, bool room) {
  step(now)->readers.set_room(now, topic, reader, room);
}
void PeerCore::take(Time now, TopicTag topic, ReaderId reader, std::span<const StreamSpan> taken) {
  step(now)->readers.acknowledge(now, topic, reader, taken);
}
std::uint64_t PeerCore::save(Time now, TopicTag topic, ReaderId reader, bool forget) {
  return step(now)->readers.save(now, topic, reader, forget);
}
bool PeerCore::reader_ready(TopicTag topic, ReaderId reader) const {
  return parts().readers.position_is_durable(topic, reader);
}
bool PeerCore::announces_filters() const { return parts().peer.config.interest_routed; }
bool PeerCore::may_read(const PeerId& reader, TopicTag topic, Bytes batch) const {
  return boato::may_read(parts().last_step(), parts().peer, reader, topic, batch);
}
bool PeerCore::has_partial_readers(std::string_view carrier) const {
  return parts().partial_readers.exist(carrier);
}
const CursorKeeper* PeerCore::cursors(TopicTag tag) const {
  const TopicState* topic = parts().topics.find(tag);
  if (!topic || !topic->history_server || !topic->replication->is_whole() ||
      (topic->history_server->transfer && topic->history_server->transfer->number() == 0))
    return nullptr;
  return &topic->history_server->cursors;
}
Seq PeerCore::received_upto(TopicTag tag, const StreamKey& stream) const {
  const TopicState* topic = parts().topics.find(tag);
  const auto index = topic ? topic->streams.find(parts().peer.stream_tag(topic->id, stream)) : std::nullopt;
  return index ? topic->streams[*index].frontier() : Seq{};
}
bool PeerCore::saves() const { return parts().readers.has_unsaved_cursor(); }
bool PeerCore::has_room(TopicTag topic, bool for_little) const {
  if (const TopicState* open = parts().topics.find(topic); open && parts().outbox.takes(*open))
    return parts().outbox.has_room(*open, for_little);
  return parts().publisher.has_room(topic, for_little);
}
bool PeerCore::divides(TopicTag topic) const { return parts().publisher.divides(topic); }
void PeerCore::hash(std::span<wire::BatchBuilder* const> batches) const {
  wire::BatchBuilder::hash(*parts().peer.self.crypto, batches);
}
std::size_t PeerCore::meant(TopicTag topic, std::string_view where, const wire::EventView& event) {
  return step()->publisher.count_recipients(topic, where, event);
}
std::vector<PeerId> PeerCore::pick(TopicTag topic, Pick how, std::string_view where,
                                   const wire::EventView& event) {
  return step()->publisher.pick_recipients(topic, how, where, event);
}
std::uint64_t PeerCore::untaken_events(TopicTag topic) const {
  if (const TopicState* open = parts().topics.find(topic); open && parts().outbox.takes(*open))
    return parts().outbox.unsafe_events(topic);
  return parts().publisher.unacknowledged_events(topic);
}
bool PeerCore::should_stay(Time now) const {
  return parts().publisher.should_stay(now) || parts().outbox.is_nearly_done(now);
}

bool PeerCore::is_offline(Time now) const { return parts().peer.is_offline(now); }
bool PeerCore::knows_all_members(Time now, TopicTag topic) {
  if (!self().is_leaf()) return true;
  const Step core = step(now);
  const bool knows = core->uplink.knows_all_members(topic);
  core->finish_step(now);
  return knows;
}
std::vector<LinkId> PeerCore::leaves() const { return parts().record_feed.leaves(); }
std::uint64_t PeerCore::outbox_bytes() const { return parts().outbox.bytes(); }
std::vector<OutboxView> PeerCore::outbox() const { return parts().outbox.views(parts().last_step()); }
std::optional<ReadWish> PeerCore::read_outbox(TopicTag topic, Incarnation incarnation, Seq after) {
  return step()->outbox.read_after(topic, incarnation, after);
}
void PeerCore::discard_outbox(TopicTag topic) { step()->outbox.discard(parts().last_step(), topic); }

std::vector<DirectMessage> PeerCore::take_direct() { return step()->direct.take(); }
bool PeerCore::has_direct() const { return parts().direct.pending(); }
bool PeerCore::dial_failed(const PeerId& peer) const { return parts().direct.dial_failed(peer); }
LocalReplicas& PeerCore::local_replicas() { return step()->local_replicas; }
bool PeerCore::memory_lacks_room() const { return parts().storage.memory().lacks_room(); }
const Self& PeerCore::self() const { return parts().peer.self; }
const LinkTable& PeerCore::links() const { return parts().peer.links; }
void PeerCore::set_lag_test(std::function<bool(TopicTag)> lags) {
  step()->router.cache_trimmer().set_lag_test(std::move(lags));
}
VitalSigns PeerCore::signs(const VitalSigns& before) const {
  return vital_signs(parts().last_step(), parts().topics, before);
}
TightLimits PeerCore::tight_limits() const {
  TightLimits limits = find_tight_limits(parts().peer, parts().topics);
  const RamStore& memory = parts().storage.memory();
  limits.check("bytes of queues and logs in memory (node.memory_max)", memory.pinned_bytes(),
               memory.pinned_bytes_max());
  limits.check("patterns (limits.patterns_max)", parts().manager.pattern_count(),
               parts().peer.config.patterns_max);
  return limits;
}
const Membership& PeerCore::membership() const { return parts().peer.membership; }
const Directory& PeerCore::directory() const { return parts().peer.directory; }
const EventCache& PeerCore::cache() const { return parts().peer.cache; }
const Domains& PeerCore::domains() const { return parts().peer.domains; }
bool PeerCore::joined() const { return parts().peer.membership.joined(); }
bool PeerCore::settled() const { return parts().peer.bootstrapped(); }
Duration PeerCore::settle_within() const { return parts().peer.bootstrap_timeout(); }
bool PeerCore::topic_ready(TopicTag topic) const { return parts().topics.ready(topic); }
std::vector<Recovery> PeerCore::recoveries() const {
  return pending_recoveries(parts().last_step(), parts().peer, parts().topics);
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
  return step()->inspector.own_view(question);
}
std::vector<PeerView> PeerCore::take_views() { return step()->views.take_answers(); }

}  // namespace boato
