// SPDX-License-Identifier: Apache-2.0
#include "node/host/host.hpp"

#include "node/engine/api/compactor.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/base/waits.hpp"
#include "node/util/start_threads.hpp"
#include "node/util/units.hpp"

#include <sodium.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

namespace boato {

namespace {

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

Host::Host(HostParts parts)
    : parts_{std::move(parts)},
      common_{parts_.common},
      own_{monotonic_now(), parts_},
      records_{std::make_unique<RecordPool>(*own_.self().crypto, own_.self().network)} {}

Host::~Host() {
  if (loop_ && loop_->started()) close(Duration{0});
  observers_.reset();
  connectivity_.reset();
  if (engine_) {
    engine_->end();
    engine_->release();
  }
  timer_.reset();
  loop_.reset();
}

EngineSettings Host::engine_settings() const {
  const Settings& settings = parts_.settings;
  return {settings.core,
          {settings.check_own_rights, settings.drops_authority, !settings.join.empty(), settings.own_grant},
          parts_.options.memory_max,
          settings.outbox_bytes_max,
          settings.subscriptions_max,
          settings.flush_within,
          parts_.options.log};
}

Result<void> Host::load_rules() {
  const std::string& path = parts_.access_path;
  if (std::error_code error; path.empty() || !std::filesystem::exists(path, error))
    return engine_->access().load(path, std::nullopt);
  const auto content_of = [](const std::string& name) {
    std::ifstream file{name, std::ios::binary};
    return std::string{std::istreambuf_iterator<char>{file}, {}};
  };
  const std::string journal = path + std::string{rule_journal_suffix};
  if (std::error_code error; std::filesystem::exists(journal, error) && !std::ifstream{journal})
    return Error{Errc::bad_config, journal + " cannot be read"};
  return engine_->access().load(path, content_of(path), content_of(journal));
}

Result<void> Host::start() {
  loop_ = Loop::make({common_, &common_->inbox}, [this] { engine_->read_clock(); });
  if (!loop_) return Error{Errc::too_large, "the process has run out of file descriptors (ulimit -n)"};
  auto store = open_own_store(parts_, own_);
  if (!store) return store.error();
  Engine& engine = engine_.emplace(common_, engine_settings(), own_.self(), *records_, Rng{seed()});
  const auto remembers_peers =
      persistence_.emplace(parts_, core(), engine.log(), std::move(*store)).load(now(), *loop_);
  if (!remembers_peers) return remembers_peers.error();
  if (auto loaded = load_rules(); !loaded) return loaded;

  const auto on_input = [this] {
    engine_->read_clock();
    engine_->carry_out();
  };
  const auto on_drop = [this](const Drop& drop) {
    if (observers_) observers_->on_drop(now(), drop);
  };
  connectivity_.emplace(
      parts_, own_,
      Network::Parts{loop_.get(), &parts_.settings, &core(), &engine.log(), on_input, entropy, on_drop});
  observers_.emplace(
      now(), core(), engine.log(),
      Observers::Observed{parts_, own_, *persistence_, *connectivity_, engine.services(), engine.drops()});
  engine.connect(*connectivity_, *persistence_, *observers_);
  if (auto opened = connectivity_->open(now(), *remembers_peers); !opened) return opened;

  // The timer only causes a turn. It counts whole milliseconds, so it may fire just before its time.
  timer_ = loop_->after(TickPace::brisk_interval, [this] { armed_ = never; });
  return start_threads([this] {
    loop_->start([this] { run(); });
    common_->delivery_thread->start();
  });
}

void Host::run() {
  core().start(engine_->read_clock(), connectivity_->seeds().addresses());
  start_compactor(*common_);
  engine_->log().line(now(), LinkId{}, "node.ready", {.peer = &own_.self().id});
  note_joined();
  const auto turns = [this] {
    turn();
    return !engine_->has_closed();
  };
  // An executor is the application's code. It may need a lock that the publishing thread holds.
  DeliveryThread& delivery = *common_->delivery_thread;
  delivery.assist(common_->loop);
  const auto divert_handlers = [&](const Error& why) {
    engine_->log().line(now(), LinkId{}, "on_loop.unavailable", {.level = "warn", .reason = why.detail});
    delivery.end_loop_handlers();
  };
  common_->loop.run(
      loop_->native(), loop_->native_wake(), turns,
      {[&] { return delivery.has_loop_handlers(); }, [&] { delivery.run_loop_handlers(); }, divert_handlers},
      !delivery.has_executor());
  delivery.end_loop_handlers();
  end();
}

void Host::turn() {
  if (engine_->has_closed()) return;
  const Time time = monotonic_now();
  own_.follow_wall_clock(time);
  if (ticks_.is_due(time)) tick(engine_->read_clock());
  connectivity_->follow_keys(time);
  if (engine_->turn()) engine_->turn();
  note_joined();
  if (needs_frequent_ticks()) ticks_.stir(now());
  arm();
}

Result<void> Host::set_attribute(const Attribute& attribute) {
  if (auto fits = own_.set_attribute(attribute); !fits) return fits;
  core().on_attributes(now());
  engine_->carry_out();
  return {};
}

void Host::arm() {
  if (engine_->has_closed()) return;
  const Time due = std::min(engine_->next_deadline(), ticks_.next_deadline());
  if (armed_ <= due && armed_ > now()) return;  // a timer that comes too early costs one empty turn
  armed_ = due;
  Loop::restart(timer_, due - now());
}

// TopicOpener reports no deadline, so only regular turns let its waits time out.
bool Host::needs_frequent_ticks() {
  return connectivity_->needs_frequent_ticks() || engine_->topics().is_opening() ||
         inspector().has_surveys() || engine_->is_closing();
}

void Host::tick(Time time) {
  ticks_.on_tick(time);
  connectivity_->network().tick(time);
  persistence_->tick(time);
  if (!engine_->is_closing()) {
    persistence_->heal(time);
    connectivity_->follow_addresses(time);
    join_gate_.explain([this] { return connectivity_->seeds().failures(); });
  }
  observers_->tick(time, engine_->is_closing());
}

void Host::note_joined() {
  if (!connectivity_->has_joined(now())) return;
  engine_->access().update(now());  // the first neighbour has sent this peer's grant
  if (join_gate_.open() && !parts_.settings.join.empty())
    engine_->log().line(now(), LinkId{}, "join.ok", {.n = connectivity_->network().links()});
}

CloseReport Host::close(Duration within) {
  std::lock_guard one{closing_};
  if (!loop_->started()) return engine_->close_report();
  const SteadyTime deadline = steady_after(within);
  RefusalLog& refusals = common_->refusals;
  ChangeWait{refusals.changes()}.until(
      [&] { return !refusals.busy(); },
      steady_after(std::min<Duration>(bounded(within) / 2, std::chrono::seconds{1})));
  common_->outboxes->close();
  common_->inbox.post([this, within] { engine_->begin_close(within); });
  loop_->join();
  common_->delivery_thread->stop(std::max(deadline, std::chrono::steady_clock::now()));
  return engine_->close_report();
}

// The loop has stopped. Everything that holds event memory goes here, on the thread that counts it.
void Host::end() {
  common_->inbox.close();
  inspector().close();
  engine_->end();
  observers_.reset();
  connectivity_.reset();
  if (DiskStore* store = persistence_->store())
    store->close();  // what was accepted is on disk when this returns
  engine_->release();
  records_.reset();

  timer_.reset();
  loop_->close();
  join_gate_.end();
}

}  // namespace boato
