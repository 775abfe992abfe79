// SPDX-License-Identifier: Apache-2.0
#include "node/engine/engine.hpp"

#include "node/engine/topics/older_replicas.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/past/read_budget.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

namespace {

// The state of one queue may take about half of the peer's memory.
constexpr std::size_t memory_per_queue_entry = 256;

// Tells the application's threads what they check for themselves, and gives the core their budget for
// readers.
EngineSettings share_limits(PeerCommon& common, EngineSettings settings, const Self& self) {
  common.id = self.id;
  common.incarnation = self.incarnation;
  common.is_leaf = self.is_leaf();
  common.payload_max = settings.core.payload_max;
  common.home->set_payload_max(common.payload_max);
  common.cache_bytes_max = settings.core.cache.bytes_max;
  common.subscriptions_max = settings.subscriptions_max;
  common.outboxes = std::make_shared<OutboxHub>(*common.waker, settings.outbox_bytes_max);
  const AccessConfig& access = settings.core.access;
  if (access.publisher_events_per_s < AccessConfig{}.publisher_events_per_s ||
      access.publisher_bytes_per_s < AccessConfig{}.publisher_bytes_per_s)
    common.pace = std::make_unique<PublishPace>(access.publisher_events_per_s, access.publisher_bytes_per_s);
  common.read_budget = std::make_shared<ReadBudget>(settings.memory_max / 4);
  settings.core.past.budget = common.read_budget.get();
  settings.queues.state_entries_max = settings.memory_max / memory_per_queue_entry;
  return settings;
}

}  // namespace

// The engine's side of overlay/effects/effects.hpp.
struct Engine::Effects {
  Engine& engine;
  const Time& now = engine.now_;
  EngineObserver& observer = *engine.observer_;

  [[nodiscard]] LocalServices& informed() const {
    engine.has_news_ = true;
    return *engine.services_;
  }

  void on_send(LinkId link, Flow flow, Bytes envelope, EventRef body) const {
    engine.network_->send(now, link, flow, envelope, std::move(body));
  }
  void on_deliver(Delivery&& delivery) const { informed().on_delivery(std::move(delivery)); }
  void on_gap(const GapNotice& gap) const { informed().on_gap(gap); }
  void on_notice(TopicNotice&& notice) const {
    observer.on_notice(now, notice);
    informed().on_notice(now, std::move(notice));
  }
  void on_taken(const TakenNotice& taken) const {
    if (taken.holders == 0) engine.report_.unstored += taken.last.raw() - taken.first.raw() + 1;
    informed().topics().on_acknowledged(taken);
  }
  void on_ordered(const OrderedNotice& ordered) const { informed().on_ordered(now, ordered); }
  void on_persist(Persist&& batch) const { engine.store_->persist(std::move(batch)); }
  void on_read(const ReadWish& wish) const { engine.store_->read(wish); }
  void on_dial(const DialWish& wish) const {
    observer.on_dial(now, wish);
    engine.network_->dial(now, wish);
  }
  void on_close(LinkId link, CloseReason why) const { engine.network_->close(now, link, why); }
  void on_note(const Note& note) const { observer.on_note(note); }
  void on_drop(const Drop& drop) const { observer.on_drop(now, drop); }
};

Engine::Engine(std::shared_ptr<PeerCommon> common, EngineSettings settings, const Self& self,
               RecordPool& records, Rng rng)
    : common_{std::move(common)},
      settings_{share_limits(*common_, std::move(settings), self)},
      core_{std::make_unique<PeerCore>(settings_.core, self, common_->home->slabs(), records,
                                       rng.fork("core"))},
      access_{*core_, settings_.access, common_->rights, log_,
              [this](RuleFiles::Write how, std::string_view content) {
                return how == RuleFiles::Write::append ? store_->append_rules(content)
                                                       : store_->store_rules(content);
              }} {
  common_->engine = this;
  common_->home->on_pressure([waker = common_->waker] { waker->wake(); });
  services_.emplace(
      common_, *core_, log_, drops_, settings_.memory_max, settings_.queues,
      [this](TopicTag topic) { return lacks_room(topic); }, rng.fork("requests"));
  log_.set_names([this](const PeerId& peer) {
    const NodeEntry* node = core_ ? core_->nodes().find(peer) : nullptr;
    return node ? std::string_view{node->name} : std::string_view{};
  });
}

Engine::~Engine() {
  end();
  release();
}

