// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/settling.hpp"

#include "overlay/base/identity_mutants.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/replica_messages.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

// A replica that waits for its disk or for a recovery acknowledges nothing, however often it gets the events.
constexpr std::uint32_t eager_resends_max = 64, rounds_per_late_resend = 8, late_resend_batches = 8;
constexpr Duration queued_resend_wait = std::chrono::seconds{8};

}  // namespace

void Settling::published(Time now, Seq first, Seq last, const EventRef& bytes) {
  if (std::exchange(first_, false)) gone_ = Seq{first.raw() - 1};
  own_.push_back({first, last, bytes, now});
  bytes_ += bytes.size();
  due_ = std::min(due_, now + config_.push_after);
}

void Settling::restart() {
  own_.clear();
  settled_ = 0;
  held_ = resent_ = {};
  decided_ = before_generation_ = Seq{};
  generation_ = 0;
  bytes_ = 0;
  due_ = never;
}

void Settling::reseat(const wire::ReplicaSet& former, Effects& fx) {
  const std::array<Seq, wire::voters_max> said = std::exchange(held_, {});
  silent_rounds_ = {};
  resent_ = {};
  for (const PeerId& replica : set_.voters())  // a smaller set may have a quorum already
    if (const auto before = former.index_of(replica)) on_held(replica, said[*before], fx);
}

std::uint32_t Settling::holders(Seq last) const {
  return static_cast<std::uint32_t>(std::count_if(held_.begin(),
                                                  held_.begin() + static_cast<std::ptrdiff_t>(set_.size()),
                                                  [&](Seq held) { return held >= last; }));
}

void Settling::on_held(const PeerId& replica, Seq upto, Effects& fx) {
  const auto voter = set_.index_of(replica);
  // A replica that holds more than was published has the events of another run with this incarnation.
  if (!voter || own_.empty() || (upto > own_.back().last && !BOATO_MUTANT(mutant::image_repeats_incarnation)))
    return;
  upto = std::min(upto, own_.back().last);
  const Seq before = std::exchange(held_[*voter], std::max(held_[*voter], upto));
  if (held_[*voter] == before) return;
  silent_rounds_[*voter] = 0;
  std::size_t i = 0;
  for (std::size_t end = own_.size(); i < end;) {  // the first that it had not said
    const std::size_t middle = (i + end) / 2;
    if (own_[middle].last <= before)
      i = middle + 1;
    else
      end = middle;
  }
  TakenNotice taken{tag_, {}, {}, 0};  // neighbours that as many hold are told together
  for (; i < own_.size() && own_[i].last <= held_[*voter]; ++i) {
    Own& own = own_[i];
    std::uint32_t count = holders(own.last);
    if (BOATO_MUTANT(405)) ++count;  // counts one voter twice
    if (count >= set_.quorum() && i == settled_) {
      bytes_ -= own.bytes.size();
      own.bytes = {};
      ++settled_;
    }
    if (taken.holders != count) {
      if (taken.holders > 0) fx.taken(taken);
      taken = {tag_, own.first, own.last, count, static_cast<std::uint32_t>(set_.size())};
    }
    taken.last = own.last;
  }
  if (taken.holders > 0) fx.taken(taken);
  while (settled_ > 0 && (holders(own_.front().last) == set_.size() || own_.size() > config_.entries_max)) {
    own_.pop_front();
    --settled_;
  }
}

void Settling::on_link_down(const PeerId& peer) {
  const auto voter =
      peer == self_ || BOATO_MUTANT(401) ? std::nullopt : set_.index_of(peer);  // 401: it counts on
  if (voter) held_[*voter] = resent_[*voter] = Seq{};
}

// What a restarted replica need not have. It skips uncommitted events only on a verdict of the LossJudge.
Seq Settling::past() const {
  if (settled_ == own_.size()) return {};
  if (!in_memory_) return abandoned_;
  const Seq held{own_[settled_].first.raw() - 1};
  if (BOATO_MUTANT(414)) return held;  // takes what a majority has held for committed
  return std::min(held, std::max(gone_, decided_));
}

