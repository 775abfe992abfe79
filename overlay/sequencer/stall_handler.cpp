// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/stall_handler.hpp"

#include <algorithm>
#include <utility>

namespace boato::sequencer {

bool StallHandler::has_reason_to_wait() const {
  // A learner only waits for entries.
  if (!slots_.is_voter()) return progress_.is_any_ahead();
  // A leader cannot number events that have expired in the memory of its followers.
  const bool has_backlog =
      committer_.has_backlog() &&
      (log_.tail() > log_.committed() || log_.has_pending_payload() || !slots_.link(epoch_.leader()));
  if (has_backlog || progress_.is_any_ahead() || changer_.is_change_pending()) return true;
  if (monitor_.is_probing() || epoch_.role() == VoterRole::transferring) return true;
  if (epoch_.is_leader()) {
    // The leader sees to it that every linked voter has the whole log, since the last frame may have been
    // lost.
    if (progress_.is_any_in_later_epoch() || progress_.is_any_behind()) return true;
  } else if (!committer_.runs().empty() && !checks_announcements_ && !slots_.link(epoch_.leader())) {
    // The members may not know these runs: the leader has failed, or all voters have lost power.
    return true;
  }
  // Creating the log needs all voters. It begins as soon as they are linked, before the first event.
  if (!slots_.active().empty()) return false;
  for (Slot slot = 0; slot < places_max; ++slot)
    if (slot != slots_.own() && slots_.peer(slot) && !slots_.link(slot)) return false;
  return true;
}

void StallHandler::schedule(Time now) {
  if (!has_reason_to_wait()) return timer_.stop_waiting();
  if (timer_.is_waiting()) return;
  timer_.start_waiting(now);
  if (monitor_.suspects_leader(now)) timer_.set_retry(now + monitor_.campaign_delay());
}

void StallHandler::on_deadline(Time now, Effects& fx) {
  if (now < timer_.retry_at()) return;
  timer_.back_off(now);
  monitor_.expire_probe(now);
  if (should_resign(now)) {
    monitor_.on_resigned();
    epoch_.resign();
    status_.send(now, fx);
    return election_.campaign(now, fx);
  }
  if (is_payload_lost(now)) receiver_.skip_missing_payload();
  const bool is_follower = epoch_.role() == VoterRole::follower;
  if (is_follower && election_.is_eligible() && monitor_.suspects_leader(now))
    return election_.campaign(now, fx);
  // A learner stops waiting for entries that nobody has reported for a long time.
  if (!slots_.is_voter()) progress_.forget_matches_before(now - 10 * config_.again_max);
  if (!is_follower && !epoch_.is_leader()) return election_.repeat_requests(fx);

  // Frames get lost with their links, so every voter is asked for its status.
  progress_.forget_snapshots();
  const wire::Ordered request = status_.message(wire::OrderWish::state, log_.tail());
  // Only the leader can end a long wait for new entries. A later leader contacts this voter itself.
  if (is_follower && slots_.link(epoch_.leader()) && log_.tail() == log_.committed() &&
      timer_.has_waited(now, 30 * config_.again_max))
    slots_.send(epoch_.leader(), request, fx);
  else
    slots_.broadcast(request, fx);
  if (progress_.is_any_ahead()) fetcher_.retry(now, fx);
}

// A leader resigns if another voter has left its epoch, or if no quorum answers.
bool StallHandler::should_resign(Time now) const {
  return epoch_.is_leader() &&
         (progress_.is_any_in_later_epoch() ||
          (committer_.has_backlog() && timer_.has_waited(now, monitor_.quorum_timeout())));
}

// In memory, restarted voters may have copied a log whose committed payload is gone everywhere. None of them
// is eligible while it waits for that payload.
// A leader that has skipped the payload cannot supply it either.
bool StallHandler::is_payload_lost(Time now) {
  const bool waits = !config_.disk && !slots_.has_committed_slot() && log_.whole() < log_.committed();
  if (std::exchange(whole_, log_.whole()) != log_.whole() || !waits) whole_since_ = never;
  if (!waits) return false;
  whole_since_ = std::min(whole_since_, now);
  return slots_.link(epoch_.leader()) ? now - whole_since_ >= 30 * config_.again_max
                                      : timer_.has_waited(now, 2 * config_.again_max);
}

}  // namespace boato::sequencer
