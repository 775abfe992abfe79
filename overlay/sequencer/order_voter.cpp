// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/order_voter.hpp"

#include "overlay/base/check.hpp"
#include "overlay/sequencer/mutants.hpp"

#include <algorithm>
#include <utility>

namespace boato {

OrderVoter::OrderVoter(const SequencerConfig& config, wire::ReplicaSet voters, const Self& self,
                       const LinkTable& links, TopicTag topic, Rng rng, std::uint64_t number)
    : context_{config, self, links, topic},
      rng_{rng},
      log_{config.streams_max, config.starts_max, config.disk ? config.disk_streams_max : 0},
      timer_{context_.config, rng_},
      slots_{context_, log_, timer_, std::move(voters), number},
      epoch_{log_, timer_, slots_},
      progress_{log_, slots_, epoch_},
      monitor_{context_.config, timer_, slots_, epoch_, progress_},
      committer_{log_, timer_, slots_, epoch_, progress_, monitor_},
      journal_{context_.config, log_, slots_, epoch_, committer_},
      status_{context_, log_, timer_, slots_, epoch_, progress_, monitor_, committer_, journal_},
      changer_{context_.config, rng_, log_, timer_, slots_, epoch_, progress_, committer_},
      fetcher_{context_.config, log_, slots_, epoch_, progress_, status_},
      receiver_{context_,   log_,     timer_,  slots_,   epoch_,  progress_,
                committer_, journal_, status_, changer_, fetcher_},
      sender_{context_, log_, slots_, epoch_, progress_, committer_, status_},
      token_{context_, log_, timer_, slots_, epoch_, progress_, monitor_, changer_, fetcher_, sender_},
      granter_{context_, log_, timer_, slots_, epoch_, monitor_, journal_, status_},
      election_{context_, log_,       timer_,   slots_,   epoch_,   progress_,
                monitor_, committer_, journal_, changer_, fetcher_, token_},
      stalls_{context_.config, log_,    timer_,   slots_,   epoch_,    progress_, monitor_,
              committer_,      status_, changer_, fetcher_, receiver_, election_} {
  changer_.apply();
}

void OrderVoter::on_payload(Time, const StreamKey& stream, SeqRange held, Effects& fx,
                            std::span<const wire::Condition> conditions) {
  // The leader gets its full timeout for the first event after an idle period.
  if (!committer_.has_backlog()) timer_.on_progress();
  if (!log_.hold(stream, held.first, held.last, conditions))
    fx.drop(DropReason::streams_full, context_.topic, stream.publisher, held.count());
  timer_.request_flush();
}

std::optional<std::pair<StreamKey, Seq>> OrderVoter::missing_payload() const {
  if (log_.whole() >= log_.tail()) return std::nullopt;
  const Entry entry = log_.entry(log_.whole() + 1);
  return std::pair{entry.stream, Seq{entry.first.raw() + entry.count - 1}};
}

// Returns the sender's slot if its message is to be handled. A peer without a slot has no say, and a forked
// voter handles nothing.
std::optional<sequencer::Slot> OrderVoter::admit(const LinkInfo& from, const OrderEpoch& epoch,
                                                 Effects& fx) const {
  const auto slot = slots_.find(from.peer);
  if (!slot || *slot == slots_.own() || receiver_.is_forked()) return std::nullopt;
  if (sequencer::is_plausible(epoch)) return slot;
  context_.refuse_malformed(from, fx);
  return std::nullopt;
}

// A peer without a slot may still read the log, from which it learns who the voters are.
bool OrderVoter::serves_as_outsider(const LinkInfo& from) const {
  return !receiver_.is_forked() && !slots_.find(from.peer);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Order& message, Effects& fx) {
  if (const auto slot = admit(from, message.state.epoch, fx))
    receiver_.on_entries(now, from, *slot, message, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::OrderSnapshot& message, Effects& fx) {
  if (const auto slot = admit(from, message.state.epoch, fx))
    receiver_.on_snapshot(now, from, *slot, message, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Ordered& message, Effects& fx) {
  if (const auto slot = admit(from, message.state.epoch, fx))
    status_.on_message(now, *slot, message);
  else if (message.wish == wire::OrderWish::entries && serves_as_outsider(from))
    sender_.serve_outsider(now, from, message.from, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::GrantTurn& message, Effects& fx) {
  if (const auto slot = admit(from, message.epoch, fx)) token_.on_grant(now, *slot, message, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Canvass& message, Effects& fx) {
  if (const auto slot = admit(from, message.position.epoch, fx))
    granter_.on_pre_vote_request(now, from, *slot, message, fx);
  else if (serves_as_outsider(from))
    sender_.answer_outsider_pre_vote(now, from, message.position, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Canvassed& message, Effects& fx) {
  if (const auto slot = admit(from, message.promised, fx)) election_.on_pre_vote(now, *slot, message, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Prepare& message, Effects& fx) {
  if (const auto slot = admit(from, message.epoch, fx))
    granter_.on_vote_request(now, from, *slot, message, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Promise& message, Effects& fx) {
  if (const auto slot = admit(from, message.promised, fx)) election_.on_vote(now, *slot, message, fx);
}

bool OrderVoter::recover(std::span<const std::vector<std::byte>> stored) {
  if (!journal_.recover(stored)) return false;
  progress_.update_own_incarnation();
  changer_.apply();
  return true;
}

void OrderVoter::ask_for_leader(Time now, Effects& fx) {
  monitor_.await_answers(now);
  slots_.broadcast(status_.message(wire::OrderWish::state, log_.tail()), fx);
}

void OrderVoter::ask_for_commit_if_removed(const PeerId& peer, Effects& fx) const {
  if (const auto slot = slots_.find(peer); slot && !slots_.is_voter())
    slots_.send(*slot, status_.message(wire::OrderWish::entries, log_.committed()), fx);
}

void OrderVoter::limit_starts(bool is_limited) {
  if (log_.limits_starts() == is_limited) return;
  log_.limit_starts(is_limited);
  timer_.request_flush();
}

void OrderVoter::distrust_journal(Incarnation life) {
  if (slots_.incarnation() >= life) return;
  slots_.restore_incarnation(life);
  progress_.update_own_incarnation();
  epoch_.resign();
  journal_.require_snapshot();
  for (sequencer::Slot slot = 0; slot < places_max; ++slot) progress_.on_status_requested(slot);
  timer_.request_flush();
}

// A7: on disk, a vote counts only after the promise is synced. That applies to a candidate's own vote too.
void OrderVoter::on_synced(Time now, std::uint64_t mark, Effects& fx) {
  timer_.request_flush();
  const bool was_durable = journal_.is_promise_durable();
  journal_.on_synced(mark);
  if (!journal_.is_promise_durable()) return;
  if (!was_durable) granter_.on_promise_synced(fx);
  election_.count_own_vote(now);
}

void OrderVoter::flush(Time now, Effects& fx) {
  timer_.on_flush();
  if (election_.take_over_as_survivor(now)) receiver_.clear_fork();
  if (receiver_.is_forked()) return;
  // A single voter has nobody to ask and no timeout to wait for.
  if (slots_.is_only_voter() && epoch_.role() == sequencer::VoterRole::follower) election_.campaign(now, fx);
  // A commit can open the window or complete a configuration change, which allows further entries.
  do {
    changer_.apply();
    changer_.advance(now);
    token_.assign_numbers(now);
    journal_.write_changes();
    progress_.update_own_match(status_.acknowledged());
  } while (committer_.commit_acknowledged());
  // A stream can only be forgotten when no entry names it, so a log with many streams keeps fewer entries.
  // It keeps the unannounced ones, because a voter that gets a snapshot in their place cannot announce them.
  const SequencerConfig& config = context_.config;
  const std::uint64_t unannounced = committer_.runs().empty() ? 0 : log_.tail() - committer_.consumed_lsn();
  const std::uint64_t few = std::max<std::uint64_t>(config.streams_max / 4, unannounced);
  log_.trim(log_.crowded() ? std::min<std::uint64_t>(config.log_entries, few) : config.log_entries);
  token_.rotate(now, fx);
  // Entries go first. They carry the status, so their receivers need no separate message.
  sender_.send(fx);
  status_.send(now, fx);
  stalls_.schedule(now);
}

Time OrderVoter::next_deadline() const {
  if (receiver_.is_forked()) return never;
  if (timer_.is_flush_due()) return Time{};
  return std::min({timer_.retry_at(), status_.next_deadline(), changer_.next_deadline(),
                   token_.next_deadline(), election_.next_deadline()});
}

void OrderVoter::on_deadline(Time now, Effects& fx) {
  if (receiver_.is_forked()) return;
  token_.on_deadline(now, fx);
  election_.on_deadline(now);
  changer_.on_deadline(now);
  stalls_.on_deadline(now, fx);
  flush(now, fx);
}

void OrderVoter::consume(std::size_t count) {
  committer_.consume(count);
  // The unannounced runs may have been the only reason to wait.
  if (count > 0 && !stalls_.has_reason_to_wait()) timer_.stop_waiting();
}

OrderVoterView OrderVoter::view() const {
  OrderVoterView result;
  result.generation = committer_.generation();
  result.round = epoch_.promised().round;
  result.turn = epoch_.token();
  if (epoch_.leader() < places_max) result.holder = slots_.peer(epoch_.leader());
  result.end = status_.acknowledged();
  result.commit = log_.committed();
  result.number = log_.number_at(log_.committed() + 1) - 1;
  result.rotation = context_.config.rotation;
  if (timer_.is_waiting()) result.waits_since = timer_.waiting_since();
  result.forked = receiver_.is_forked();

  const auto is_reachable = [&](const PeerId& peer) {
    return peer == context_.self.id || context_.links.find(peer);
  };
  if (const auto configurations = slots_.active(); configurations.empty()) {
    result.reachable =
        static_cast<std::size_t>(std::ranges::count_if(slots_.initial().voters(), is_reachable));
    result.needed = slots_.initial().quorum();
  } else {
    const Seats& latest = configurations.back().seats;
    result.reachable =
        static_cast<std::size_t>(std::ranges::count_if(latest.voters, is_reachable, &Seat::peer));
    result.needed = latest.quorum();
  }
  if (const Seats* present = configuration()) {
    result.configuration = present->number;
    for (const Seat& seat : present->voters)
      if (slots_.peer(seat.place) == seat.peer && progress_[seat.place].incarnation == seat.life &&
          is_reachable(seat.peer))
        ++result.seated;
  }
  return result;
}

void OrderVoter::check_invariants() const {
  log_.check_invariants();
  committer_.check_invariants();
  // A7: the log has no entry of an epoch that this voter has not promised.
  BOATO_CHECK(log_.epoch() <= epoch_.promised());
  // A3: a leader writes at the end of its own epoch's log.
  BOATO_CHECK(!epoch_.is_leader() || (epoch_.is_log_current() && epoch_.leader() == slots_.own()) ||
              BOATO_MUTANT(mutant::leader_writes_after_grant));
}

}  // namespace boato
