// SPDX-License-Identifier: Apache-2.0
// Who keeps a topic next: its replicas decide that among themselves, one change at a time.
//   a replica is away for long, or there are fewer than the contract asks for
//   -> the first of those that are here tells the newcomers to get ready, until they hold everything
//   -> promise, accept: Paxos (Lamport, "Paxos made simple", 2001), one instance for each configuration
//   -> a quorum has signed the same words: the directory takes them as the topic's new replicas
// So whoever comes late with another wish learns what was decided, and two configurations of one number never
// differ. Of a topic with a total order the voters' log decides instead (sequencer/config_changer.hpp): the
// one who proposes tells the voters until it has, and gathers their signed words. Rules: (1) a voter says
// nothing that its disk has not; (2) it votes on the next change only when it holds what it owed to the last
// one; (3) nobody is voted out whom the voter can reach, unless the set shrinks or the proposer leaves it.
// Knows peers and ballots; does not know events, nor how a newcomer gets them
// (overlay/past/state_transfer.hpp).
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/replica/config.hpp"
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/replica_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace boato {

class Succession {
 public:
  struct Context {
    const SuccessionConfig& config;
    const Self& self;
    const LinkTable& links;
    const wire::ReplicaSet& set;  // the present replicas
    const std::uint64_t& number;  // of their configuration
    const Digest& founding;
    TopicTag tag;
    std::uint32_t wanted = 0;  // replicas, by the contract
    bool by_log = false;       // the voters' log decides
  };
  Succession(const Context& context, Rng rng) : context_{context}, rng_{rng}, wanted_{context.wanted} {}

  // What this voter had said when its process began. `kept`: as kept() gave it; statements of others before
  // its own are passed over.
  void recover(const Epoch& promised, Bytes kept);
  // There are other replicas now: what was asked about them is over.
  void on_change(Time now);
  // The next changes are made without the usual delays.
  void hurry(Time now);
  // The contract asks for this many replicas now.
  void want(Time now, std::uint32_t replicas);
  // This replica will not return, so it is replaced at once.
  void on_gone(Time now, const PeerId& replica);
  // While this is set, this replica proposes a configuration without itself.
  void set_resigning(Time now, bool resigning);

  // --- as a voter
  // `whole`: this peer holds all that it owes to the present configuration.
  void on(const LinkInfo& from, const wire::Nominate& m, bool whole, Effects& fx);
  // What is to be on disk before anything is answered, and the mark for it; 0: nothing is new.
  [[nodiscard]] std::uint64_t take_unsaved() { return std::exchange(unsaved_, false) ? mark_ : 0; }
  [[nodiscard]] const Epoch& promised() const { return promised_; }
  [[nodiscard]] Bytes kept() const { return accepted_; }
  void on_saved(std::uint64_t mark, bool kept, Effects& fx);

  // --- by the log
  [[nodiscard]] bool by_log() const { return context_.by_log; }
  // Whether the proposal breaks rule 3.
  [[nodiscard]] bool drops_one(const wire::ReplicaSet& next, const PeerId& proposer) const;
  // Answers with our word that the log has decided these, in that generation of it. All say the same.
  void testify(const LinkInfo& from, const wire::Nominate& m, const wire::ReplicaSet& decided,
               std::uint64_t generation, Effects& fx) const;
  // The log has decided these, and the directory does not know it yet.
  void gather(Time now, const wire::ReplicaSet& decided, Effects& fx);

  // --- as the one who proposes
  // The words of a quorum, once they are all here; empty: not yet.
  [[nodiscard]] std::vector<std::byte> on(Time now, const LinkInfo& from, const wire::Nominated& m,
                                          Effects& fx);
  [[nodiscard]] Time next_deadline() const { return due_; }
  // Also after a change of links: it has no deadline while nothing else can make a change due.
  void start(Time now) {
    if (due_ == never) due_ = now + rng_.jitter(context_.config.look_every);
  }
  // choose(std::span<const PeerId> stay) names who would keep the topic together with these.
  template <class Choose>
  void on_deadline(Time now, bool whole, Choose&& choose, Effects& fx) {
    if (due_ > now) return;
    due_ = next_look(now);
    if (step_) return ask_again(now, fx);
    if (const auto stay = look(now); stay && whole) propose(now, choose(std::span<const PeerId>{*stay}), fx);
    if (!step_ && may_rest()) due_ = never;
  }
  // Proposes that these follow the present ones.
  void propose(Time now, wire::ReplicaSet next, Effects& fx);
  // The same, without the usual delays. It replaces a proposal that is open.
  void propose_now(Time now, wire::ReplicaSet next, Effects& fx) {
    if (gathers_ && step_) return;
    hurry(now);
    propose(now, std::move(next), fx);
  }
  [[nodiscard]] bool proposing() const { return step_.has_value(); }
  // f(const PeerId&) for newcomers that are to get ready and have no link.
  template <class F>
  void each_far(F&& f) const {
    if (step_ != wire::NominateStep::ready) return;
    for (const PeerId& peer : next_.voters())
      if (!here(peer) && !context_.set.has(peer)) f(peer);
  }

 private:
  struct Answer {
    std::uint64_t mark = 0;
    LinkId to;
    wire::Nominated said;  // without its statement
    std::vector<std::byte> statement;
  };
  [[nodiscard]] bool here(const PeerId& peer) const {
    return peer == context_.self.id || context_.links.find(peer);
  }
  [[nodiscard]] std::size_t target() const;  // the size of the set that the contract asks for
  [[nodiscard]] Time next_look(Time now);
  [[nodiscard]] std::vector<PeerId> reachable_first(std::vector<PeerId> replicas) const;
  void begin_deciding(Time now, Effects& fx);
  [[nodiscard]] bool may_rest() const;
  [[nodiscard]] std::optional<std::vector<PeerId>> look(Time now);
  [[nodiscard]] std::vector<std::byte> signed_word(const wire::Nominate& m, const Epoch& ballot) const;
  // Of a statement about the next configuration; null if it is none.
  [[nodiscard]] std::optional<wire::Configuration> read_word(Bytes statement, const PeerId& issuer) const;
  void begin_ballot(Time now, Effects& fx);
  void begin_gathering(Time now, Effects& fx);
  void take_word(std::size_t voter, const wire::Configuration& said, Bytes statement);
  void ask(Time now, Effects& fx);
  void ask_again(Time now, Effects& fx);
  void give_up(Time now);

  const Context context_;
  Rng rng_;
  std::uint32_t wanted_;
  bool resigning_ = false;
  Time hurry_until_{};
  // The voter.
  Epoch promised_;
  std::vector<std::byte> accepted_;  // our statement on the next configuration; empty: none
  std::uint64_t mark_ = 0;
  bool unsaved_ = false;
  std::deque<Answer> answers_;  // that wait for the disk
  // The proposer.
  std::optional<wire::NominateStep> step_;  // none: it proposes nothing
  wire::ReplicaSet next_;
  std::uint64_t round_ = 0, highest_ = 0;
  Epoch best_;  // the highest ballot in which somebody has accepted something
  std::vector<PeerId> ready_;
  bool gathers_ = false;    // words for what the log has decided, not for a wish
  std::uint32_t told_ = 0;  // voters that have answered, by index
  std::array<std::vector<std::byte>, wire::voters_max> words_;
  Time until_ = never;  // it has no answer by then: others may try
  // What makes a change due.
  std::array<Time, wire::voters_max> away_since_ = never_yet();
  Time few_since_ = never;
  Time due_ = never;

  static constexpr std::array<Time, wire::voters_max> never_yet() {
    std::array<Time, wire::voters_max> times{};
    times.fill(never);
    return times;
  }
};

}  // namespace boato