void Settling::on_generation(Seq first, std::uint64_t generation) {
  if (generation <= generation_) return;
  // Announcements may overtake each other, so `first` need not be the generation's first event.
  before_generation_ = std::min(std::max(decided_, gone_), Seq{first.raw() - 1});
  generation_ = generation;
}

void Settling::send_settled(LinkId to, Seq held, Effects& fx) const {
  const Seq upto = past();
  if (!copied_) {
    if (held == Seq{} && upto > Seq{}) fx.send(to, Flow::control, wire::Settled{tag_, upto});
    return;
  }
  if (held < before_generation_)
    fx.send(to, Flow::control, wire::SettledBefore{tag_, before_generation_, generation_ - 1});
  if (held < upto) fx.send(to, Flow::control, wire::SettledBefore{tag_, upto, generation_});
}

std::uint64_t Settling::unsettled() const {
  return settled_ == own_.size() ? 0 : own_.back().last.raw() - own_[settled_].first.raw() + 1;
}

std::vector<EventRef> Settling::unsettled_batches(SeqRange events,
                                                  std::optional<std::size_t> bytes_max) const {
  std::vector<EventRef> batches;
  std::size_t bytes = 0;
  for (std::size_t i = settled_;
       i < own_.size() && own_[i].first <= events.last && bytes < bytes_max.value_or(config_.push_bytes / 4);
       ++i)
    if (own_[i].last >= events.first) bytes += batches.emplace_back(own_[i].bytes).size();
  return batches;
}

void Settling::on_deadline(Time now, Effects& fx) {
  if (due_ > now) return;
  due_ = never;
  Seq resent;
  for (std::size_t v = 0; v < set_.size(); ++v) {
    const PeerId& voter = set_.voters()[v];
    const LinkInfo* link = voter == self_ ? nullptr : links_.find(voter);
    std::uint32_t& rounds = silent_rounds_[v];
    rounds = link && settled_ < own_.size() ? rounds + 1 : 0;
    if (!link || link->lagging || (rounds > eager_resends_max && rounds % rounds_per_late_resend != 0))
      continue;
    std::size_t bytes = 0, batches = 0;
    send_settled(link->id, held_[v], fx);
    // The wait for an answer begins when the replica must have the events.
    if (links_.is_sending(tag_, *link)) {
      rounds = 0;
      continue;
    }
    // The last resend may still be queued. The wait is limited, because the backlog may be other repairs.
    if (link->repair_backlog > 0 && resent_[v] > held_[v] && now - resent_at_[v] < queued_resend_wait)
      continue;
    if (rounds % (1 + 2 * link->rtt / config_.push_after) != 0 && rounds <= eager_resends_max) continue;
    for (std::size_t i = settled_; i < own_.size() && bytes < config_.push_bytes; ++i) {
      const Own& own = own_[i];
      if (own.last <= held_[v]) continue;
      if (now - own.pushed < config_.push_after) break;
      bytes += own.bytes.size();
      fx.send(link->id, Flow::repair, wire::Repair{tag_, false}, own.bytes);
      resent = std::max(resent, resent_[v] = own.last);
      resent_at_[v] = now;
      // The rest follows when the replica acknowledges these.
      if (rounds > eager_resends_max && ++batches == late_resend_batches) break;
    }
  }
  if (resent > Seq{}) fx.tell({TopicNotice::Kind::resent, tag_, {}, resent.raw(), {}});
  // All events share their rounds. With a deadline each, a round would end behind its first event.
  for (std::size_t i = settled_; i < own_.size(); ++i)
    if (now - own_[i].pushed >= config_.push_after) own_[i].pushed = now;
  if (settled_ < own_.size()) due_ = now + config_.push_after;
}

void Settling::check_invariants() const {
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < own_.size(); ++i) {
    bytes += own_[i].bytes.size();
    BOATO_CHECK(i == 0 || own_[i - 1].last < own_[i].first);
    BOATO_CHECK(own_[i].bytes.empty() == (i < settled_));
    BOATO_CHECK(i < settled_ || holders(own_[i].last) < set_.quorum());
  }
  BOATO_CHECK(bytes == bytes_);
  BOATO_CHECK(settled_ == own_.size() || due_ != never);
}

}  // namespace boato
