// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/lease_table.hpp"

namespace boato::queue {

void LeaseTable::begin_epoch(std::uint64_t seed) {
  BOATO_CHECK(leases_.empty());
  constexpr std::uint64_t epochs = std::uint64_t{1} << 23;
  std::uint64_t epoch = 1 + seed % epochs;
  if (epoch == epoch_of(next_id_)) ++epoch;
  next_id_ = epoch << 40 | 1;
  consumers_.clear();
  with_credit_.clear();
  line_.clear();
}

// The consumer did not know of the grants after `base`, so they count against the new credit.
void LeaseTable::want(const StreamKey& consumer, const Settle::Want& want) {
  const auto at = consumers_.try_emplace(consumer, Consumer{0, want.base, 0}).first;
  Consumer& entry = at->second;
  const std::uint64_t unknown = entry.granted - std::min(entry.granted, want.base);
  entry.credit = want.credit - std::min(want.credit, unknown);
  if (!want.in_line) std::erase(line_, consumer);
  if (want.in_line && !is_in_line(consumer)) line_.push_back(consumer);
  if (entry.credit > 0) {
    with_credit_.insert(consumer);
    return;
  }
  with_credit_.erase(consumer);
  if (entry.leases == 0 && !want.in_line) consumers_.erase(at);
}

// The next in line waits until its predecessor has settled everything, so that the order holds.
bool LeaseTable::has_credit() const {
  if (line_.empty()) return !with_credit_.empty();
  return with_credit_.contains(line_.front()) && std::ranges::none_of(consumers_, [&](const auto& entry) {
           return entry.first != line_.front() && entry.second.leases > 0;
         });
}

LeaseId LeaseTable::grant(std::uint64_t number, std::uint64_t tries) {
  auto turn = line_.empty() ? with_credit_.upper_bound(last_served_) : with_credit_.find(line_.front());
  if (turn == with_credit_.end()) turn = with_credit_.begin();
  last_served_ = *turn;
  Consumer& consumer = consumers_.at(last_served_);
  ++consumer.granted;
  ++consumer.leases;
  if (--consumer.credit == 0) with_credit_.erase(turn);
  leases_.emplace_hint(leases_.end(), next_id_, LeaseEntry{number, tries, 0, {}, last_served_});
  return next_id_++;
}

void LeaseTable::let_go(LeaseEntry& lease) {
  if (!lease.holder) return;
  const auto at = consumers_.find(*lease.holder);
  if (--at->second.leases == 0 && at->second.credit == 0 && !is_in_line(at->first)) consumers_.erase(at);
  lease.holder.reset();
}

LeaseEntry LeaseTable::end(LeaseId id) {
  auto node = leases_.extract(id);
  let_go(node.mapped());
  return node.mapped();
}

void LeaseTable::extend(LeaseId id, Duration by) {
  LeaseEntry& lease = leases_.at(id);
  ++lease.extensions;
  lease.extended_by = std::max(lease.extended_by, by);
}

void LeaseTable::detach(LeaseId id) { let_go(leases_.at(id)); }

const LeaseEntry* LeaseTable::find(LeaseId id) const {
  const auto at = leases_.find(id);
  return at == leases_.end() ? nullptr : &at->second;
}

std::vector<LeaseId> LeaseTable::held_by(const StreamKey& consumer) const {
  std::vector<LeaseId> ids;
  if (!consumers_.contains(consumer)) return ids;
  for (const auto& [id, lease] : leases_)
    if (lease.holder == consumer) ids.push_back(id);
  return ids;
}

void LeaseTable::write(Writer& out) const {
  std::map<StreamKey, std::size_t> index;
  out.stream(last_served_);
  out.numbers(next_id_, consumers_.size());
  for (const auto& [key, consumer] : consumers_) {
    out.stream(key);
    out.numbers(consumer.credit, consumer.granted);
    index.emplace_hint(index.end(), key, index.size() + 1);
  }
  out.number(leases_.size());
  for (const auto& [id, lease] : leases_) {
    out.numbers(next_id_ - id, lease.number, lease.tries, lease.extensions,
                lease.holder ? index.at(*lease.holder) : 0);
    out.duration(lease.extended_by);
  }
}

void LeaseTable::write_line(Writer& out) const {
  out.number(line_.size());
  for (const StreamKey& consumer : line_) out.stream(consumer);
}

void LeaseTable::read_line(Reader& in) {
  for (auto left = in.count(); left > 0 && in.ok(); --left)
    in.require(consumers_.contains(line_.emplace_back(in.stream())));
}

void LeaseTable::read(Reader& in) {
  std::vector<StreamKey> index;
  last_served_ = in.stream();
  next_id_ = in.number();
  for (auto left = in.count(); left > 0 && in.ok(); --left) {
    const StreamKey& key = index.emplace_back(in.stream());
    const Consumer consumer{in.at_most(credit_max), in.number(), 0};
    in.require(consumers_.emplace(key, consumer).second);
    if (consumer.credit > 0) with_credit_.insert(key);
  }
  for (auto left = in.count(); left > 0 && in.ok(); --left) {
    const LeaseId id = next_id_ - in.number();
    LeaseEntry lease;
    in.numbers(lease.number, lease.tries, lease.extensions);
    if (const std::size_t holder = in.size_at_most(index.size()); holder > 0) {
      lease.holder = index[holder - 1];
      ++consumers_.at(index[holder - 1]).leases;
    }
    lease.extended_by = in.duration();
    in.require(id < next_id_ && leases_.emplace(id, lease).second);
  }
}

}  // namespace boato::queue
