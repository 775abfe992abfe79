// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/committer.hpp"

#include "overlay/base/check.hpp"
#include "overlay/sequencer/mutants.hpp"

namespace boato::sequencer {

// A4: the last entry of the promised epoch that a quorum has acknowledged in that epoch is committed, with
// all entries before it. An entry of an older epoch is never committed by counting its copies, because a
// later log without it could still win an election (Raft, section 5.4.2, figure 8).
bool Committer::commit_acknowledged() {
  const auto sets = slots_.quorum_sets(log_.tail());
  std::uint64_t lsn = epoch_.is_log_current() && !sets.empty() ? log_.tail() : 0;
  for (const OrderLog::Seated& set : sets) lsn = std::min(lsn, progress_.quorum_match(set.seats));
  const bool advances = lsn > log_.committed() && (log_.epoch_at(lsn) == epoch_.promised() ||
                                                   BOATO_MUTANT(mutant::older_epoch_committed_by_count));
  if (advances) commit_to(lsn);
  if (!advances && BOATO_MUTANT(mutant::uncommitted_runs_exposed)) expose(log_.tail());
  return advances;
}

// A9: no sequence number leaves the voters before it is committed. An entry that only the leader has may
// still become void.
void Committer::commit_to(std::uint64_t lsn) {
  lsn = std::min(lsn, log_.tail());
  if (lsn <= log_.committed()) return;
  expose(lsn);
  log_.commit(lsn);
  monitor_.on_commit();
  timer_.on_progress();
}

void Committer::on_snapshot(const LogState& snapshot) {
  exposed_lsn_ = consumed_lsn_ = snapshot.lsn;
  generation_ = snapshot.seats.generation;
}

void Committer::expose(std::uint64_t upto) {
  for (; exposed_lsn_ < upto; ++exposed_lsn_) {
    const Entry entry = log_.entry(exposed_lsn_ + 1);
    if (entry.kind == EntryKind::run) expose_run(exposed_lsn_ + 1);
    if (entry.kind == EntryKind::found) generation_ = entry.seats.generation;
    if (entry.kind == EntryKind::found || entry.kind == EntryKind::seats) configuration_committed_ = true;
    if (entry.kind != EntryKind::seats || entry.seats.generation <= generation_) continue;
    // Some members have ignored the runs of the lower generation, so all runs are announced again.
    generation_ = entry.seats.generation;
    runs_.clear();
    consumed_ = 0;
    for (std::uint64_t lsn = log_.base() + 1; lsn <= exposed_lsn_; ++lsn) expose_run(lsn);
  }
}

void Committer::expose_run(std::uint64_t lsn) {
  const Entry entry = log_.entry(lsn);
  if (entry.kind != EntryKind::run) return;
  const std::uint64_t number = log_.number_at(lsn);
  const auto count = static_cast<std::uint32_t>(log_.number_at(lsn + 1) - number);
  const Seq first = count > 0 ? entry.first : Seq{entry.first.raw() + entry.count - 1};
  runs_.push_back({generation_, lsn, number, entry.stream, first, count});
}

void Committer::consume(std::size_t count) {
  BOATO_CHECK(count <= runs().size());
  consumed_ += count;
  consumed_lsn_ = runs().empty() ? exposed_lsn_ : runs().front().lsn - 1;
  if (consumed_ * 2 < runs_.size()) return;
  runs_.erase(runs_.begin(), runs_.begin() + static_cast<std::ptrdiff_t>(consumed_));
  consumed_ = 0;
}

void Committer::check_invariants() const {
  BOATO_CHECK(exposed_lsn_ == log_.committed() || BOATO_MUTANT(mutant::uncommitted_runs_exposed));  // A9
  BOATO_CHECK(consumed_ <= runs_.size());
}

}  // namespace boato::sequencer
