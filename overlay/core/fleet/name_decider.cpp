// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/name_decider.hpp"

#include "overlay/core/replicas/topic_sealing.hpp"
#include "overlay/fleet/mutants.hpp"
#include "overlay/membership/administration.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

// Nodes that have just been dialled get this long before they count as missing.
constexpr Duration decision_patience = std::chrono::seconds{1};
constexpr Duration decision_step_within = std::chrono::seconds{10};
constexpr Duration decision_abandoned_after = std::chrono::seconds{3};
// On a slow network, each call may end before the acceptances arrive. The next call then uses them.
constexpr Duration acceptances_kept_for = std::chrono::minutes{1};
constexpr Duration outbid_pause_min = std::chrono::milliseconds{50};
constexpr unsigned outbid_doublings_max = 4;
constexpr std::string_view forget_hint =
    ": start them, or run 'boato nodes forget NAME' for each that is gone for good";

// The replicas of the name's newest topic that has any.
wire::ReplicaSet last_replicas(const Directory& directory, std::string_view name) {
  if (const TopicRecord* live = directory.find(name); live && !live->replicas.empty()) return live->replicas;
  for (const TopicRecord* record : directory.lives(name))
    if (!record->replicas.empty()) return record->replicas;
  return {};
}

std::vector<PeerId> those_without(std::vector<PeerId> nodes, const Electorate::Test& test) {
  std::erase_if(nodes, test);
  return nodes;
}

// The proposer publishes what it adopts with its own right, so a voter could otherwise declare an unsigned
// topic through it.
bool may_adopt(Time now, const PeerContext& peer, std::string_view name, Bytes statements) {
  wire::StatementView genesis;
  return !wire::parse_statement(statements, genesis) || !declares_unsigned(*peer.self.crypto, genesis) ||
         peer.access.allows(now, genesis.issuer, Right::administer, name);
}

bool has_earlier_release(const PeerContext& peer) {
  const auto is_earlier = [](std::uint32_t flags) { return (flags & wire::flag_unsigned_topics) == 0; };
  return std::ranges::any_of(peer.links.all(), is_earlier, &LinkInfo::flags) ||
         std::ranges::any_of(peer.nodes.all(),
                             [&](const auto& node) { return is_earlier(node.second.flags); });
}

}  // namespace

NameDecider::Decision& NameDecider::decision_for(Time now, std::string_view name, Goal goal) {
  const auto [at, is_new] = decisions_.try_emplace({std::string{name}, goal});
  Decision& decision = at->second;
  if (is_new || now - decision.polled > decision_abandoned_after) decision.began = now;
  if (is_new)
    begin_step(now, decision, goal == Goal::creation ? wire::VoteStep::prepare : wire::VoteStep::attend);
  decision.polled = now;
  return decision;
}

void NameDecider::begin_step(Time now, Decision& decision, wire::VoteStep step) {
  decision.step = step;
  decision.step_began = now;
  decision.round = VoteRound{rng_.next()};
  if (step != wire::VoteStep::prepare) return;
  decision.ballot = std::max(decision.ballot, decision.highest_ballot) + 1;
  decision.adopted = {};
  decision.value.clear();
  decision.outbid = false;
}

Errc NameDecider::wait_until(Time at) {
  poll_at_ = std::min(poll_at_, at);
  return Errc::would_block;
}

std::string NameDecider::unreadiness(Goal goal) const {
  if ((peer_.self.flags & wire::flag_register) == 0) return {};
  const bool knows_others = peer_.nodes.all().size() > (own_.is_listed() ? 1 : 0);
  if ((!peer_.membership.joined() && !knows_others) || !gossip_.is_informed())
    return "this peer has not joined its overlay yet";
  if (peer_.self.role != NodeRole::program && !own_.is_listed())
    return "this node has not written its record to its data folder yet";
  if (has_only_joining_nodes(peer_.nodes))
    return "the storage nodes have not joined an overlay yet: see 'boato nodes', and check their seeds";
  const std::size_t known = peer_.nodes.storage_nodes(), expected = peer_.config.fleet.expect;
  if (goal == Goal::removal || known >= expected) return {};
  return "replicas.expect asks for " + std::to_string(expected) + " storage nodes, and this peer knows " +
         std::to_string(known);
}

