// SPDX-License-Identifier: Apache-2.0
// One voter of a topic with a total order. The voters keep one log, which gives every event of the topic one
// sequence number. The voter that holds the leadership token appends, and any quorum commits.
//   on_payload() -> the leader appends -> ORDER -> the voters acknowledge -> ORDERED -> committed()
// docs/design/sequencer.md lists the parts, and explains the rules A1 to A9 that their comments name.
// The voter does no I/O, and knows nothing of payload bytes, members or the application.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/sequencer/committer.hpp"
#include "overlay/sequencer/config_changer.hpp"
#include "overlay/sequencer/election.hpp"
#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/leader_monitor.hpp"
#include "overlay/sequencer/leadership_token.hpp"
#include "overlay/sequencer/log_fetcher.hpp"
#include "overlay/sequencer/log_receiver.hpp"
#include "overlay/sequencer/log_sender.hpp"
#include "overlay/sequencer/order_log.hpp"
#include "overlay/sequencer/progress_tracker.hpp"
#include "overlay/sequencer/stall_handler.hpp"
#include "overlay/sequencer/status_exchange.hpp"
#include "overlay/sequencer/vote_granter.hpp"
#include "overlay/sequencer/voter_context.hpp"
#include "overlay/sequencer/voter_journal.hpp"
#include "overlay/sequencer/voter_slots.hpp"
#include "overlay/sequencer/voter_timer.hpp"
#include "overlay/sequencer/voter_view.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace boato {

class OrderVoter {
 public:
  // `voters` form the topic's configuration `number`, and create the log if there is none. Any other peer
  // copies the log, and has no vote until an entry gives it a slot.
  OrderVoter(const SequencerConfig& config, wire::ReplicaSet voters, const Self& self, const LinkTable& links,
             TopicTag topic, Rng rng, std::uint64_t number = 1);
  // The parts refer to each other, so a voter can be neither copied nor moved.
  OrderVoter(const OrderVoter&) = delete;
  OrderVoter& operator=(const OrderVoter&) = delete;

  // Identifies the topic's creation record in this voter's messages (wire::WithGenesis).
  void set_genesis(const Digest& hash) { context_.genesis = get_be<std::uint32_t>(boato::view(hash).data()); }
  [[nodiscard]] std::uint32_t genesis() const { return context_.genesis; }
  // All voters of a topic need the same number, before they recover or receive anything.
  void set_first_number(std::uint64_t number) { log_.set_first_number(number); }
  void set_resolver(OrderLog::ConditionResolver resolver) { log_.set_resolver(std::move(resolver)); }
  // A voter that may have lost a log neither creates a new one nor votes for that. Only a recovery does.
  void set_may_create_log(bool may) { context_.may_create_log = may; }
  [[nodiscard]] bool has_lost_log() const { return !context_.may_create_log && slots_.active().empty(); }
  // A majority of the first voters can create the log if they still have these incarnations.
  void set_founders(std::span<const Incarnation> founders) { election_.set_founders(founders); }
  // For a new voter whose earlier process has stored no record, and has therefore promised nothing.
  void continue_incarnation(Incarnation earlier) {
    slots_.restore_incarnation(earlier);
    progress_.update_own_incarnation();
  }

  // Payload

