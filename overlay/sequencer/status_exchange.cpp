// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/status_exchange.hpp"

#include "overlay/sequencer/mutants.hpp"

#include <algorithm>

namespace boato::sequencer {

// A2: a voter acknowledges only a durable prefix with its payload, and only in the epoch that it promised
// last. Until it has an entry of that epoch it acknowledges nothing, because its log may diverge.
std::uint64_t StatusExchange::acknowledged() const {
  if (!epoch_.is_log_current() && !BOATO_MUTANT(mutant::log_of_older_epoch_acknowledged)) return 0;
  return journal_.durable_lsn();
}

wire::VoterState StatusExchange::own() const {
  return {epoch_.promised(),    epoch_.token(), epoch_.leader(),
          slots_.incarnation(), acknowledged(), log_.committed()};
}

void StatusExchange::on_status(Time now, Slot from, const wire::VoterState& status) {
  const ProgressTracker::Report report = progress_.on_status(now, from, status);
  if (report == ProgressTracker::Report::stale) return;
  timer_.request_flush();
  // A6: a token ends with the incarnation that held it.
  if (report == ProgressTracker::Report::new_incarnation && epoch_.leader() == from) epoch_.forget_leader();
  if (epoch_.leader() == from) monitor_.stop_probing();
  epoch_.observe_round(status.epoch.round);
  if (status.epoch != epoch_.promised()) return;

  if (status.turn > epoch_.token()) {
    monitor_.on_token_in_use();
    epoch_.follow(status.turn, status.holder);
  } else if (status.turn == epoch_.token() && status.holder == wire::no_holder && epoch_.leader() == from) {
    epoch_.forget_leader();  // The leader has resigned.
    timer_.on_progress();
  } else if (status.turn == epoch_.token() && status.holder == from && epoch_.leader() != from &&
             epoch_.role() == VoterRole::follower) {
    // A new voter may have heard of this token before its log had told it which peer has which slot.
    epoch_.follow(status.turn, status.holder);
  }
  // Two logs of one epoch share their prefix, so the sender's commit position applies to this log too.
  if (status.end > 0 && epoch_.is_log_current()) committer_.commit_to(status.commit);
}

void StatusExchange::on_message(Time now, Slot from, const wire::Ordered& received) {
  on_status(now, from, received.state);
  if (received.wish == wire::OrderWish::state) progress_.on_status_requested(from);
  if (received.wish == wire::OrderWish::entries) progress_.on_entries_requested(from, received.from);
}

void StatusExchange::on_link_up(const LinkInfo& link) {
  const auto slot = slots_.find(link.peer);
  if (!slot || *slot == slots_.own()) return;
  timer_.request_flush();
  // A6: a token ends with the process that held it.
  if (progress_.on_link_up(*slot, link.incarnation) && epoch_.leader() == *slot) {
    epoch_.forget_leader();
    timer_.on_progress();
  }
}

void StatusExchange::on_link_down(const PeerId& peer) {
  const auto slot = slots_.find(peer);
  if (!slot || *slot == slots_.own()) return;
  timer_.request_flush();
  progress_.on_link_down(*slot);
  // A new wait begins with a look at the leader, so a lost leader is suspected at once.
  if (epoch_.leader() == *slot) timer_.on_progress();
}

void StatusExchange::send(Time now, Effects& fx) {
  const wire::Ordered status = message(wire::OrderWish::nothing, log_.tail());
  const bool leader_changed =
      status.state.epoch != last_sent_.epoch || status.state.holder != last_sent_.holder;
  const bool changed = leader_changed || status.state.end != last_sent_.end;
  last_sent_ = status.state;

  // If the leader and one follower form a quorum, each follower can commit without hearing from the others.
  // The leader then gets an acknowledgement at once, and the other followers get it a little later.
  const auto configurations = slots_.active();
  const bool may_delay = configurations.size() == 1 && configurations.front().seats.quorum() <= 2 &&
                         slots_.link(epoch_.leader());
  if (changed && may_delay && !leader_changed && !BOATO_MUTANT(mutant::followers_do_not_inform_each_other))
    delayed_until_ = std::min(delayed_until_, now + context_.config.again_after);
  const bool to_followers = (changed && !may_delay) || leader_changed || delayed_until_ <= now;
  if (to_followers) delayed_until_ = never;

  const auto is_due = [&](Slot slot) {
    return progress_.take_status_due(slot, slot == epoch_.leader() ? changed : to_followers);
  };
  slots_.send_to_each(is_due, status, fx);
}

}  // namespace boato::sequencer