// Asks the nodes of the present step. It succeeds when enough of them have agreed.
Result<void, Errc> NameDecider::collect(Time now, std::string_view name, Decision& decision,
                                        const Electorate& electorate) {
  const bool accepts = decision.step == wire::VoteStep::accept;
  const wire::ReplicaSet former = accepts || BOATO_MUTANT(mutant::removal_ignores_replicas)
                                      ? wire::ReplicaSet{}
                                      : last_replicas(peer_.directory, name);
  std::vector<PeerId> guards, asked = accepts ? decision.promised : electorate.nodes();
  for (const PeerId& replica : former.voters())
    if (const NodeEntry* node = peer_.nodes.find(replica); node && !node->gone()) guards.push_back(replica);
  for (const PeerId& guard : guards)
    if (std::ranges::count(asked, guard) == 0) asked.push_back(guard);
  decision.round.ask(now, peer_, asked,
                     {0, decision.step, name, decision.electorate, decision.ballot,
                      accepts ? Bytes{decision.value} : Bytes{}, records_of_name(peer_.directory, name)});

  const Electorate::Test agrees = [&](const PeerId& id) { return decision.round.is_granted_by(peer_, id); };
  const Electorate::Test is_here = [&](const PeerId& id) {
    return id == peer_.self.id || peer_.links.find(id);
  };
  const auto suffices = [&](const Electorate::Test& test) {
    return electorate.has_majority(test) && those_without(guards, test).size() < former.quorum();
  };
  if (suffices(agrees)) return {};
  const bool is_reachable = suffices(is_here);
  const Electorate::Test& counts = is_reachable ? agrees : is_here;
  const bool lacks_majority = !electorate.has_majority(counts);
  decision.obstacle =
      (lacks_majority ? "a majority of the storage nodes must agree"
                      : "a majority of the replicas of the last topic with this name must agree") +
      std::string{is_reachable ? ", and these have not answered: " : ", and these cannot be reached: "} +
      peer_.nodes.names_of(those_without(lacks_majority ? electorate.nodes() : guards, counts)) +
      std::string{is_reachable ? "" : forget_hint};
  if (!is_reachable && now - decision.began >= decision_patience) return Errc::no_quorum;
  return wait_until(decision.round.next_deadline());
}

Result<void, Errc> NameDecider::choose_value(Time now, std::string_view name, const Contract& contract,
                                             Decision& decision, const Electorate& electorate) {
  const Electorate::Test agrees = [&](const PeerId& id) { return decision.round.is_granted_by(peer_, id); };
  const std::vector<PeerId> silent = those_without(electorate.nodes(), agrees);
  // A node that is up may only be slower than the majority. It should be as likely a replica as the others.
  const Time patient_until = decision.step_began + decision_patience / 2;
  if (now < patient_until &&
      std::ranges::any_of(silent, [&](const PeerId& id) { return !peer_.nodes.is_absent(id); }))
    return wait_until(std::min(patient_until, decision.round.next_deadline()));
  decision.promised = those_without(electorate.nodes(), [&](const PeerId& id) { return !agrees(id); });

  const std::uint64_t first_life = std::max(decision.first_life, first_free_life(peer_.directory, name));
  wire::StatementView genesis;
  const auto adopted =
      wire::parse_statement(decision.value, genesis) ? decode_genesis(*peer_.self.crypto, genesis) : nullptr;
  if (adopted && adopted->name == name && adopted->life >= first_life) return {};
  FirstReplicas first;
  auto drafted = peer_.directory.draft(now, name, contract, first_life, [&](const TopicId& id) {
    return first = placer_.choose_first(now, id, name, contract, silent);
  });
  if (!drafted) return drafted.error();
  // If those nodes never returned, the topic would hold its name without ever having worked.
  if (const auto absent = placer_.absent_of(first.set, silent);
      !absent.empty() && first.set.size() - absent.size() < first.set.quorum()) {
    decision.obstacle =
        "most of its replicas would be nodes that are down or stopping: " + peer_.nodes.names_of(absent) +
        std::string{forget_hint};
    return Errc::no_quorum;
  }
  decision.value = std::move(*drafted);
  return {};
}