  // The owner has these events without a gap, and on disk has synced them. The range begins after 1 if the
  // earlier events had passed when this peer began. `conditions` belong to the events that are new here.
  void on_payload(Time now, const StreamKey& stream, SeqRange held, Effects& fx,
                  std::span<const wire::Condition> conditions = {});
  void on_payload(Time now, const StreamKey& stream, Seq upto, Effects& fx) {
    on_payload(now, stream, SeqRange{Seq{1}, upto}, fx);
  }
  // The owner has begun to write these events to its disk. A leader may number them at once, so that one sync
  // covers the payload and the entry. on_payload() follows if the write succeeds.
  void on_writing(const StreamKey& stream, SeqRange events, std::span<const wire::Condition> conditions) {
    if (is_leader() && !committer_.has_backlog()) timer_.on_progress();
    token_.offer(stream, events, conditions);
  }
  // The owner has evicted the payload up to here. A voter that lacks it gets a snapshot instead.
  void on_evicted(const StreamKey& stream, Seq upto) { log_.let_go(stream, upto); }
  void retire_streams(const std::function<bool(const StreamKey&)>& finished) { log_.retire(finished); }
  // True while a voter may run release 0.4.0 or an earlier one (OrderLog::limit_starts).
  void limit_starts(bool is_limited);
  // While the owner's storage is full or has failed, this voter follows but does not lead.
  void set_can_store(Time, bool can_store) { token_.set_can_store(can_store); }
  // The stream and the last event of the first entry whose payload is missing.
  [[nodiscard]] std::optional<std::pair<StreamKey, Seq>> missing_payload() const;
  // The streams that the log has skipped forward, each with its last event that has a sequence number. The
  // owner must not wait for events up to there. In memory, nobody may have them any more.
  [[nodiscard]] std::vector<std::pair<StreamKey, Seq>> take_skipped() { return receiver_.take_skipped(); }

  // Configuration

  // Proposes the voters of configuration `number`. The leader appends the change once the newcomers have the
  // log. The proposal expires within seconds unless it is repeated, or `is_final`: in the topic's record.
  void propose_voters(Time now, std::uint64_t number, const wire::ReplicaSet& voters, bool is_final) {
    slots_.propose(now, number, voters, is_final);
  }
  // The committed configuration, or null.
  [[nodiscard]] const Seats* configuration() const { return slots_.committed(); }
  // The last configuration in the log, whether it is committed or not, or null.
  [[nodiscard]] const Seats* newest_configuration() const {
    return slots_.active().empty() ? nullptr : &slots_.active().back().seats;
  }
  // The committed configuration names this incarnation. A voter that has lost its state must wait for that.
  [[nodiscard]] bool has_committed_slot() const { return slots_.has_committed_slot(); }
  // The topic has had a log on disk, and no committed configuration in this copy names this incarnation.
  [[nodiscard]] bool has_lost_slot() const { return !context_.may_create_log && !has_committed_slot(); }
  // The log is older than the recovery from which configuration `number` descends. Only the survivor's log
  // continues, so any other voter must discard such a log.
  [[nodiscard]] bool predates(std::uint64_t number) const { return slots_.predates(number); }
  // All voters except the `lost` ones would follow this one, but too few of them remember the log to elect
  // it.
  [[nodiscard]] bool is_deadlocked(std::span<const PeerId> lost) const {
    return election_.is_deadlocked(lost);
  }
  [[nodiscard]] std::uint64_t generation() const { return committer_.generation(); }
  // Members know this generation and ignore lower ones. As leader, this voter raises a lower log above it.
  void on_known_generation(std::uint64_t generation) { changer_.on_known_generation(generation); }
  // The voters have started another log since this one was removed. It can only rejoin with an empty log.
  [[nodiscard]] bool is_superseded() const { return receiver_.is_superseded(); }
  // This log contradicts one that a majority has elected later. The owner must replace the voter by one that
  // recovers promise_record().
  [[nodiscard]] bool has_lost_fork() const { return receiver_.has_lost_fork(); }
  [[nodiscard]] std::vector<std::byte> promise_record() const { return journal_.promise_record(); }
  // The journal was an old copy, so it may lack promises and entries. The voter keeps its log, but counts
  // only after the others have given its slot to the incarnation `life`.
  void distrust_journal(Incarnation life);

  // Links and messages, of any peer

