// SPDX-License-Identifier: Apache-2.0
#include "overlay/fleet/node_register.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"
#include "overlay/effects/signing.hpp"

#include <algorithm>
#include <array>
#include <tuple>

namespace boato {
namespace {

// A node's own record always beats that of a neighbour.
bool is_newer_record(const NodeFacts& a, const NodeFacts& b) {
  if (a.by_neighbour != b.by_neighbour) return b.by_neighbour;
  return a.precedence() != b.precedence() ? a.precedence() > b.precedence() : a.statement > b.statement;
}

// A newer record refutes a remark. A forgotten node stays forgotten over restarts, though, until it has given
// up its admission. Otherwise it could vote with other nodes that the majority has forgotten.
bool remark_applies(const NodeEntry::Remark& remark, const NodeFacts& record) {
  return remark.precedence() >= record.precedence() ||
         (remark.verdict >= wire::NodeVerdict::forgetting && !record.by_neighbour && record.seniority > 0 &&
          remark.seniority == record.seniority);
}

// Of two equal verdicts, the earlier one stays.
bool is_stronger_remark(const NodeEntry::Remark& a, const NodeEntry::Remark& b) {
  return std::tie(a.verdict, b.since_us, a.statement) > std::tie(b.verdict, a.since_us, b.statement);
}

bool proves_old_copy(const NodeFacts& earlier, const NodeEntry& node) {
  return !earlier.by_neighbour && earlier.incarnation != node.incarnation &&
         !boato::continues(node.runs, earlier.run()) &&
         (!node.missed ||
          std::pair{earlier.run(), earlier.statement} > std::pair{node.missed->run, node.missed->statement});
}

}  // namespace

const NodeEntry* NodeRegister::find(const PeerId& id) const {
  const auto at = nodes_.find(id);
  return at == nodes_.end() ? nullptr : &at->second;
}

bool NodeRegister::is_gone(const PeerId& id) const {
  const NodeEntry* node = find(id);
  return node && node->gone();
}

bool NodeRegister::is_absent(const PeerId& id) const {
  const NodeEntry* node = find(id);
  return node && !node->up();
}

std::string NodeRegister::name_of(const PeerId& id) const {
  const NodeEntry* node = find(id);
  return node && !node->name.empty() ? node->name : to_text(id).substr(0, 12);
}

std::string NodeRegister::names_of(std::span<const PeerId> ids) const {
  std::multiset<std::string> names;
  for (const PeerId& id : ids) names.insert(name_of(id));
  std::string list;
  for (const std::string& name : names) list.append(list.empty() ? "" : ", ").append(name);
  return list;
}

NodeRegister::Merge NodeRegister::merge(Time now, Bytes statements, const Trust& trusts) {
  Merge result = Merge::done;
  wire::StatementView statement;
  for (; !statements.empty() && result == Merge::done;
       statements = statements.subspan(statement.whole.size())) {
    if (!wire::parse_statement(statements, statement)) {
      result = Merge::malformed;
      break;
    }
    if (statement.type == wire::StatementType::node_record) result = merge_record(now, statement, trusts);
    if (statement.type == wire::StatementType::node_remark) result = merge_remark(now, statement, trusts);
  }
  evict_gone();
  return result;
}

void NodeRegister::remark(Time now, const NodeEntry& node, wire::NodeVerdict verdict) {
  merge(now, sign_body(self_, wire::StatementType::node_remark, node.incarnation, node.version,
                       wire::NodeRemark{node.id, verdict, node.seniority, self_.wall_us(now)}));
}

void NodeRegister::forget_as_ended(Time now, const NodeEntry& node) {
  if (node.remark.has_ended) return;
  // Only an earlier remark replaces one with the same verdict.
  const std::uint64_t since_us =
      node.remark.verdict == wire::NodeVerdict::forgotten ? node.remark.since_us - 1 : self_.wall_us(now);
  merge(now,
        sign_body(self_, wire::StatementType::node_remark, node.incarnation, node.version,
                  wire::FinalNodeRemark{{node.id, wire::NodeVerdict::forgotten, node.seniority, since_us}}));
}

// A record that cannot be decoded may come from a later release, so it is skipped.
NodeRegister::Merge NodeRegister::merge_record(Time now, const wire::StatementView& statement,
                                               const Trust& trusts) {
  std::optional<NodeFacts> record = decode_node(statement);
  if (!record || (record->by_neighbour && trusts && !trusts(statement.issuer))) return Merge::done;
  const NodeEntry* known = find(record->id);
  const bool is_newer = !known || is_newer_record(*record, *known);
  if (!is_newer && !proves_old_copy(*record, *known)) return Merge::done;
  const std::size_t of_its_kind = record->stores ? storage_nodes_ : nodes_.size() - storage_nodes_ - gone_;
  if (!known && of_its_kind >= config_.nodes_max && record->id != self_.id) return Merge::done;
  if (!wire::statement_holds(*self_.crypto, self_.network, statement)) return Merge::forged;

  if (known) unlist(*known);
  NodeEntry& node = nodes_[record->id];
  if (is_newer) std::swap(static_cast<NodeFacts&>(node), *record);
  if (!remark_applies(node.remark, node)) node.remark = {};
  if (node.missed && continues(node.runs, node.missed->run)) node.missed.reset();
  if (known && proves_old_copy(*record, node)) node.missed = {record->run(), std::move(record->statement)};
  relist(now, node);
  return Merge::done;
}

NodeRegister::Merge NodeRegister::merge_remark(Time now, const wire::StatementView& statement,
                                               const Trust& trusts) {
  wire::NodeRemark body;
  if (!wire::decode_record(statement.body, body) || body.verdict == wire::NodeVerdict::none ||
      body.verdict > wire::NodeVerdict::forgotten)
    return Merge::done;
  const auto at = nodes_.find(body.node);
  if (at == nodes_.end()) return Merge::done;
  NodeEntry& node = at->second;
  NodeEntry::Remark remark{body.verdict,      statement.incarnation,
                           statement.version, body.seniority,
                           body.since_us,     {statement.whole.begin(), statement.whole.end()}};
  wire::FinalNodeRemark extended;
  remark.has_ended = wire::decode_record(statement.body, extended) && extended.has_ended;
  // A remark on a record that the node has never signed could not be refuted.
  const bool is_premature = remark.precedence() > node.precedence();
  if (is_premature || !remark_applies(remark, node) || !is_stronger_remark(remark, node.remark) ||
      (trusts && !trusts(statement.issuer)))
    return Merge::done;
  if (!wire::statement_holds(*self_.crypto, self_.network, statement)) return Merge::forged;
  unlist(node);
  node.remark = std::move(remark);
  relist(now, node);
  return Merge::done;
}

void NodeRegister::unlist(const NodeEntry& node) {
  digest_ ^= node.hash;
  storage_nodes_ -= node.is_storage_node() ? 1 : 0;
  gone_ -= node.gone() ? 1 : 0;
}

void NodeRegister::relist(Time now, NodeEntry& node) {
  std::vector<std::byte> statements;
  node.append_statements(statements);
  const Digest hash = self_.crypto->hash(personal("boato/1 node"), std::array<Bytes, 1>{statements});
  node.hash = get_be<std::uint64_t>(view(hash).data());
  node.down_at = node.up() ? never : std::min(node.down_at, now);
  digest_ ^= node.hash;
  storage_nodes_ += node.is_storage_node() ? 1 : 0;
  gone_ += node.gone() ? 1 : 0;
  changed_.insert(node.id);
  ++revision_;
}

// All peers evict the same entries. An evicted one that arrives again is evicted before it is passed on.
void NodeRegister::evict_gone() {
  while (gone_ > config_.gone_max) {
    const auto oldest = std::ranges::min_element(nodes_, {}, [](const auto& entry) {
      return std::pair{!entry.second.gone(), entry.second.state_since_us()};
    });
    unlist(oldest->second);
    changed_.erase(oldest->first);
    nodes_.erase(oldest);
  }
}

}  // namespace boato
