// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/name_voter.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/core/fleet/name_records.hpp"

namespace boato {
namespace {

constexpr std::size_t waiting_votes_max = 4096;
constexpr std::size_t creation_bytes_max = 4 * wire::statement_bytes_max;
constexpr std::uint64_t ballot_round_max = std::uint64_t{1} << 62;

// A proposer of release 0.4.0 also counts the nodes without a data folder. Its majority is accepted only on
// the side of a partition that has the majority of today's voters.
bool agrees_on_voters(Time now, const PeerContext& peer, const LinkInfo& from,
                      const wire::VoteRequest& request) {
  const Electorate voters = topic_electorate(now, peer, request.name);
  if (voters.hash() == request.electorate) return true;
  const Electorate all_nodes{peer.nodes, Electorate::Subject::topic, request.name,
                             [&](const PeerId& id) { return peer.may_store(now, id, request.name); },
                             Electorate::Rule::all_nodes};
  return (from.flags & wire::flag_ranks) == 0 && all_nodes.hash() == request.electorate &&
         voters.has_majority([&](const PeerId& id) { return !peer.nodes.is_absent(id); });
}

}  // namespace

void NameVoter::on(Time now, const LinkInfo& from, const wire::VoteRequest& request) {
  if (request.round > ballot_round_max || request.statements.size() > creation_bytes_max ||
      request.name.size() > 255)
    return peer_.reject_malformed(from);
  Answer answer{from.id, {request.token, wire::Vote::later}};
  if (answers_.size() >= waiting_votes_max) return peer_.fx.send(from.id, Flow::control, answer.reply);
  if (request.step == wire::VoteStep::store_node)
    answer.reply.vote = store_node(now, from, request);
  else if (request.step <= wire::VoteStep::accept)
    vote_on_name(now, from, request, answer);
  answers_.push_back(std::move(answer));
  ++unstamped_;
}

wire::Vote NameVoter::store_node(Time now, const LinkInfo& from, const wire::VoteRequest& request) {
  wire::StatementView record;
  const auto subject = wire::parse_statement(request.statements, record) ? decode_node(record) : std::nullopt;
  if (!subject || !gossip_.merge(now, from, request.statements)) return wire::Vote::later;
  // A founder admits itself, even alone after a crash.
  const auto is_awaited = [&](const auto& entry) {
    const NodeEntry& node = entry.second;
    return node.is_storage_node() && node.is_founder() && peer_.may_store(now, node.id, std::nullopt);
  };
  const bool awaits_founder = !subject->is_founder() && std::ranges::any_of(peer_.nodes.all(), is_awaited);
  if (has_only_joining_nodes(peer_.nodes) &&
      (peer_.membership.awaits_seed() || !gossip_.is_informed() || awaits_founder))
    return wire::Vote::later;
  if (peer_.nodes.find(subject->id) && node_electorate(now, peer_, subject->id).hash() == request.electorate)
    return wire::Vote::granted;
  if (from.peer != peer_.self.id) gossip_.compare(now, from);
  return wire::Vote::later;
}

// The grant of a peer that has just joined may still be on its way, so a peer without one is told to wait.
void NameVoter::vote_on_name(Time now, const LinkInfo& from, const wire::VoteRequest& request,
                             Answer& answer) {
  wire::VoteReply& reply = answer.reply;
  if (!is_declared_by_use(request.name) &&
      !peer_.access.allows(now, from.peer, Right::administer, request.name))
    return peer_.fx.drop(DropReason::not_allowed, {}, from.peer);
  reply.records = records_of_name(peer_.directory, request.name);
  reply.first_life = first_free_life(peer_.directory, request.name);
  if (!agrees_on_voters(now, peer_, from, request)) {
    if (from.peer != peer_.self.id) gossip_.compare(now, from);
    return;
  }
  if (request.step != wire::VoteStep::attend && is_declared(peer_.directory, request.name))
    return fetch_records(now, peer_, from, request.records);

  reply.vote = wire::Vote::granted;
  if (request.step == wire::VoteStep::accept) reply.vote = accept(from, request);
  if (request.step == wire::VoteStep::prepare &&
      !book_.promise(now, request.name, {request.round, from.peer}))
    reply.vote = wire::Vote::outbid;
  if (reply.vote == wire::Vote::outbid) {
    reply.round = book_.highest_round(request.name);
  } else if (const auto* earlier = book_.accepted(request.name);
             earlier && request.step == wire::VoteStep::prepare) {
    reply.round = earlier->ballot.round;
    reply.proposer = earlier->ballot.proposer;
    answer.accepted = earlier->statements;
  }
}

// A later proposer must adopt what was accepted, so an invalid creation would block the name for ever.
wire::Vote NameVoter::accept(const LinkInfo& from, const wire::VoteRequest& request) {
  const Self& self = peer_.self;
  wire::StatementView genesis;
  const auto record =
      wire::parse_statement(request.statements, genesis) ? decode_genesis(*self.crypto, genesis) : nullptr;
  if (!record || record->name != request.name || record->founders.empty() ||
      !wire::statement_holds(*self.crypto, self.network, genesis)) {
    peer_.reject_malformed(from);
    return wire::Vote::outbid;
  }
  const bool accepted = record->life >= first_free_life(peer_.directory, request.name) &&
                        book_.accept(request.name, {{request.round, from.peer},
                                                    record->life,
                                                    {request.statements.begin(), request.statements.end()}});
  return accepted ? wire::Vote::granted : wire::Vote::outbid;
}

void NameVoter::stamp_answers(std::uint64_t revision) {
  for (; unstamped_ > 0; --unstamped_) answers_[answers_.size() - unstamped_].revision = revision;
}

void NameVoter::send_answers(std::uint64_t stored_revision) {
  for (; answers_.size() > unstamped_ && answers_.front().revision <= stored_revision; answers_.pop_front()) {
    Answer& answer = answers_.front();
    answer.reply.accepted = answer.accepted;
    if (answer.to == LinkId{} || peer_.links.find(answer.to))
      peer_.fx.send(answer.to, Flow::control, answer.reply);
  }
}

void NameVoter::sweep(Time now) {
  book_.prune(now, [&](std::string_view name, std::uint64_t life) {
    return life < first_free_life(peer_.directory, name);
  });
}

}  // namespace boato
