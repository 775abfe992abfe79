// SPDX-License-Identifier: Apache-2.0
#include "overlay/fleet/node.hpp"

#include "overlay/base/text.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/site.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t node_text_bytes_max = 64, node_statement_bytes_max = 1024;
// Successors of a number up to here do not overflow.
constexpr std::uint64_t node_number_max = std::uint64_t{1} << 62;

}  // namespace

std::optional<NodeFacts> decode_node(const wire::StatementView& statement) {
  wire::NodeRecord record;
  std::vector<Attribute> attributes;
  if (statement.type != wire::StatementType::node_record ||
      statement.whole.size() > node_statement_bytes_max || !wire::decode_record(statement.body, record) ||
      record.seniority > node_number_max || statement.version > node_number_max ||
      record.phase > wire::NodePhase::left || !wire::decode_attributes(record.attributes, attributes))
    return std::nullopt;
  for (const std::string_view part : {record.name, record.release, record.key_prints})
    if (part.size() > node_text_bytes_max || !is_utf8(part)) return std::nullopt;
  return NodeFacts{.id = record.node,
                   .incarnation = statement.incarnation,
                   .version = statement.version,
                   .by_neighbour = statement.issuer != record.node,
                   .name = std::string{record.name},
                   .release = std::string{record.release},
                   .site = wire::site_name(record.attributes),
                   .key_prints = std::string{record.key_prints},
                   .flags = record.flags,
                   .stores = record.stores,
                   .seniority = record.seniority,
                   .phase = record.phase,
                   .since_us = record.since_us,
                   .addresses = record.addresses,
                   .attributes = {record.attributes.begin(), record.attributes.end()},
                   .authority = record.authority,
                   .runs = record.runs,
                   .statement = {statement.whole.begin(), statement.whole.end()}};
}

// A folder that was copied while its node ran names the run, but does not know of its end.
bool continues(const wire::NodeRuns& runs, const wire::NodeRun& run) {
  if (runs.full() && run.incarnation < runs[0].incarnation) return true;
  return std::ranges::any_of(runs, [&](const wire::NodeRun& known) {
    return known.incarnation == run.incarnation && (known.stopped || !run.stopped);
  });
}

wire::NodeRuns with_run(const wire::NodeRuns& runs, const wire::NodeRun& run) {
  if (continues(runs, run)) return runs;
  std::vector<wire::NodeRun> all{runs.begin(), runs.end()};
  std::erase(all, wire::NodeRun{run.incarnation, false});
  all.insert(std::ranges::upper_bound(all, run), run);
  wire::NodeRuns result;
  for (const wire::NodeRun& kept : std::span{all}.last(std::min(all.size(), wire::NodeRuns::capacity)))
    result.push_back(kept);
  return result;
}

void NodeEntry::append_statements(std::vector<std::byte>& out) const {
  out.insert(out.end(), statement.begin(), statement.end());
  out.insert(out.end(), remark.statement.begin(), remark.statement.end());
  if (missed) out.insert(out.end(), missed->statement.begin(), missed->statement.end());
}

}  // namespace boato
