// SPDX-License-Identifier: Apache-2.0
#include "node/host/host.hpp"

#include <boato/version.hpp>

#include "node/host/base/clock.hpp"
#include "node/host/config/key_print.hpp"
#include "node/host/inspect/health_metrics.hpp"
#include "node/host/inspect/routing_metrics.hpp"
#include "node/host/keys/key_service.hpp"
#include "node/host/storage/nodes_file.hpp"
#include "node/host/topics/older_replicas.hpp"
#include "node/util/units.hpp"
#include "overlay/base/text.hpp"
#include "overlay/core/outbox/outbox_log.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/records.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <functional>

namespace boato {
namespace {

constexpr Duration tick_interval = std::chrono::milliseconds{100};

Key32 entropy() {
  Key32 key;
  randombytes_buf(key.data(), key.size());
  return key;
}

NodeRole role_of(const HostParts& parts) {
  if (parts.options.role == Role::guest || parts.settings.leaf) return NodeRole::program;
  if (parts.settings.storage) return *parts.settings.storage ? NodeRole::storage : NodeRole::relay;
  return parts.store_folder.empty() ? NodeRole::program : NodeRole::storage;
}

std::uint64_t seed() {
  std::uint64_t value = 0;
  randombytes_buf(&value, sizeof value);
  return value;
}

}  // namespace

// The host's side of overlay/effects/effects.hpp. Deliveries wait until all notices are known, since a notice
// may name the topic they are for.
struct Host::Effects {
  Host& host;
  mutable std::size_t dispatched = 0;
  void on_send(LinkId link, Flow flow, Bytes envelope, EventRef body) const {
    host.network_->send(host.now_, link, flow, envelope, std::move(body));
  }
  void on_deliver(Delivery&& delivery) const { host.deliveries_.emplace_back(std::move(delivery)); }
  void on_gap(const GapNotice& gap) const { host.deliveries_.emplace_back(gap); }
  void on_notice(TopicNotice&& notice) const {
    host.state_log_->on_notice(host.now_, notice);
    host.node_log_->on_notice(host.now_, notice);
    host.reporter_->on_notice(host.now_, notice);
    // Subscribers get the events of the former contract before they are told of the new one.
    if (notice.kind == TopicNotice::Kind::moved) dispatch_until(leading_gaps() + notice.deliveries_before);
    if (notice.reader != ReaderId{} || notice.kind == TopicNotice::Kind::live)
      host.deliveries_.emplace_back(std::move(notice));  // behind the events it speaks of
    else
      tell(notice);
  }
  void on_taken(const TakenNotice& taken) const {
    if (taken.holders == 0) host.report_.unstored += taken.last.raw() - taken.first.raw() + 1;
    host.topics_->on_acknowledged(taken);
  }
  void on_ordered(const OrderedNotice& ordered) const {
    host.topics_->on_ordered(ordered);
    host.queues_->on_ordered(host.now_, ordered);
  }
  void on_persist(Persist&& batch) const { host.store_->persist(std::move(batch)); }
  void on_read(const ReadWish& wish) const { host.store_->read(wish); }
  void on_dial(const DialWish& wish) const {
    host.state_log_->on_dial(host.now_, wish);
    host.seeds_->on_dial(host.now_, wish);
    host.network_->dial(host.now_, wish);
  }
  void on_close(LinkId link, CloseReason why) const { host.network_->close(host.now_, link, why); }
  void on_note(const Note& note) const { host.counts_[static_cast<std::size_t>(note.counter)] += note.n; }
  void on_drop(const Drop& drop) const { host.note_drop(drop); }
  void flush() const {
    dispatch_until(host.deliveries_.size());
    host.deliveries_.clear();
  }
  // The gap notices of readers precede all deliveries of a drain.
  [[nodiscard]] std::size_t leading_gaps() const {
    return static_cast<std::size_t>(std::ranges::count_if(host.deliveries_, [](const auto& item) {
      const auto* notice = std::get_if<TopicNotice>(&item);
      return notice && notice->kind == TopicNotice::Kind::absent;
    }));
  }
  void dispatch_until(std::size_t end) const {
    while (dispatched < end) {
      auto& item = host.deliveries_[dispatched++];
      if (auto* delivery = std::get_if<Delivery>(&item))
        tell(*delivery);
      else if (auto* notice = std::get_if<TopicNotice>(&item))
        tell(*notice);
      else
        tell(*std::get_if<GapNotice>(&item));
    }
  }
  void tell(const Delivery& delivery) const {
    if (host.keys_->server().on_delivery(delivery)) return;
    if (!host.queues_->on_delivery(host.now_, delivery)) host.topics_->on_delivery(delivery);
  }
  void tell(const TopicNotice& notice) const {
    if (host.keys_->server().on_notice(host.now_, notice)) return;
    if (!host.queues_->on_notice(notice)) host.topics_->on_notice(host.now_, notice);
  }
  void tell(const GapNotice& gap) const {
    if (host.keys_->server().on_gap(gap) || host.queues_->on_gap(gap)) return;
    const std::uint64_t events = gap.last.raw() - gap.first.raw() + 1;
    host.log_->line(host.now_, LinkId{}, "gap.lost", {.level = "warn", .peer = &gap.publisher, .n = events});
    host.topics_->on_gap(gap);
  }
};

NetworkId network_id(const Crypto& crypto, std::string_view name) {
  return NetworkId{crypto.hash(personal("boato/1 network"), std::array{bytes(name)}).raw};
}

Host::Host(HostParts parts) : parts_{std::move(parts)}, common_{parts_.common} {
  const Crypto& crypto = fast_crypto();
  common_->host = this;
  common_->read_budget = std::make_shared<ReadBudget>(parts_.options.memory_max / 4);
  parts_.settings.core.past.budget = common_->read_budget.get();
  const Identity& identity = parts_.secrets->identity;
  self_.network = network_id(crypto, parts_.options.network);
  self_.id = identity.id;
  self_.incarnation = identity.incarnation;
  self_.name = common_->name;
  self_.attributes = parts_.attributes;
  self_.crypto = &crypto;
  self_.secret = &identity.secret;
  self_.flags = wire::release_flags;
  self_.role = role_of(parts_);
  self_.has_folder = !parts_.catalog_path.empty();
  self_.release = version;
  print_keys();
  now_ = monotonic_now();
  follow_wall_clock();
  if (parts_.options.role == Role::guest) self_.flags |= wire::flag_guest;
  if (parts_.settings.leaf) self_.flags |= wire::leaf_flags;
  common_->is_leaf = self_.is_leaf();
  if (parts_.options.listen.empty()) self_.flags |= wire::flag_no_inbound;
  if (parts_.settings.core.relay.enabled && parts_.options.role != Role::guest)
    self_.flags |= wire::flag_relay;

  records_ = std::make_unique<RecordPool>(crypto, self_.network);
  knocks_ = std::make_unique<KnockFilter>(crypto, entropy());
  log_ = std::make_unique<HostLog>(parts_.options.log, common_->delivery);
}

Host::~Host() {
  if (loop_ && loop_->started()) close(Duration{0});
  requests_.reset();
  reports_.reset();
  reporter_.reset();
  inspector_.reset();
  queues_.reset();
  topics_.reset();
  network_.reset();
  core_.reset();
  loop_.reset();
  common_->outboxes->drop_spares();
}

Result<void> Host::start() {
  loop_ = Loop::make({common_, &common_->inbox}, [this] { now_ = monotonic_now(); });
  if (!loop_) return Error{Errc::internal, "the event loop could not be created"};
  now_ = monotonic_now();
  if (auto opened = open_store(); !opened) return opened;
  core_ =
      std::make_unique<PeerCore>(parts_.settings.core, self_, common_->home->slabs(), *records_, Rng{seed()});

  if (store_) {
    core_->recover(now_, std::move(store_->state()), store_->ensure_created());
    store_->start({[this](const Persisted& answer) { core_->on_persisted(monotonic_now(), answer); },
                   [this] {
                     store_->tick(now_, *log_);
                     core_->on_store_failed(monotonic_now());
                   },
                   std::bind_front(&Host::on_read, this)});
  }
  const auto remembers_peers = open_catalog();
  if (!remembers_peers) return remembers_peers.error();
  healing_.emplace(*core_, *log_);
  if (store_)
    if (auto usable = refill_.emplace(*core_, *store_, *log_, parts_.options.data_dir).start(now_); !usable)
      return usable;

  access_ =
      std::make_unique<AccessKeeper>(*core_, parts_.settings, common_->rights, *log_, parts_.access_path);
  if (auto loaded = access_->load(); !loaded) return loaded;
  state_log_ = std::make_unique<StateLog>(now_, *core_, *log_);
  node_log_ = std::make_unique<NodeLog>(*core_, *log_);
  log_->set_names([this](const PeerId& peer) {
    const NodeEntry* node = core_ ? core_->nodes().find(peer) : nullptr;
    return node ? std::string_view{node->name} : std::string_view{};
  });

  LinkSetup& setup = parts_.secrets->link;
  setup.crypto = self_.crypto;
  setup.features = feature_interleaving | (self_.crypto->aes ? feature_aes_gcm : 0);
  setup.identity = &parts_.secrets->identity;
  setup.network = self_.network;
  setup.limits = parts_.settings.link;
  setup.slabs = &common_->home->slabs();
  setup.knocks = knocks_.get();
  core_->secure_relayed_links(setup, entropy());
  network_ =
      std::make_unique<Network>(Network::Parts{&loop_->native(), &parts_.settings, core_.get(), log_.get(),
                                               [this] { now_ = monotonic_now(), carry_out(); }, entropy,
                                               [this](const Drop& drop) { note_drop(drop); }},
                                setup);
  topics_ = std::make_unique<LocalTopics>(*common_, *core_, *log_, drops_);
  queues_ = std::make_unique<LocalQueues>(common_, *core_, *topics_, *log_, parts_.options.memory_max,
                                          [this](TopicTag tag) { return lacks_room(tag); });
  keys_ = std::make_unique<KeyService>(*core_, parts_.options.memory_max / 2);
  inspector_ = std::make_unique<HostInspector>(*common_, *core_, *network_, topics_->subscriptions(), drops_,
                                               counts_, addresses_);
  device_.emplace(*common_, *core_, *network_, *log_);
  reporter_ =
      std::make_unique<NodeReporter>(*core_, *device_, *network_, *queues_, store_.get(), *healing_, counts_);
  const Settings& settings = parts_.settings;
  reporter_->set_founds_alone(self_.role == NodeRole::storage && settings.join.empty() &&
                              settings.core.fleet.expect < 2);
  reporter_->set_limit_source([this] { return tight_limits(); });
  reports_ =
      std::make_unique<ReportExchange>(*core_, std::bind_front(&NodeReporter::answer, reporter_.get()));
  requests_ = std::make_unique<LocalRequests>(common_, *core_, Rng{seed()});

  if (auto opened = open_network(*remembers_peers); !opened) return opened;
  timer_ = loop_->after(tick_interval, [] {});  // it only causes a turn
  tick_timer_ = loop_->every(tick_interval, [this] { tick(); });
  common_->home->on_pressure([common = common_.get()] { common->inbox.wake(); });
  loop_->start([this] { run(); });
  return {};
}

// A node that does not store opens its store for its outbox, or to hand over what that still holds.
Result<void> Host::open_store() {
  if (parts_.store_folder.empty()) return {};
  auto store = HostStore::open(parts_.store_folder, self_.incarnation.raw(), common_->inbox);
  if (!store) return store.error();
  const Settings& settings = parts_.settings;
  const bool stores = self_.role == NodeRole::storage, is_damaged = !(*store)->damage().empty();
  const bool has_replicas = !std::ranges::all_of((*store)->state(), OutboxLog::is_one);
  if (settings.leaf && has_replicas)
    return Error{Errc::bad_config, parts_.store_folder +
                                       " holds replicas, which a leaf cannot keep: run this node with "
                                       "node.storage = false until it has handed them over"};
  if (stores || has_replicas || (is_damaged && !settings.leaf)) self_.flags |= wire::flag_storage;
  if (!stores && !has_replicas && settings.outbox) {
    self_.flags |= wire::flag_outbox;
    common_->disk_outbox.enable(settings.core.outbox_bytes_max, settings.core.outbox_drops_oldest);
  }
  if (stores || settings.outbox || is_damaged || !(*store)->state().empty()) store_ = std::move(*store);
  return {};
}

void Host::on_read(const HostStore::Read& read) {
  if (read.wish.reader == OutboxLog::export_reader && read.wish.to == LinkId{}) {
    for (const auto& [wish, result] : exports_)
      if (wish.topic == read.wish.topic && wish.ranges == read.wish.ranges) *result = read;
    std::erase_if(exports_, [](const auto& entry) { return entry.second->has_value(); });
    return;
  }
  ReadAnswer answer = read.answer;
  // A slab of the pool could be many times larger than its batch.
  for (const auto& bytes : read.batches) {
    const SlabRef slab{SlabPool::make_exact(bytes.size())};
    std::ranges::copy(bytes, slab.data());
    answer.batches.push_back(slab.slice(0, slab.capacity()));
  }
  core_->on_read(monotonic_now(), read.wish, answer);
}

std::shared_ptr<std::optional<HostStore::Read>> Host::read_outbox(TopicTag topic, const EventId& after) {
  const auto wish = core_->read_outbox(topic, Incarnation{after.incarnation}, Seq{after.seq});
  if (!wish) return nullptr;
  return exports_.emplace_back(*wish, std::make_shared<std::optional<HostStore::Read>>()).second;
}

Result<bool> Host::open_catalog() {
  if (parts_.catalog_path.empty()) return false;
  auto catalog = read_catalog(parts_.catalog_path);
  if (!catalog) return catalog.error();
  auto fleet = read_nodes_file(parts_.nodes_path);
  if (!fleet) return fleet.error();
  const bool remembers_peers = !catalog->peers.empty();
  core_->remember(now_, catalog->declarations, catalog->peers);
  core_->restore_fleet(now_, *fleet);
  catalog_ = std::make_unique<CatalogKeeper>(loop_->native(), *log_, parts_.catalog_path, std::move(*catalog),
                                             parts_.nodes_path, std::move(*fleet));
  return remembers_peers;
}

void Host::store_state() {
  if (!catalog_) return;
  catalog_->update(now_, *core_);
  if (std::exchange(stored_state_, catalog_->stored_revision()) == stored_state_) return;
  core_->on_state_stored(now_, stored_state_);
  carry_out();
  again_ = true;
}

void Host::print_keys() {
  const LinkSetup& link = parts_.secrets->link;
  key_prints_ = link.network_key ? fingerprint(*link.network_key) : "";
  if (link.previous_key) key_prints_ += ',' + fingerprint(*link.previous_key);
  self_.key_prints = key_prints_;
}

Result<void> Host::open_network(bool remembers_peers) {
  const Settings& settings = parts_.settings;
  std::vector<Address> listeners;
  for (const Endpoint& endpoint : settings.listen) {
    const bool shares_port =
        endpoint.port != 0 && std::ranges::any_of(settings.listen, [&](const Endpoint& other) {
          return other.port == endpoint.port && is_v4(*other.address);
        });
    const auto real = network_->listen(*endpoint.address, shares_port);
    if (!real) return real.error();
    common_->addresses.push_back(to_text(*real));
    listeners.push_back(*real);
  }
  seeds_ = std::make_unique<SeedList>(settings.join, *core_, *network_);
  own_addresses_ = std::make_unique<OwnAddresses>(settings, std::move(listeners), *core_, *network_, *log_);
  advertise(own_addresses_->update(now_, seeds_->addresses(), true));
  monitor_ =
      std::make_unique<NetworkMonitor>(now_, settings, remembers_peers, *core_, *network_, *seeds_, *log_);
  if (!settings.discover) return {};

  start_discovery();
  discovering_until_ = now_ + std::chrono::seconds{1};
  return discovery_->check();
}

void Host::start_discovery() {
  const LinkSetup& link = parts_.secrets->link;
  std::vector<Key32> keys{beacon_key(*self_.crypto, self_.network, link.network_key)};
  if (link.previous_key) keys.push_back(beacon_key(*self_.crypto, self_.network, link.previous_key));
  discovery_ = std::make_unique<Discovery>(*core_, own_addresses_->facts(), std::move(keys));
}

Result<bool> Host::reload_network_keys() {
  if (parts_.options.network_key_file.empty()) return false;  // the key of an invitation stays
  auto fresh = Secrets::make();
  if (!fresh) return fresh.error();
  if (const auto read = (*fresh)->read_network_keys(parts_.options.network_key_file); !read)
    return read.error();
  LinkSetup &link = parts_.secrets->link, &wanted = (*fresh)->link;
  if (link.network_key == wanted.network_key && link.previous_key == wanted.previous_key) return false;
  if (link.previous_key) wipe(link.previous_key->data(), link.previous_key->size());
  link.network_key = wanted.network_key;
  link.previous_key = wanted.previous_key;
  network_->on_keys_changed();
  print_keys();
  core_->on_keys_changed(now_);
  if (discovery_) start_discovery();
  return true;
}

std::vector<Metric> Host::metrics() {
  std::vector<Metric> all = inspector_->metrics();
  std::vector<TopicView> topics = core_->topics();
  device_->add_metrics(now_, all);
  add_routing_metrics(topics, topics_->subscriptions(), all);
  add_health_metrics(*core_, common_->timings, store_.get(), std::move(topics), all);
  return all;
}

void Host::advertise(const wire::AddressList& addresses) {
  self_.addresses = addresses;
  addresses_.assign(addresses.begin(), addresses.end());
  network_->sign_peer_record(self_);
}

// A topic nobody has told us of has no name here: whoever makes tags up fills no rows with them.
void Host::note_drop(const Drop& drop) {
  const TopicRecord* record = drop.topic == TopicTag{} ? nullptr : core_->directory().find(drop.topic);
  const std::string_view topic = record ? std::string_view{record->name} : std::string_view{};
  drops_.add(drop.reason, topic, drop.peer, drop.n);
  const PeerId* peer = drop.peer == PeerId{} ? nullptr : &drop.peer;
  log_->debug(now_, "drop", {.peer = peer, .topic = topic, .reason = to_string(drop.reason), .n = drop.n});
  if (drop.reason == DropReason::forged)
    log_->line(now_, LinkId{}, "peer.banned",
               {.level = "warn", .peer = peer, .reason = "it sent a bad signature"});
  if (drop.reason == DropReason::unconfirmed)
    log_->line(now_, LinkId{}, "gap.unconfirmed",
               {.level = "warn",
                .peer = peer,
                .topic = topic,
                .reason = "only one member has spoken of these events, and nobody has them",
                .n = drop.n});
  if (drop.reason == DropReason::forged && record)
    common_->refusals.add(record->name,
                          Error{Errc::not_allowed, "invalid signature in data from " + to_text(drop.peer)});
}

void Host::run() {
  now_ = monotonic_now();
  core_->start(now_, seeds_->addresses());
  log_->line(now_, LinkId{}, "node.ready", {.peer = &self_.id});
  note_joined();
  const auto turns = [this] {
    turn();
    turn();  // the end of a turn can leave work for its earlier steps
    return phase_ != Phase::ended;
  };
  // An executor is the application's code. It may need a lock that the publishing thread holds.
  DeliveryThread& delivery = *common_->delivery;
  common_->loop.run(loop_->native(), loop_->native_wake(), turns,
                    {[&] { return delivery.has_loop_handlers(); }, [&] { delivery.run_loop_handlers(); }},
                    !delivery.has_executor());
  delivery.end_loop_handlers();
  end();
}

// Smaller differences come from reading the two clocks one after the other.
void Host::follow_wall_clock() {
  constexpr std::uint64_t step_least_us = 100'000;
  const std::uint64_t started_us =
      wall_now_us() - static_cast<std::uint64_t>(now_.time_since_epoch().count());
  if (started_us - self_.started_us + step_least_us > 2 * step_least_us) self_.started_us = started_us;
}

void Host::turn() {
  if (phase_ == Phase::ended) return;
  now_ = monotonic_now();
  follow_wall_clock();
  again_ = false;
  if (core_->next_deadline() <= now_) core_->on_deadline(now_);
  carry_out();
  if (const std::size_t revision = core_->links().revision() + core_->nodes().revision() + 1;
      std::exchange(links_seen_, revision) != revision)
    common_->has_older_replicas = has_older_replicas(core_->nodes(), core_->links());
  route_direct();
  if (topics_->process_pending(now_)) carry_out();
  queues_->run(now_);
  requests_->step(now_);
  reports_->step(now_);
  keys_->step(now_);
  if (topics_->publish(now_)) again_ = true;
  carry_out();
  access_->update(now_);
  if (access_->grants().step(now_)) {
    topics_->end_forbidden(now_);
    queues_->end_forbidden();
    requests_->end_forbidden(now_);
    carry_out();
  }
  topics_->follow_grants(now_);
  inspector_->collect_responses(now_);
  store_state();
  // Writing tells the core how much waits, and links that break are told: both may answer.
  for (int round = 0; round < 4; ++round) {
    network_->flush(now_);
    if (!core_->has_effects() && !network_->report(now_)) break;
    carry_out();
  }
  device_->update(now_);
  topics_->wake();
  if (calls_.resume_due(now_)) again_ = true;
  common_->home->collect();
  note_joined();
  step_close();
  if (again_ || (self_.is_leaf() && core_->has_effects()) || core_->has_direct() ||
      queues_->next_deadline() <= now_)
    common_->inbox.wake();
  arm();
}

StoreStatus Host::store_status() const {
  StoreStatus status = store_ ? store_->status() : StoreStatus{};
  status.healing = healing_->replicas();
  return status;
}

bool Host::lacks_room(TopicTag topic) const {
  const TopicRecord* record = core_->directory().find(topic);
  if (record && record->contract.durability == Durability::disk) return store_ && store_->lacks_room();
  return core_->memory_lacks_room();
}

TightLimits Host::tight_limits() const {
  const Settings& settings = parts_.settings;
  TightLimits limits = core_->tight_limits();
  const std::size_t leaves = std::min(core_->leaves().size(), network_->links());
  limits.check("links (limits.links_max)", network_->links() - leaves, settings.links_max);
  limits.check("leaves (limits.leaves_max)", leaves, settings.leaf_links_max);
  limits.check("subscriptions (limits.subscriptions_max)", topics_->subscriptions().feeds().size(),
               settings.subscriptions_max);
  limits.check("bytes in the outbox (outbox.bytes_max)", core_->outbox_bytes(),
               settings.core.outbox_bytes_max);
  limits.check("indexed keys (node.memory_max)", keys_->server().keys(), keys_->server().keys_max());
  limits.check("bytes for readers (node.memory_max)", common_->read_budget->used,
               common_->read_budget->bytes_max);
  DescriptorWatch::check_limit(limits);
  return limits;
}

void Host::route_direct() {
  for (const DirectMessage& message : core_->take_direct())
    if (!requests_->on_direct(now_, message) && !queues_->on_direct(now_, message) &&
        !topics_->on_direct(now_, message) && !reports_->on_direct(now_, message) &&
        !keys_->on_direct(now_, message))
      note_drop({DropReason::unknown_kind, message.topic, message.from, 1});
}

void Host::carry_out() {
  // Two peers in ill agreement could answer each other's answers for ever; the rest waits for the next turn.
  for (int round = 0; round < 64; ++round) {
    const Effects effects{*this};
    const bool any = core_->has_effects();
    if (any) {
      core_->drain(effects);
      effects.flush();
    }
    if (!network_->report(now_) && !any) return;
  }
  again_ = true;
}

Result<void, Errc> Host::remove_topic(std::string_view name) {
  auto removed = core_->remove_topic(now_, name);
  again_ = again_ || core_->has_effects();  // The turn may have flushed the links already.
  carry_out();
  return removed;
}

void Host::arm() {
  if (phase_ == Phase::ended) return;
  const Time due =
      std::min({core_->next_deadline(), queues_->next_deadline(), requests_->next_deadline(),
                reports_->next_deadline(), keys_->next_deadline(), calls_.next_deadline(), hand_over_at_});
  if (armed_ <= due && armed_ > now_) return;  // a timer that comes too early costs one empty turn
  armed_ = due;
  if (due != never) Loop::restart(timer_, due - now_);
}

void Host::tick() {
  now_ = monotonic_now();
  network_->tick(now_);
  inspector_->on_tick(now_);
  descriptors_.tick(now_, *log_);
  if (store_) store_->tick(now_, *log_);
  if ((self_.flags & wire::flag_outbox) != 0)
    common_->disk_outbox.set_writable(store_->status().reason.empty());
  if (phase_ != Phase::running) return;
  if (refill_) {
    refill_->tick(now_);
    healing_->tick(now_);
  }
  const bool seeds_changed = seeds_->tick(now_);
  const wire::AddressList addresses = own_addresses_->update(now_, seeds_->addresses(), seeds_changed);
  if (addresses != self_.addresses) {
    advertise(addresses);
    core_->on_addresses(now_);
    std::string text;
    for (const Address& address : addresses) text += (text.empty() ? "" : ",") + to_text(address);
    log_->line(now_, LinkId{}, "address.changed", {.address = text});
  }
  if (discovery_) discovery_->tick(now_);
  monitor_->tick(now_);
  state_log_->tick(now_);
  node_log_->tick(now_);
  reporter_->tick(now_);
  common_->timings.stored.trim(now_);
  common_->timings.ordered.trim(now_);
  std::lock_guard lock{mutex_};
  if (!joined_) causes_ = seeds_->failures();
}

void Host::start_address_check() {
  network_->expect_checks(now_ + AddressChecks::check_within);
  core_->address_checks().start(now_);
}

void Host::note_joined() {
  const bool alone = parts_.settings.join.empty();
  const bool joined =
      !core_->membership().active().empty() || (alone && core_->joined() && now_ >= discovering_until_);
  if (!joined) return;
  access_->update(now_);  // the first neighbour has sent this peer's grant
  std::lock_guard lock{mutex_};
  if (joined_) return;
  joined_ = true;
  changed_.notify_all();
  if (!alone) log_->line(now_, LinkId{}, "join.ok", {.n = network_->links()});
}

Result<void> Host::ready(Duration within) {
  std::unique_lock lock{mutex_};
  changed_.wait_until(lock, std::chrono::steady_clock::now() + bounded(within),
                      [this] { return joined_ || ended_; });
  if (joined_) return {};
  if (ended_) return Error{Errc::closed, "the peer is closed"};
  if (causes_.empty())
    return Error{Errc::timeout, "no peer listed in `join` has accepted this peer yet; it keeps trying"};
  return Error{Errc::unreachable, "no peer listed in `join` can be reached: " + causes_};
}

}  // namespace boato
