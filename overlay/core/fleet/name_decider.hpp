// SPDX-License-Identifier: Apache-2.0
// Creates and removes topics with replicas, with the agreement of a majority of the storage nodes.
//
// A decision also needs so many replicas of the name's last topic that the others are no quorum. That topic
// could otherwise acknowledge events behind a partition, while its successor does too.
//
// A decision advances only while its caller polls it. If the caller gives up after a node has accepted its
// proposal, the next creation of that name can adopt the proposal.
#pragma once

#include <boato/result.hpp>

#include "overlay/core/fleet/name_records.hpp"
#include "overlay/core/fleet/own_node.hpp"
#include "overlay/core/fleet/register_gossip.hpp"
#include "overlay/core/fleet/vote_round.hpp"
#include "overlay/core/replicas/replica_placer.hpp"
#include "overlay/fleet/vote_book.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class NameDecider {
 public:
  NameDecider(PeerContext& peer, const OwnNode& own, const RegisterGossip& gossip,
              const ReplicaPlacer& placer)
      : peer_{peer}, own_{own}, gossip_{gossip}, placer_{placer}, rng_{peer.rng.fork("decider")} {}

  // Both return would_block while the decision runs, and no_quorum while obstacle() keeps it from running.
  // After a success of create(), the name is declared, though perhaps by another peer with another contract.
  [[nodiscard]] Result<void, Errc> create(Time now, std::string_view name, const Contract& contract);
  [[nodiscard]] Result<void, Errc> remove(Time now, std::string_view name);
  [[nodiscard]] bool is_removing(std::string_view name) const;
  // Why the last call for this name has not succeeded, as a sentence for people. Empty if nothing is known.
  [[nodiscard]] std::string obstacle(std::string_view name) const;

  // False: the reply belongs to no decision about a name.
  bool on(Time now, const LinkInfo& from, const wire::VoteReply& reply);
  // The callers should poll again at this time.
  [[nodiscard]] Time next_deadline() const { return poll_at_; }
  void on_deadline(Time now);

 private:
  enum class Goal : bool { creation, removal };
  struct Decision {
    wire::VoteStep step{};
    VoteRound round{};
    std::uint64_t electorate = 0, ballot = 0, highest_ballot = 0, first_life = 0;
    std::uint64_t free_life = 0;     // by this peer's directory, at the last call
    Ballot adopted{};                // of `value`, if a node had accepted it before
    std::vector<std::byte> value{};  // the statements of the new topic
    std::vector<PeerId> promised{};
    Time began{}, step_began{}, polled{}, resume_at{};
    bool outbid = false;
    unsigned outbids = 0;
    std::string obstacle{};
  };

  [[nodiscard]] Decision& decision_for(Time now, std::string_view name, Goal goal);
  [[nodiscard]] std::string unreadiness(Goal goal) const;
  void begin_step(Time now, Decision& decision, wire::VoteStep step);
  [[nodiscard]] Result<void, Errc> collect(Time now, std::string_view name, Decision& decision,
                                           const Electorate& electorate);
  [[nodiscard]] Result<void, Errc> choose_value(Time now, std::string_view name, const Contract& contract,
                                                Decision& decision, const Electorate& electorate);
  [[nodiscard]] Result<void, Errc> publish(Time now, std::string_view name, Bytes statements);
  void back_off(Time now, Decision& decision);
  [[nodiscard]] Errc wait_until(Time at);

  PeerContext& peer_;
  const OwnNode& own_;
  const RegisterGossip& gossip_;
  const ReplicaPlacer& placer_;
  Rng rng_;
  std::map<std::pair<std::string, Goal>, Decision> decisions_;
  Time poll_at_ = never;
};

}  // namespace boato