void Engine::connect(NetworkPort& network, StorePort& store, EngineObserver& observer) {
  network_ = &network;
  store_ = &store;
  observer_ = &observer;
  queues().set_observer(observer);
}

bool Engine::turn() {
  if (has_closed()) return false;
  BOATO_CHECK(network_ != nullptr && !has_ended_ && !std::exchange(in_turn_, true));
  read_clock();
  again_ = false;
  if (core_->next_deadline() <= now_) core_->on_deadline(now_);
  carry_out();
  if (const std::uint64_t revision = core_->links().revision() + core_->nodes().revision() + 1;
      std::exchange(links_seen_, revision) != revision)
    common_->has_older_replicas = has_older_replicas(core_->nodes(), core_->links());
  route_direct();
  has_news_ = topics().process_pending(now_);
  if (has_news_) carry_out();
  observer_->step(now_);
  if (services_->step(now_)) again_ = true;
  carry_out();
  follow_rules();
  if (store_->store_state(now_)) {
    carry_out();
    again_ = true;
  }
  flush_links();
  share_state();
  topics().wake();
  if (calls_.resume_due(now_)) again_ = true;
  common_->home->collect();
  if (shutdown_ && shutdown_->step(now_)) again_ = true;
  in_turn_ = false;
  if (again_ || (common_->is_leaf && core_->has_effects()) || core_->has_direct() ||
      queues().next_deadline() <= now_)
    common_->waker->wake();
  return again_ || has_news_;
}

Time Engine::next_deadline() const {
  return std::min({core_->next_deadline(), services_->next_deadline(), observer_->next_deadline(),
                   calls_.next_deadline(), shutdown_ ? shutdown_->next_deadline() : never});
}

void Engine::carry_out() {
  // Two peers in ill agreement could answer each other's answers for ever; the rest waits for the next turn.
  for (int round = 0; round < 64; ++round) {
    const bool any = core_->has_effects();
    if (any) {
      core_->drain(Effects{*this});
      services_->flush(now_);
    }
    if (!network_->report(now_) && !any) return;
  }
  again_ = true;
}

void Engine::route_direct() {
  for (const DirectMessage& message : core_->take_direct())
    if (!services_->on_direct(now_, message) && !observer_->on_direct(now_, message))
      observer_->on_drop(now_, {DropReason::unknown_kind, message.topic, message.from, 1});
}

void Engine::follow_rules() {
  access_.update(now_);
  if (access_.grants().step(now_)) {
    services_->end_forbidden(now_);
    carry_out();
  }
  topics().follow_grants(now_);
}

// Writing tells the core how much waits, and links that break are told: both may answer.
void Engine::flush_links() {
  for (int round = 0; round < 4; ++round) {
    network_->flush(now_);
    if (!core_->has_effects() && !network_->report(now_)) break;
    carry_out();
  }
}

// The publishing threads of a device need to know whether it is offline, and how full its outbox is.
void Engine::share_state() {
  if ((core_->self().flags & (wire::flag_leaf | wire::flag_outbox)) == 0) return;
  common_->disk_outbox.set_bytes(core_->outbox_bytes());
  if (const bool offline = core_->is_offline(now_); common_->is_offline.exchange(offline) != offline)
    log_.line(now_, LinkId{}, offline ? "node.offline" : "node.online", {.level = offline ? "warn" : "info"});
}

bool Engine::lacks_room(TopicTag topic) const {
  const TopicRecord* record = core_->directory().find(topic);
  if (record && record->contract.durability == Durability::disk) return store_->lacks_room();
  return core_->memory_lacks_room();
}

Result<void, Errc> Engine::remove_topic(std::string_view name) {
  auto removed = core_->remove_topic(now_, name);
  again_ = again_ || core_->has_effects();  // The turn may have flushed the links already.
  carry_out();
  return removed;
}

void Engine::begin_close(Duration within) {
  if (shutdown_) return;
  shutdown_.emplace(read_clock(), within,
                    Shutdown::Parts{*core_, log_, *observer_, *network_, *services_, *store_, report_,
                                    settings_.flush_within, [this] { carry_out(); }});
}

void Engine::end() {
  if (std::exchange(has_ended_, true)) return;
  common_->outboxes->close();
  services_->close();
  calls_.cancel_all();
}

void Engine::release() {
  BOATO_CHECK(has_ended_);
  if (!core_) return;
  services_.reset();
  core_.reset();
  common_->outboxes->drop_spares();
  common_->home->close();
}

}  // namespace boato
