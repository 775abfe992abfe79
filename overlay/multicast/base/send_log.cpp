// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/base/send_log.hpp"

#include "overlay/multicast/base/mutants.hpp"
#include "overlay/wire/event_messages.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t send_log_max = 65536;
// Acknowledged entries stay while the log is this short, so that further holders can still be counted.
constexpr std::size_t acknowledged_kept = 1024, acknowledged_kept_selective = 16384;

}  // namespace

void SendLog::append(Time now, SeqRange events) {
  if (context_.replicas && context_.has_sponsor()) return;  // Only the replicas acknowledge such a batch.
  entries_.push_back({events, now});
  while (entries_.size() > send_log_max) entries_.pop_front();
}

bool SendLog::await_receipts(Seq upto) {
  if (context_.replicas || upto <= awaited_upto_) return false;
  return std::exchange(awaited_upto_, upto) < sent_upto_;
}

std::uint8_t SendLog::cast_flags(Seq first) const { return first <= awaited_upto_ ? wire::cast_awaited : 0; }

void SendLog::split(std::span<const SeqRange> runs) {
  std::size_t at = lower_bound(runs.front().first);
  if (at == entries_.size() || entries_[at].events.first != runs.front().first) return;
  entries_[at].events = runs.front();
  const Time published = entries_[at].published;
  for (const SeqRange& run : runs.subspan(1)) entries_.insert(++at, {run, published});
}

void SendLog::on_acknowledged(const wire::BatchView& batch, bool selective, Effects& fx) {
  if (batch.publisher != context_.self.id || batch.incarnation != context_.self.incarnation) return;
  std::size_t i = lower_bound(batch.first);
  if (i > 0 && entries_[i - 1].events.last >= batch.first) --i;
  for (; i < entries_.size() && entries_[i].events.first <= batch.last(); ++i) {
    Entry& entry = entries_[i];
    const SeqRange covered{std::max(entry.events.first, batch.first),
                           std::min(entry.events.last, batch.last())};
    // A holder that was counted from its VOUCH must not count twice.
    const std::uint32_t holders = entry.holders + (std::exchange(entry.ack_pending, false) ? 0 : 1);
    if (covered.first == entry.events.first && covered.last == entry.events.last) entry.holders = holders;
    issue_receipt(covered, holders, fx);
  }
  const std::size_t kept = selective ? acknowledged_kept_selective : acknowledged_kept;
  while (entries_.size() > kept && entries_[0].holders > 0) entries_.pop_front();
}

void SendLog::on_reported_held(std::span<const SeqRange> runs, Effects& fx) {
  if (BOATO_MUTANT(mutant::vouch_does_not_acknowledge)) return;
  for (const SeqRange& run : runs) {
    for (std::size_t i = lower_bound(run.first); i < entries_.size(); ++i) {
      Entry& entry = entries_[i];
      if (entry.events.last > run.last) break;
      if (entry.holders > 0) continue;
      entry.holders = 1;
      entry.ack_pending = true;
      issue_receipt(entry.events, 1, fx);
    }
  }
}

void SendLog::abandon(Seq first) {
  const std::size_t at = lower_bound(first);
  if (at < entries_.size() && entries_[at].events.first == first)
    entries_[at].holders = std::max(entries_[at].holders, 1U);
}

void SendLog::complete_unwanted(SeqRange events, Effects& fx) {
  abandon(events.first);
  issue_receipt(events, 0, fx);
}

void SendLog::complete_all(Effects& fx) {
  for (std::size_t i = 0; i < entries_.size(); ++i)
    if (entries_[i].holders == 0) issue_receipt(entries_[i].events, 0, fx);
  entries_.clear();
}

std::uint64_t SendLog::unacknowledged() const {
  std::uint64_t events = 0;
  for (std::size_t i = 0; i < entries_.size(); ++i)
    if (entries_[i].holders == 0) events += entries_[i].events.count();
  return events;
}

Seq SendLog::acknowledged_upto() const {
  for (std::size_t i = 0; i < entries_.size(); ++i)
    if (entries_[i].holders == 0) return Seq{entries_[i].events.first.raw() - 1};
  return sent_upto();
}

std::size_t SendLog::lower_bound(Seq first) const {
  std::size_t lo = 0, hi = entries_.size();
  while (lo < hi) {
    const std::size_t mid = (lo + hi) / 2;
    if (entries_[mid].events.first < first)
      lo = mid + 1;
    else
      hi = mid;
  }
  return lo;
}

// In a topic with replicas, receipts come from the replicas instead.
void SendLog::issue_receipt(SeqRange events, std::uint32_t holders, Effects& fx) const {
  if (!context_.replicas) fx.taken({context_.tag, events.first, events.last, holders});
}

}  // namespace boato
