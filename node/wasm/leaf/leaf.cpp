// SPDX-License-Identifier: Apache-2.0
#include "node/wasm/leaf/leaf.hpp"

#include "overlay/membership/membership.hpp"

#include <algorithm>

namespace boato::wasm {
namespace {

// An engine that keeps asking for turns gets the further ones after JavaScript's other work.
constexpr int turns_at_once_max = 8;
constexpr Duration blocked_socket_pause = std::chrono::milliseconds{4};
constexpr std::size_t names_max = 16'384;

}  // namespace

Leaf::Leaf(std::unique_ptr<LeafSetup> setup)
    : setup_{std::move(setup)},
      common_{std::make_shared<PeerCommon>(std::make_shared<LeafClock>(), waker_, deliverer_)},
      records_{*setup_->self.crypto, setup_->self.network},
      engine_{(follow_wall_clock(), common_), setup_->engine, setup_->self, records_, Rng{random_number()}},
      network_{*setup_, engine_, *this} {
  common_->name = setup_->name;
  setup_->link.slabs = &common_->home->slabs();
  engine_.core().secure_relayed_links(setup_->link, random_key());
  engine_.connect(network_, store_, *this);
}

Result<void> Leaf::start() {
  if (auto loaded = engine_.access().load({}, std::nullopt); !loaded) return loaded;
  engine_.core().start(engine_.read_clock(), network_.routes().seed_addresses());
  return {};
}

// The monotonic clock may stand still while the computer sleeps. Smaller steps come from reading two clocks.
void Leaf::follow_wall_clock() {
  constexpr std::uint64_t step_least_us = 100'000;
  const ClockPort& clock = *common_->clock;
  const std::uint64_t started_us =
      clock.wall_us() - static_cast<std::uint64_t>(clock.now().time_since_epoch().count());
  if (started_us - setup_->self.started_us + step_least_us > 2 * step_least_us)
    setup_->self.started_us = started_us;
}

Duration Leaf::turn() {
  follow_wall_clock();
  if (const Time now = engine_.read_clock(); ticks_.is_due(now)) {
    ticks_.on_tick(now);
    network_.tick(now);
  }
  for (int turns = 0; turns < turns_at_once_max; ++turns) {
    waker_->run_tasks();
    if (engine_.turn()) engine_.turn();
    deliverer_->run();
    if (!waker_->is_woken() || engine_.has_closed()) break;
  }
  if (engine_.has_closed()) {
    end();
    return TickPace::calm_interval;
  }
  if (waker_->is_woken()) return {};
  const Time now = engine_.now();
  // TopicOpener reports no deadline, so only regular turns let its waits time out.
  if (network_.is_restless() || engine_.topics().is_opening() || engine_.is_closing()) ticks_.stir(now);
  const Time due = std::min({engine_.next_deadline(), ticks_.next_deadline(),
                             network_.is_blocked() ? now + blocked_socket_pause : never});
  return std::max(due, now) - now;
}

void Leaf::close(Duration within, std::function<void(const CloseReport&)> done) {
  on_closed_ = std::move(done);
  common_->outboxes->close();
  waker_->post([this, within] { engine_.begin_close(within); });
}

// JavaScript discards the instance afterwards, so nothing is freed.
void Leaf::end() {
  waker_->end();
  engine_.end();
  deliverer_->run();
  on_closed_(engine_.close_report());
}

bool Leaf::has_joined() {
  if (engine_.core().membership().active().empty()) return false;
  engine_.access().update(engine_.now());  // the first neighbour has sent this peer's grant
  return true;
}

std::string Leaf::name_of(const PeerId& peer) const {
  if (peer == common_->id) return common_->name;
  const auto known = names_.find(peer);
  return known == names_.end() ? std::string{} : known->second;
}

void Leaf::step(Time /*now*/) {
  for (const PeerView& view : engine_.core().take_views()) {
    if (names_.size() >= names_max) names_.clear();
    names_[view.peer] = view.name;
  }
}

void Leaf::on_drop(Time now, const Drop& drop) {
  engine_.log().line(now, LinkId{}, "drop", {.level = "debug", .reason = to_string(drop.reason)});
}

}  // namespace boato::wasm
