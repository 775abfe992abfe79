// SPDX-License-Identifier: Apache-2.0
#include "node/host/host.hpp"

#include "node/host/base/clock.hpp"
#include "node/host/topics/older_replicas.hpp"
#include "node/util/units.hpp"
#include "overlay/fleet/node_register.hpp"

#include <sodium.h>

#include <algorithm>

namespace boato {

namespace {

constexpr Duration tick_interval = std::chrono::milliseconds{100};

Key32 entropy() {
  Key32 key;
  randombytes_buf(key.data(), key.size());
  return key;
}

std::uint64_t seed() {
  std::uint64_t value = 0;
  randombytes_buf(&value, sizeof value);
  return value;
}

}  // namespace

// The host's side of overlay/effects/effects.hpp.
struct Host::Effects {
  Host& host;
  Network& network = host.connectivity_->network();
  void on_send(LinkId link, Flow flow, Bytes envelope, EventRef body) const {
    network.send(host.now_, link, flow, envelope, std::move(body));
  }
  void on_deliver(Delivery&& delivery) const { host.services_->on_delivery(std::move(delivery)); }
  void on_gap(const GapNotice& gap) const { host.services_->on_gap(gap); }
  void on_notice(TopicNotice&& notice) const {
    host.observers_->on_notice(host.now_, notice);
    host.services_->on_notice(host.now_, std::move(notice));
  }
  void on_taken(const TakenNotice& taken) const {
    if (taken.holders == 0) host.report_.unstored += taken.last.raw() - taken.first.raw() + 1;
    host.topics().on_acknowledged(taken);
  }
  void on_ordered(const OrderedNotice& ordered) const { host.services_->on_ordered(host.now_, ordered); }
  void on_persist(Persist&& batch) const { host.persistence_->store()->persist(std::move(batch)); }
  void on_read(const ReadWish& wish) const { host.persistence_->store()->read(wish); }
  void on_dial(const DialWish& wish) const {
    host.observers_->on_dial(host.now_, wish);
    host.connectivity_->seeds().on_dial(host.now_, wish);
    network.dial(host.now_, wish);
  }
  void on_close(LinkId link, CloseReason why) const { network.close(host.now_, link, why); }
  void on_note(const Note& note) const { host.observers_->on_note(note); }
  void on_drop(const Drop& drop) const { host.observers_->on_drop(host.now_, drop); }
};

Host::Host(HostParts parts) : parts_{std::move(parts)}, common_{parts_.common}, now_{monotonic_now()} {
  common_->host = this;
  common_->read_budget = std::make_shared<ReadBudget>(parts_.options.memory_max / 4);
  parts_.settings.core.past.budget = common_->read_budget.get();
  common_->is_leaf = own_.self().is_leaf();
  records_ = std::make_unique<RecordPool>(*own_.self().crypto, own_.self().network);
}

Host::~Host() {
  if (loop_ && loop_->started()) close(Duration{0});
  observers_.reset();
  services_.reset();
  connectivity_.reset();
  core_.reset();
  loop_.reset();
  common_->outboxes->drop_spares();
}

Result<void> Host::start() {
  loop_ = Loop::make({common_, &common_->inbox}, [this] { now_ = monotonic_now(); });
  if (!loop_) return Error{Errc::internal, "the event loop could not be created"};
  now_ = monotonic_now();
  auto store = open_own_store(parts_, own_);
  if (!store) return store.error();
  core_ = std::make_unique<PeerCore>(parts_.settings.core, own_.self(), common_->home->slabs(), *records_,
                                     Rng{seed()});
  const auto remembers_peers =
      persistence_.emplace(parts_, *core_, log_, std::move(*store)).load(now_, loop_->native());
  if (!remembers_peers) return remembers_peers.error();
  access_.emplace(*core_, parts_.settings, common_->rights, log_, parts_.access_path);
  if (auto loaded = access_->load(); !loaded) return loaded;
  log_.set_names([this](const PeerId& peer) {
    const NodeEntry* node = core_ ? core_->nodes().find(peer) : nullptr;
    return node ? std::string_view{node->name} : std::string_view{};
  });

  const auto on_drop = [this](const Drop& drop) {
    if (observers_) observers_->on_drop(now_, drop);
  };
  connectivity_.emplace(parts_, own_,
                        Network::Parts{&loop_->native(), &parts_.settings, core_.get(), &log_,
                                       [this] { now_ = monotonic_now(), carry_out(); }, entropy, on_drop});
  services_.emplace(parts_, *core_, log_, drops_, *persistence_, Rng{seed()});
  observers_.emplace(now_, *core_, log_,
                     Observers::Observed{parts_, own_, *persistence_, *connectivity_, *services_, drops_});
  if (auto opened = connectivity_->open(now_, *remembers_peers); !opened) return opened;

  timer_ = loop_->after(tick_interval, [] {});  // it only causes a turn
  tick_timer_ = loop_->every(tick_interval, [this] { tick(); });
  common_->home->on_pressure([common = common_.get()] { common->inbox.wake(); });
  loop_->start([this] { run(); });
  return {};
}

void Host::run() {
  now_ = monotonic_now();
  core_->start(now_, connectivity_->seeds().addresses());
  log_.line(now_, LinkId{}, "node.ready", {.peer = &own_.self().id});
  note_joined();
  const auto turns = [this] {
    turn();
    turn();  // the end of a turn can leave work for its earlier steps
    return !has_ended();
  };
  // An executor is the application's code. It may need a lock that the publishing thread holds.
  DeliveryThread& delivery = *common_->delivery;
  delivery.assist(common_->loop);
  common_->loop.run(loop_->native(), loop_->native_wake(), turns,
                    {[&] { return delivery.has_loop_handlers(); }, [&] { delivery.run_loop_handlers(); }},
                    !delivery.has_executor());
  delivery.end_loop_handlers();
  end();
}

void Host::turn() {
  if (has_ended()) return;
  now_ = monotonic_now();
  own_.follow_wall_clock(now_);
  again_ = false;
  if (core_->next_deadline() <= now_) core_->on_deadline(now_);
  carry_out();
  if (const std::size_t revision = core_->links().revision() + core_->nodes().revision() + 1;
      std::exchange(links_seen_, revision) != revision)
    common_->has_older_replicas = has_older_replicas(core_->nodes(), core_->links());
  route_direct();
  if (topics().process_pending(now_)) carry_out();
  reports().step(now_);
  if (services_->step(now_)) again_ = true;
  carry_out();
  access_->update(now_);
  if (access_->grants().step(now_)) {
    services_->end_forbidden(now_);
    carry_out();
  }
  topics().follow_grants(now_);
  inspector().collect_responses(now_);
  if (persistence_->store_state(now_)) {
    carry_out();
    again_ = true;
  }
  // Writing tells the core how much waits, and links that break are told: both may answer.
  for (int round = 0; round < 4; ++round) {
    connectivity_->network().flush(now_);
    if (!core_->has_effects() && !connectivity_->network().report(now_)) break;
    carry_out();
  }
  observers_->device().update(now_);
  topics().wake();
  if (calls_.resume_due(now_)) again_ = true;
  common_->home->collect();
  note_joined();
  if (shutdown_ && shutdown_->step(now_)) again_ = true;
  if (again_ || (own_.self().is_leaf() && core_->has_effects()) || core_->has_direct() ||
      queues().next_deadline() <= now_)
    common_->inbox.wake();
  arm();
}

void Host::route_direct() {
  for (const DirectMessage& message : core_->take_direct())
    if (!services_->on_direct(now_, message) && !reports().on_direct(now_, message))
      observers_->on_drop(now_, {DropReason::unknown_kind, message.topic, message.from, 1});
}

void Host::carry_out() {
  // Two peers in ill agreement could answer each other's answers for ever; the rest waits for the next turn.
  for (int round = 0; round < 64; ++round) {
    const Effects effects{*this};
    const bool any = core_->has_effects();
    if (any) {
      core_->drain(effects);
      services_->flush(now_);
    }
    if (!connectivity_->network().report(now_) && !any) return;
  }
  again_ = true;
}

Result<void, Errc> Host::remove_topic(std::string_view name) {
  auto removed = core_->remove_topic(now_, name);
  again_ = again_ || core_->has_effects();  // The turn may have flushed the links already.
  carry_out();
  return removed;
}

Result<void> Host::set_attribute(const Attribute& attribute) {
  if (auto fits = own_.set_attribute(attribute); !fits) return fits;
  core_->on_attributes(now_);
  carry_out();
  return {};
}

void Host::arm() {
  if (has_ended()) return;
  const Time due = std::min({core_->next_deadline(), services_->next_deadline(), reports().next_deadline(),
                             calls_.next_deadline(), shutdown_ ? shutdown_->next_deadline() : never});
  if (armed_ <= due && armed_ > now_) return;  // a timer that comes too early costs one empty turn
  armed_ = due;
  if (due != never) Loop::restart(timer_, due - now_);
}

void Host::tick() {
  now_ = monotonic_now();
  connectivity_->network().tick(now_);
  persistence_->tick(now_);
  if (!shutdown_) {
    persistence_->heal(now_);
    connectivity_->follow_addresses(now_);
    join_gate_.explain([this] { return connectivity_->seeds().failures(); });
  }
  observers_->tick(now_, shutdown_.has_value());
}

void Host::note_joined() {
  if (!connectivity_->has_joined(now_)) return;
  access_->update(now_);  // the first neighbour has sent this peer's grant
  if (join_gate_.open() && !parts_.settings.join.empty())
    log_.line(now_, LinkId{}, "join.ok", {.n = connectivity_->network().links()});
}

CloseReport Host::close(Duration within) {
  std::lock_guard one{closing_};
  if (!loop_->started()) return report_;
  const auto deadline = std::chrono::steady_clock::now() + bounded(within);
  common_->refusals.wait_idle(std::min<Duration>(bounded(within) / 2, std::chrono::seconds{1}));
  common_->outboxes->close();
  common_->inbox.post([this, within] { begin_close(within); });
  loop_->join();
  common_->delivery->stop(std::max(deadline, std::chrono::steady_clock::now()));
  return report_;
}

void Host::begin_close(Duration within) {
  if (shutdown_) return;
  now_ = monotonic_now();
  shutdown_.emplace(
      now_, within,
      Shutdown::Parts{*core_, log_, observers_->node_log(), connectivity_->network(), *services_,
                      *persistence_, report_, parts_.settings.flush_within, [this] { carry_out(); }});
}

// The loop has stopped. Everything that holds event memory goes here, on the thread that counts it.
void Host::end() {
  common_->inbox.close();
  inspector().close();
  services_->close();
  calls_.cancel_all();
  observers_.reset();
  services_.reset();
  connectivity_.reset();
  core_.reset();
  if (HostStore* store = persistence_->store())
    store->close();  // what was accepted is on disk when this returns
  records_.reset();
  common_->outboxes->drop_spares();
  common_->home->close();

  timer_.reset();
  tick_timer_.reset();
  loop_->close();
  join_gate_.end();
}

}  // namespace boato
