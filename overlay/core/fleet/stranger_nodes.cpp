// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/stranger_nodes.hpp"

#include "overlay/base/identity_mutants.hpp"
#include "overlay/base/mix.hpp"
#include "overlay/core/fleet/name_records.hpp"

#include <algorithm>

namespace boato {

namespace {

constexpr Duration stranger_dial_every = std::chrono::seconds{10};

std::vector<std::byte> statements_of(const NodeEntry& node) {
  std::vector<std::byte> statements;
  node.append_statements(statements);
  return statements;
}

}  // namespace

bool StrangerNodes::doubts(const LinkInfo& from) const {
  const NodeEntry *own = peer_.nodes.find(peer_.self.id), *sender = peer_.nodes.find(from.peer);
  return own && own->seniority > 0 && !(sender && sender->seniority > 0) &&
         !BOATO_MUTANT(mutant::remembered_declaration_wins);
}

std::vector<std::byte> StrangerNodes::sift(Time now, const LinkInfo& from, Bytes statements) {
  std::vector<std::byte> accepted;
  const auto trusts = [&](const PeerId& issuer) { return peer_.may_store(now, issuer, std::nullopt); };
  for (wire::StatementView statement; doubts(from) && wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size())) {
    const std::optional<NodeFacts> record = decode_node(statement);
    wire::NodeRemark remark;
    const bool is_remark =
        statement.type == wire::StatementType::node_remark && wire::decode_record(statement.body, remark);
    const bool is_stranger =
        record ? record->seniority > 0 && record->id != from.peer && !peer_.nodes.find(record->id) &&
                     !peer_.links.find(record->id)
               : is_remark && !peer_.nodes.find(remark.node) && strangers_ && strangers_->find(remark.node);
    if (is_stranger && !strangers_) strangers_.emplace(peer_.config.fleet, peer_.self);
    if (is_stranger) sources_.insert(from.peer);
    // The register rejects a forged statement again, and that closes the link.
    if (!is_stranger || strangers_->merge(now, statement.whole, trusts) != NodeRegister::Merge::done)
      accepted.insert(accepted.end(), statement.whole.begin(), statement.whole.end());
  }
  accepted.insert(accepted.end(), statements.begin(), statements.end());
  return accepted;
}

// The record of a storage node may arrive after those of the nodes that it names.
void StrangerNodes::adopt_vouched(Time now) {
  const auto is_admitted = [&](const PeerId& id) {
    const NodeEntry* node = peer_.nodes.find(id);
    return node && node->seniority > 0;
  };
  if (!strangers_) return;
  const bool is_vouched = std::ranges::any_of(sources_, is_admitted);
  for (const auto& [id, node] : strangers_->all())
    if (!peer_.nodes.find(id) && (is_vouched || node.gone() || peer_.links.find(id)))
      peer_.nodes.merge(now, statements_of(node));
}

bool StrangerNodes::on(Time now, const LinkInfo& from, const wire::VoteReply& reply) {
  if (!strangers_ || reply.token != round_.token()) return false;
  round_.on_reply(now, from.peer, reply.vote);
  return true;
}

void StrangerNodes::sweep(Time now) {
  if (!strangers_) return;
  adopt_vouched(now);
  const bool dials = now >= dial_at_;
  if (dials) dial_at_ = now + stranger_dial_every;
  bool has_open = false, has_absent = false;
  for (const auto& [id, node] : strangers_->all()) {
    if (peer_.nodes.find(id) || node.gone()) continue;
    has_open = true;
    has_absent = has_absent || node.down();
    if (dials) peer_.dial_node(node);
  }
  if (has_absent) forget_absent(now);
  if (has_open) return;
  strangers_.reset();
  sources_.clear();
}

// A voter grants the request only if it counts the same voters. The admission of a stranger in this overlay
// would be stored at one of any majority.
void StrangerNodes::forget_absent(Time now) {
  const NodeEntry* own = peer_.nodes.find(peer_.self.id);
  if (!own || !peer_.may_forget(now, own->id, *own)) return;
  if (const std::uint64_t about = mix(strangers_->digest()) ^ peer_.nodes.digest();
      std::exchange(asked_about_, about) != about)
    round_ = VoteRound{mix(about ^ static_cast<std::uint64_t>(now.time_since_epoch().count()))};
  const Electorate voters = node_electorate(now, peer_, own->id);
  if (!voters.has_majority([&](const PeerId& id) { return round_.is_granted_by(peer_, id); })) {
    std::vector<PeerId> asked = voters.nodes();
    std::erase_if(asked, [&](const PeerId& id) { return peer_.nodes.is_absent(id); });
    return round_.ask(now, peer_, asked,
                      {0, wire::VoteStep::store_node, {}, voters.hash(), 0, own->statement});
  }
  for (const auto& [id, node] : strangers_->all()) {
    if (!node.down() || peer_.nodes.find(id)) continue;
    peer_.nodes.merge(now, statements_of(node));
    if (const NodeEntry* listed = peer_.nodes.find(id))
      peer_.nodes.remark(now, *listed, wire::NodeVerdict::forgotten);
  }
}

}  // namespace boato
