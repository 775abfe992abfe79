// SPDX-License-Identifier: Apache-2.0
#include "node/engine/shutdown.hpp"

#include "node/util/units.hpp"

#include <algorithm>

namespace boato {

Shutdown::Shutdown(Time now, Duration within, Parts parts)
    : parts_{std::move(parts)},
      close_by_{now + bounded(within)},
      hand_over_by_{close_by_ - std::min<Duration>(bounded(within) / 2, std::chrono::seconds{2})},
      phase_by_{hand_over_by_},
      hand_over_at_{now} {}

void Shutdown::enter(Phase phase, Time until) {
  phase_ = phase;
  phase_by_ = std::min(close_by_, until);
}

bool Shutdown::step(Time now) {
  switch (phase_) {
    case Phase::handing_over: return hand_over(now);
    case Phase::draining: return drain(now);
    case Phase::announcing: return announce(now);
    case Phase::leaving: return leave(now);
    case Phase::closing: close_links(now); break;
    case Phase::ended: break;
  }
  return false;
}

// The peer still accepts connections and serves its replicas, because their successors copy from it.
bool Shutdown::hand_over(Time now) {
  if (now < hand_over_at_) return false;
  hand_over_at_ = now + std::chrono::milliseconds{10};
  const std::vector<StopRisk> risks = parts_.core.prepare_stop(now);
  if (now < phase_by_ && std::ranges::any_of(risks, &StopRisk::may_end)) return parts_.core.has_effects();
  hand_over_at_ = never;
  for (const StopRisk& risk : risks) {
    parts_.report.at_risk.push_back(risk.topic);
    if (risk.is_handover) parts_.report.unfinished.push_back(risk.topic);
  }
  parts_.observer.on_stop(risks);

  parts_.services.queues().begin_close(now);
  parts_.services.topics().close_outboxes();
  parts_.network.stop_accepting();
  parts_.log.line(now, LinkId{}, "node.drain", {.n = parts_.services.topics().unsent_events()});
  enter(Phase::draining, now + std::chrono::seconds{1});
  return true;
}

// The deadline of this phase applies only to the operations of queues.
bool Shutdown::drain(Time now) {
  if (now < hand_over_by_ && parts_.services.queues().is_finishing()) return false;
  const std::uint64_t operations = parts_.services.queues().unordered_operations();
  if (operations > 0 && now < phase_by_) return false;
  const std::uint64_t events = parts_.services.topics().unsent_events();
  const std::uint64_t unsent = events - std::min(events, operations);
  if ((unsent > 0 || !parts_.services.requests().flushed()) && now < close_by_) return false;
  if ((parts_.core.should_stay(now) || parts_.core.saves()) && now < close_by_) return false;
  parts_.report.unsent = unsent;
  parts_.report.unstored += unsent;
  enter(Phase::announcing, now + std::chrono::seconds{4});
  return true;
}

bool Shutdown::announce(Time now) {
  if (!parts_.core.announce_stop(now) && now < phase_by_) return parts_.store.store_state(now);
  parts_.core.leave(now);
  parts_.carry_out();
  parts_.network.flush(now);
  enter(Phase::leaving, now + parts_.flush_within);
  return true;
}

bool Shutdown::leave(Time now) {
  parts_.report.left_cleanly = parts_.network.flushed() && parts_.core.relayed_links_flushed();
  if (!parts_.report.left_cleanly && now < phase_by_) return false;
  parts_.network.close_all(now, CloseReason::leaving);
  parts_.network.flush(now);
  enter(Phase::closing, now + parts_.flush_within);
  return true;
}

void Shutdown::close_links(Time now) {
  parts_.network.flush(now);
  if ((!parts_.network.has_links() && parts_.store.has_tried_to_store(parts_.core.state_revision())) ||
      now >= phase_by_)
    phase_ = Phase::ended;
}

}  // namespace boato