  void on_link_up(Time, const LinkInfo& link) { status_.on_link_up(link); }
  void on_link_down(Time, const PeerId& peer) { status_.on_link_down(peer); }
  // A voter that starts after its links has missed the status that the others send over a new link.
  void ask_for_leader(Time now, Effects& fx);
  // A new log may begin without this voter. Its voters then send it nothing, and it holds no election that
  // would tell it what they have committed. So it must ask `peer`, which is one of them.
  void ask_for_commit_if_removed(const PeerId& peer, Effects& fx) const;
  void on(Time now, const LinkInfo& from, const wire::Order& message, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::OrderSnapshot& message, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Ordered& message, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::GrantTurn& message, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Canvass& message, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Canvassed& message, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Prepare& message, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Promise& message, Effects& fx);

  // Disk

  // Restores the state of the previous process. The owner then reports the stored payload before any other
  // call. If the records are damaged, the result is false, and the owner must start a new voter without them.
  [[nodiscard]] bool recover(std::span<const std::vector<std::byte>> stored);
  // The owner takes these records after flush() and writes them.
  [[nodiscard]] std::vector<OrderRecord>& records() { return journal_.records(); }
  // The records up to `mark` are synced.
  void on_synced(Time now, std::uint64_t mark, Effects& fx);

  // Time

  // Numbers, sends and acknowledges in one batch what the calls above have brought. The owner calls it at the
  // end of its loop iteration. Until it does, next_deadline() is due.
  void flush(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] bool is_waiting() const { return timer_.is_waiting(); }
  // A retry is due that no event waits for, and that has not been postponed yet.
  [[nodiscard]] bool can_postpone_retry(Time now) const {
    return timer_.can_postpone(now) && !committer_.has_backlog();
  }
  void postpone_retry(Time until) { timer_.postpone(until); }

  // Results

  // The committed runs that the owner has yet to announce to the members, in the order of the log.
  [[nodiscard]] std::span<const OrderedRun> committed() const { return committer_.runs(); }
  // Removes the first `count` runs from committed().
  void consume(std::size_t count);
  // While the owner checks whether the committed runs were announced, they are no reason for an election.
  void set_checks_announcements(bool checks) {
    stalls_.set_checks_announcements(checks);
    timer_.request_flush();
  }
  // Adds a record of the commit position, unless the journal has it. Call it after flush(), when numbers are
  // exposed. A restarted voter would otherwise let a forked log overwrite them unnoticed.
  void store_commit() { journal_.write_commit(); }
  [[nodiscard]] std::uint64_t consumed_lsn() const { return committer_.consumed_lsn(); }

  [[nodiscard]] bool is_leader() const { return epoch_.is_leader(); }
  [[nodiscard]] OrderEpoch promised() const { return epoch_.promised(); }
  [[nodiscard]] Incarnation incarnation() const { return slots_.incarnation(); }
  [[nodiscard]] const OrderLog& log() const { return log_; }
  [[nodiscard]] OrderVoterView view() const;
  void check_invariants() const;

 private:
  [[nodiscard]] std::optional<sequencer::Slot> admit(const LinkInfo& from, const OrderEpoch& epoch,
                                                     Effects& fx) const;
  [[nodiscard]] bool serves_as_outsider(const LinkInfo& from) const;

  // A part calls only the parts above it.
  sequencer::VoterContext context_;
  Rng rng_;
  OrderLog log_;
  sequencer::VoterTimer timer_;
  sequencer::VoterSlots slots_;
  sequencer::EpochState epoch_;
  sequencer::ProgressTracker progress_;
  sequencer::LeaderMonitor monitor_;
  sequencer::Committer committer_;
  sequencer::VoterJournal journal_;
  sequencer::StatusExchange status_;
  sequencer::ConfigChanger changer_;
  sequencer::LogFetcher fetcher_;
  sequencer::LogReceiver receiver_;
  sequencer::LogSender sender_;
  sequencer::LeadershipToken token_;
  sequencer::VoteGranter granter_;
  sequencer::Election election_;
  sequencer::StallHandler stalls_;
};

}  // namespace boato