Result<void, Errc> NameDecider::publish(Time now, std::string_view name, Bytes statements) {
  const auto created = peer_.directory.create(now, statements, peer_.active_links(), peer_.fx);
  decisions_.erase({std::string{name}, Goal::creation});
  if (!created) return created.error();
  // A restored log that begins later starts with a checkpoint of the restoring peer.
  if (const TopicRecord& record = **created;
      record.creator == peer_.self.id && record.first_number == 1 && record.changes.empty())
    seal_topic(now, peer_, record);
  return {};
}

Result<void, Errc> NameDecider::create(Time now, std::string_view name, const Contract& contract) {
  Decision& decision = decision_for(now, name, Goal::creation);
  decision.obstacle = unreadiness(Goal::creation);
  // A leaf fetches the register only now, and forgets it soon after the call has ended.
  if (peer_.links.parent() && !gossip_.is_informed()) return wait_until(now + decision_patience / 10);
  if (!decision.obstacle.empty()) return Errc::no_quorum;
  const auto choose = [&](const TopicId& id) { return placer_.choose_first(now, id, name, contract); };
  if (peer_.nodes.storage_nodes() == 0 || choose({}).set.empty()) {
    const auto drafted = peer_.directory.draft(now, name, contract, 0, choose);
    if (drafted) return publish(now, name, *drafted);
    if (wire::is_unsigned(contract) && has_earlier_release(peer_))
      decision.obstacle = "the replicas of an unsigned topic need release 0.5.0: upgrade the storage nodes";
    else if (!contract.place.empty())
      decision.obstacle = "no storage node matches the placement " + contract.place + ": see 'boato nodes'";
    else if (peer_.access.has_authority())
      decision.obstacle = "no suitable storage node has a grant to subscribe to it: see 'boato nodes'";
    return drafted.error();
  }

  const Electorate electorate = topic_electorate(now, peer_, name);
  const bool has_other_nodes = std::exchange(decision.electorate, electorate.hash()) != electorate.hash();
  const bool is_chosen =
      decision.step == wire::VoteStep::accept && !decision.outbid &&
      electorate.has_majority([&](const PeerId& id) { return decision.round.is_granted_by(peer_, id); });
  // The chosen topic may have been published by another peer, and removed again.
  const std::uint64_t free_life = first_free_life(peer_.directory, name);
  const bool has_other_life =
      std::exchange(decision.free_life, free_life) != free_life && decision.step == wire::VoteStep::accept;
  if (has_other_nodes || has_other_life ||
      (!is_chosen &&
       now >= (decision.outbid ? decision.resume_at : decision.step_began + decision_step_within)))
    begin_step(now, decision, wire::VoteStep::prepare);
  if (decision.outbid) return wait_until(decision.resume_at);
  if (decision.step == wire::VoteStep::prepare) {
    if (const auto promised = collect(now, name, decision, electorate); !promised) return promised;
    if (const auto chosen = choose_value(now, name, contract, decision, electorate); !chosen) return chosen;
    begin_step(now, decision, wire::VoteStep::accept);
  }
  if (const auto accepted = collect(now, name, decision, electorate); !accepted) return accepted;
  return publish(now, name, std::exchange(decision.value, {}));
}

bool NameDecider::is_removing(std::string_view name) const {
  const auto at = decisions_.find({std::string{name}, Goal::removal});
  return at != decisions_.end() && at->second.step == wire::VoteStep::removed;
}

