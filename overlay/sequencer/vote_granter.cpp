// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/vote_granter.hpp"

#include "overlay/sequencer/mutants.hpp"

namespace boato::sequencer {

// A pre-vote promises nothing. It succeeds only if this voter suspects the leader too, or if the leader
// itself asks. So a voter with a bad link cannot depose a working leader.
void VoteGranter::on_pre_vote_request(Time now, const LinkInfo& from, Slot slot, const wire::Canvass& request,
                                      Effects& fx) {
  timer_.request_flush();
  const bool wants_election = monitor_.suspects_leader(now) || epoch_.leader() == slot;
  // An idle voter would never notice a leader that hangs, so it probes the leader.
  if (!wants_election && !monitor_.is_probing()) {
    monitor_.start_probing(now);
    slots_.send(epoch_.leader(), status_.message(wire::OrderWish::state, 0), fx);
  }
  const bool granted = wants_election && is_recent_enough(request.position);
  context_.send(from.id,
                wire::Canvassed{context_.topic, request.attempt, granted, slots_.incarnation(),
                                epoch_.promised(), log_.position()},
                fx);
}

// A7: a voter that promises an epoch never acknowledges anything of earlier ones. So a former leader can
// commit nothing more. A promise never falls, and on disk it is synced before it is sent.
void VoteGranter::on_vote_request(Time now, const LinkInfo& from, Slot slot, const wire::Prepare& request,
                                  Effects& fx) {
  timer_.request_flush();
  // The candidate repeats its request if the answer was lost.
  if (request.epoch == epoch_.promised() && has_voted_in_epoch() && journal_.is_promise_durable())
    return context_.send(from.id, last_vote_->promise, fx);
  const bool granted = request.epoch > epoch_.promised() &&
                       (is_recent_enough(request.position) || BOATO_MUTANT(mutant::vote_for_shorter_log));
  const wire::Promise answer{context_.topic,       request.epoch,     granted,
                             slots_.incarnation(), epoch_.promised(), log_.position()};
  if (granted) last_vote_ = {slot, answer};
  if (granted && !BOATO_MUTANT(mutant::promise_forgotten)) {
    epoch_.promise(request.epoch);
    monitor_.on_vote_granted(now);
  }
  if (!granted || journal_.is_promise_durable() || BOATO_MUTANT(mutant::promise_sent_before_sync))
    context_.send(from.id, answer, fx);
}

void VoteGranter::on_promise_synced(Effects& fx) const {
  if (has_voted_in_epoch()) slots_.send(last_vote_->candidate, last_vote_->promise, fx);
}

// A8: the candidate's log must be at least as recent as this one. Every entry that a quorum has acknowledged
// is known to one of those that vote, so the new epoch's log has it (Raft, section 5.4.1).
// In memory, the candidate's log must also reach the committed entries whose payload this voter lacks. After
// restarts, this voter may be the only one that knows them.
bool VoteGranter::is_recent_enough(const LogPosition& candidate) const {
  if (candidate.lsn == 0 && !context_.may_create_log) return false;
  const LogPosition committed{log_.epoch_at(log_.committed()), log_.committed()};
  return candidate >= log_.position() && (context_.config.disk || candidate >= committed);
}

}  // namespace boato::sequencer
