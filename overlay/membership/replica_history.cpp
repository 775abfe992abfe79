// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/replica_history.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/effects/signing.hpp"
#include "overlay/wire/directory_messages.hpp"

#include <algorithm>
#include <set>

namespace boato {
namespace {

// The replicas of so many changes always fit into one statement.
constexpr std::ptrdiff_t summarised_changes = 24;
// A peer that has missed fewer changes than these can verify each of them.
constexpr std::ptrdiff_t verifiable_changes = 8;

// A recovery is valid without the changes before it, so no summary covers one.
bool is_quorum_change(const ReplicaChange& change) {
  return !change.is_summary() && !wire::is_recovery(change.number);
}

}  // namespace

// Older releases follow only a complete list of changes, so the first summary waits for their limit.
std::vector<std::byte> sign_due_summary(const Self& self, const TopicRecord& record) {
  const std::vector<ReplicaChange>& changes = record.changes;
  if (changes.size() < legacy_changes_max && std::ranges::none_of(changes, &ReplicaChange::is_summary))
    return {};
  const auto first = std::find_if_not(changes.rbegin(), changes.rend(), is_quorum_change).base();
  if (changes.end() - first < summarised_changes + verifiable_changes) return {};
  const auto last = first + summarised_changes - 1;
  std::set<std::uint64_t> places;
  for (auto change = first; change <= last; ++change)
    for (const PeerId& replica : change->replicas.voters()) places.insert(ring_place(replica));
  std::vector<std::byte> packed(places.size() * sizeof(std::uint64_t));
  ByteWriter out{packed};
  for (const std::uint64_t place : places) out.be(place);
  const std::vector<std::byte> replicas = last->replicas.packed();
  const std::uint64_t after = first == changes.begin() ? 1 : std::prev(first)->number;
  return sign_body(self, wire::StatementType::topic_history, self.incarnation, last->number,
                   wire::TopicHistory{record.genesis_hash, after, last->number, replicas, packed});
}

std::optional<HistorySummary> decode_summary(const TopicRecord& record,
                                             const wire::StatementView& statement) {
  wire::TopicHistory body;
  if (!wire::decode_record(statement.body, body) || body.genesis != record.genesis_hash ||
      body.places.empty() || body.places.size() % sizeof(std::uint64_t) != 0 || body.number <= body.after ||
      body.number - body.after > 2 * summarised_changes || body.after > record.configuration())
    return std::nullopt;
  const auto replicas = wire::ReplicaSet::parse(body.replicas);
  const auto same = std::ranges::find(record.changes, body.number, &ReplicaChange::number);
  const bool shortens = same != record.changes.end() && !same->is_summary();
  if (!replicas || (shortens ? same->replicas != *replicas : body.number <= record.configuration()))
    return std::nullopt;
  HistorySummary summary{body.after,
                         {*replicas, {statement.whole.begin(), statement.whole.end()}, body.number}};
  for (ByteReader in{body.places}; in.left() > 0;) summary.change.places.push_back(in.be<std::uint64_t>());
  return summary;
}

void apply_summary(TopicRecord& record, HistorySummary summary) {
  std::vector<ReplicaChange>& changes = record.changes;
  const auto first = std::ranges::upper_bound(changes, summary.after, {}, &ReplicaChange::number);
  const auto end = std::ranges::upper_bound(changes, summary.change.number, {}, &ReplicaChange::number);
  changes.insert(changes.erase(first, end), std::move(summary.change));
  record.replicas = changes.back().replicas;
}

}  // namespace boato
