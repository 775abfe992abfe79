// SPDX-License-Identifier: Apache-2.0
// How a peer ends: others take what was accepted, goodbye is said, links are flushed and closed.
#include "node/host/base/clock.hpp"
#include "node/host/host.hpp"
#include "node/util/units.hpp"

#include <algorithm>

namespace boato {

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
  if (phase_ != Phase::running) return;
  now_ = monotonic_now();
  close_by_ = now_ + bounded(within);
  phase_by_ = close_by_ - std::min<Duration>(bounded(within) / 2, std::chrono::seconds{2});
  hand_over_at_ = now_;
  enter(Phase::handing_over);
}

// The peer still accepts connections and serves its replicas, because their successors copy from it.
void Host::hand_over_for_close() {
  if (now_ < hand_over_at_) return;
  hand_over_at_ = now_ + std::chrono::milliseconds{10};
  const std::vector<StopRisk> risks = core_->prepare_stop(now_);
  again_ = core_->has_effects() || again_;
  if (now_ < phase_by_ && std::ranges::any_of(risks, &StopRisk::may_end)) return;
  hand_over_at_ = never;
  for (const StopRisk& risk : risks) {
    report_.at_risk.push_back(risk.topic);
    if (risk.is_handover) report_.unfinished.push_back(risk.topic);
  }
  node_log_->warn_of_stop(risks);
  begin_draining();
}

void Host::begin_draining() {
  operations_by_ = std::min(close_by_, now_ + std::chrono::seconds{1});
  queues_->begin_close(now_);
  topics_->close_outboxes();
  network_->stop_accepting();
  log_->line(now_, LinkId{}, "node.drain", {.n = topics_->unsent_events()});
  enter(Phase::draining);
}

void Host::enter(Phase phase) {
  phase_ = phase;
  again_ = true;  // look at once, and not only when a socket has something
}

void Host::step_close() {
  const bool over = now_ >= close_by_;
  switch (phase_) {
    case Phase::running:
    case Phase::ended: return;
    case Phase::handing_over: return hand_over_for_close();
    case Phase::draining: {
      const std::uint64_t operations = queues_->unordered_operations();
      if (operations > 0 && now_ < operations_by_) return;
      const std::uint64_t unsent = topics_->unsent_events() - std::min(topics_->unsent_events(), operations);
      if ((unsent > 0 || !requests_->flushed()) && !over) return;
      if ((core_->should_stay(now_) || core_->saves()) && !over) return;
      report_.unsent = unsent;
      report_.unstored += unsent;
      phase_by_ = std::min(close_by_, now_ + std::chrono::seconds{4});
      return enter(Phase::announcing);
    }
    case Phase::announcing:
      if (!core_->announce_stop(now_) && now_ < phase_by_) return store_state();
      core_->leave(now_);
      carry_out();
      network_->flush(now_);
      phase_by_ = std::min(close_by_, now_ + parts_.settings.flush_within);
      return enter(Phase::leaving);
    case Phase::leaving:
      if ((!network_->flushed() || !core_->relayed_links_flushed()) && now_ < phase_by_) return;
      report_.left_cleanly = network_->flushed() && core_->relayed_links_flushed();
      network_->close_all(now_, CloseReason::leaving);
      network_->flush(now_);
      phase_by_ = std::min(close_by_, now_ + parts_.settings.flush_within);
      return enter(Phase::closing);
    case Phase::closing:
      network_->flush(now_);
      if ((!network_->empty() || !has_tried_to_store(core_->state_revision())) && now_ < phase_by_) return;
      phase_ = Phase::ended;
      return;
  }
}

// The loop has stopped. Everything that holds event memory goes here, on the thread that counts it.
void Host::end() {
  phase_ = Phase::ended;
  common_->inbox.close();
  requests_->close();
  requests_.reset();
  inspector_->close();
  inspector_.reset();
  queues_->close();
  queues_.reset();
  topics_->close();
  calls_.cancel_all();
  topics_.reset();
  network_.reset();
  core_.reset();
  if (store_) store_->close();  // what was accepted is on disk when this returns
  records_.reset();
  common_->outboxes->drop_spares();
  common_->home->close();

  timer_.reset();
  tick_timer_.reset();
  loop_->close();
  std::lock_guard lock{mutex_};
  ended_ = true;
  changed_.notify_all();
}

}  // namespace boato
