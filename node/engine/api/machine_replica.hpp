// SPDX-License-Identifier: Apache-2.0
// One replica of a replicated state machine: what is behind a Machine. It owns the version of the state, the
// checkpoints and the callbacks of its own operations. The application's callbacks never run at the same
// time, operations are applied in the order of their numbers, and each accepted `done` runs once. Any thread.
//
// A topic with the default contract expires its operations and checkpoints. A replica that lacks operations
// there asks the others for a new checkpoint. The contract stays the one that release 0.4.0 declares.
#pragma once

#include <boato/machine.hpp>

#include "node/engine/api/calls.hpp"
#include "node/engine/api/machine_checkpoints.hpp"
#include "node/engine/api/state_comparison.hpp"
#include "overlay/wire/event_group.hpp"

#include <map>
#include <mutex>

namespace boato {

class MachineReplica : public std::enable_shared_from_this<MachineReplica> {
 public:
  using Done = Machine::Done;
  using Snapshot = Machine::Snapshot;
  using Callback = std::function<void(const Result<Done>&)>;
  // The content type of an event that is no operation, and only has a place in the order.
  static constexpr std::string_view mark_type = "application/vnd.boato.mark";

  // The thread that calls on_item() makes these waits when it writes a checkpoint.
  MachineReplica(Machine::Options how, const PeerCommon& peer, PublishWaits may_wait = {});

  // The steps of a start, in order. begin() runs the application's restore(), so it belongs to no turn.
  ApiCall<Topic> open_topic(PeerCommon& peer, std::string name, Duration within) const;
  void begin(Topic opened);
  // The subscription must end before the replica does. Without a handler, its items go to on_item().
  ApiCall<Subscription> subscribe(PeerCommon& peer, bool with_handler);
  void on_item(const Item& item);

  // Machine::post for an event of this content type.
  Result<Publication> send(Bytes operation, std::string_view type, std::optional<std::uint64_t> expect,
                           Callback done, const ProducerSequence& producer = {});
  // The result of that operation, if it is the last one of its producer that this replica has applied.
  [[nodiscard]] std::optional<Done> result_of(const ProducerSequence& producer) const;
  // Removes the callback of an own operation. It reads `seq` under the lock under which send() numbers it.
  [[nodiscard]] Callback take_waiting(const std::uint64_t& seq);
  // Machine::read. Empty: the replica does not have that version yet.
  [[nodiscard]] std::optional<Result<std::uint64_t>> read(std::uint64_t at_least,
                                                          const std::function<void()>& look);
  // For a call that has waited in vain. A replica that still lacks a state says so, and asks for it again.
  [[nodiscard]] Error explain_timeout(Error timeout);
  [[nodiscard]] ChangeSignal& changes() { return changed_; }
  [[nodiscard]] std::uint64_t applied() const;
  Result<Snapshot> snapshot();

 private:
  void take(const Item& item);
  void on_gap(const Gap& gap);
  void on_event(const Event& event);
  void on_mark(const Event& mark, bool is_own);
  void publish_mark(std::string_view text);
  void begin_search();
  void ask_for_state();
  void begin_at(const Snapshot& snapshot);
  void apply(const Event& event);
  void remember_result(const Event& event, const Done& done);
  void advance(std::uint64_t to);
  void compare(const Event& told);
  void fence(const std::string& why);
  void fail_waiting(const Error& error, bool for_good);

  Machine::Options options_;
  PublishWaits waits_;
  PeerId self_;
  std::uint64_t incarnation_;
  std::size_t part_bytes_;
  bool has_checkpoints_ = false;
  bool shares_state_ = false;     // It writes a checkpoint when another replica asks for one.
  CheckpointDriver checkpoints_;  // Only on_item() uses it, and `log_bytes_`.
  std::uint64_t log_bytes_ = 0;
  std::uint64_t own_checkpoint_seq_ = 0;  // its last part; only on_item() uses it

  mutable std::mutex mutex_;  // held while the callbacks of Options run
  ChangeSignal changed_;
  std::uint64_t version_ = 0;  // guarded by mutex_, as the next group
  std::optional<StateComparison> comparison_;
  std::optional<CheckpointSearch> search_;  // operations are missing
  std::string lack_;                        // which ones
  std::uint64_t wanted_at_ = 0;             // the number of the oldest request for a state that has no offer
  Time asked_at_{};
  std::optional<Snapshot> unwritten_;
  std::map<std::uint64_t, std::pair<wire::ProducerMark, Done>> results_;  // by producer
  std::vector<std::pair<Callback, Result<Done>>> finished_;               // to be called without the lock
  bool live_ = false;  // what is applied now is new to the others, too
  std::optional<Error> fenced_;

  std::mutex waiting_mutex_;                   // taken after `mutex_`
  std::map<std::uint64_t, Callback> waiting_;  // own operations, by seq
  std::optional<Error> refusal_;               // of further operations

  Topic topic_;
};

}  // namespace boato