// The tombstone spreads as soon as it is signed, so it is signed only after a majority has answered.
Result<void, Errc> NameDecider::remove(Time now, std::string_view name) {
  Decision& decision = decision_for(now, name, Goal::removal);
  const Electorate electorate = topic_electorate(now, peer_, name);
  if (std::exchange(decision.electorate, electorate.hash()) != electorate.hash())
    begin_step(now, decision, decision.step);
  if (decision.step == wire::VoteStep::attend) {
    decision.obstacle = unreadiness(Goal::removal);
    if (!decision.obstacle.empty()) return Errc::no_quorum;
    if (const auto attended = collect(now, name, decision, electorate); !attended) return attended;
    const TopicRecord* record = peer_.directory.find(name);
    if (!record) return Errc::no_such;
    if (const auto removed = peer_.directory.remove(now, record->tag, peer_.active_links(), peer_.fx);
        !removed)
      return removed;
    begin_step(now, decision, wire::VoteStep::removed);
  }
  // A successor exists only if a majority knew of the removal.
  if (!is_declared(peer_.directory, name))
    if (const auto stored = collect(now, name, decision, electorate); !stored) return stored;
  decisions_.erase({std::string{name}, Goal::removal});
  return {};
}

std::string NameDecider::obstacle(std::string_view name) const {
  const Decision* newest = nullptr;
  for (const Goal goal : {Goal::creation, Goal::removal})
    if (const auto at = decisions_.find({std::string{name}, goal});
        at != decisions_.end() && (!newest || at->second.polled > newest->polled))
      newest = &at->second;
  return newest ? newest->obstacle : std::string{};
}

// Proposers that keep outbidding each other pause ever longer, until one has the time for both its steps.
void NameDecider::back_off(Time now, Decision& decision) {
  const Duration round_trip = std::clamp(now - decision.step_began, outbid_pause_min, decision_patience);
  const Duration longest = 2 * round_trip * (1 << std::min(decision.outbids++, outbid_doublings_max));
  decision.resume_at =
      now + Duration{static_cast<Duration::rep>(rng_.below(static_cast<std::uint64_t>(longest.count())))};
}

bool NameDecider::on(Time now, const LinkInfo& from, const wire::VoteReply& reply) {
  const auto at = std::ranges::find(decisions_, reply.token,
                                    [](const auto& entry) { return entry.second.round.token(); });
  if (at == decisions_.end()) return false;
  Decision& decision = at->second;
  if (!decision.round.on_reply(now, from.peer, reply.vote)) return true;
  poll_at_ = now;
  decision.first_life = std::max(decision.first_life, std::min(reply.first_life, creation_time_max));
  if (reply.vote == wire::Vote::later) fetch_records(now, peer_, from, reply.records);
  if (reply.vote == wire::Vote::outbid && !std::exchange(decision.outbid, true)) back_off(now, decision);
  if (reply.vote == wire::Vote::outbid)
    decision.highest_ballot = std::max(decision.highest_ballot, std::min(reply.round, creation_time_max / 2));
  const Ballot ballot{reply.round, reply.proposer};
  if (decision.step == wire::VoteStep::prepare && !reply.accepted.empty() && ballot > decision.adopted &&
      may_adopt(now, peer_, at->first.first, reply.accepted)) {
    decision.adopted = ballot;
    decision.value.assign(reply.accepted.begin(), reply.accepted.end());
  }
  return true;
}

void NameDecider::on_deadline(Time now) {
  if (poll_at_ <= now) poll_at_ = never;
  std::erase_if(decisions_, [&](const auto& entry) {
    const auto& [name, goal] = entry.first;
    const Decision& decision = entry.second;
    const bool is_accepting = decision.step == wire::VoteStep::accept && !decision.outbid;
    const bool is_settled = goal == Goal::creation && is_declared(peer_.directory, name);
    return is_settled ||
           now - decision.polled > (is_accepting ? acceptances_kept_for : decision_abandoned_after);
  });
}

}  // namespace boato
