// SPDX-License-Identifier: Apache-2.0
#include "node/engine/publish/receipts.hpp"

#include "node/engine/base/mutants.hpp"

#include <algorithm>

namespace boato {
namespace {

OrderedNotice part_after(OrderedNotice run, Seq seq) {
  if (!run.refused) run.number += next(seq).raw() - run.first.raw();
  run.first = next(seq);
  return run;
}

}  // namespace

void SeqSet::add(Seq first, Seq last) {
  std::uint64_t a = first.raw(), b = last.raw();
  if (b <= upto_) return;
  if (a <= upto_ + 1) {
    upto_ = b;
    auto run = above_.begin();
    for (; run != above_.end() && run->first <= upto_ + 1; ++run) upto_ = std::max(upto_, run->second);
    above_.erase(above_.begin(), run);
    return;
  }
  auto begin = std::ranges::lower_bound(above_, a, {}, [](const auto& r) { return r.second + 1; });
  auto end = begin;
  for (; end != above_.end() && end->first <= b + 1; ++end) {
    a = std::min(a, end->first);
    b = std::max(b, end->second);
  }
  if (begin == end) {
    above_.insert(begin, {a, b});
  } else {
    *begin = {a, b};
    above_.erase(std::next(begin), end);
  }
}

Seq SeqSet::run_end(Seq seq) const {
  if (seq.raw() <= upto_) return Seq{upto_};
  const auto run =
      std::ranges::lower_bound(above_, seq.raw(), {}, &std::pair<std::uint64_t, std::uint64_t>::second);
  return Seq{run != above_.end() && run->first <= seq.raw() ? run->second : 0};
}

void PlaceBook::add(const OrderedNotice& ordered) {
  if (ordered.last <= forgotten_) return;
  auto at = runs_.end();
  while (at != runs_.begin() && std::prev(at)->first > ordered.first) --at;
  // The first number of an event stands. A new generation can number it again, in one run with later events.
  if (at != runs_.begin() && std::prev(at)->last >= ordered.first) {
    if (std::prev(at)->last < ordered.last) add(part_after(ordered, std::prev(at)->last));
    return;
  }
  if (at != runs_.end() && at->first <= ordered.last) {
    OrderedNotice head = ordered;
    head.last = Seq{at->first.raw() - 1};
    add(head);
    return add(part_after(ordered, head.last));
  }
  if (at == runs_.end() && !runs_.empty()) {
    OrderedNotice& last = runs_.back();
    const std::uint64_t count = last.last.raw() - last.first.raw() + 1;
    if (!last.refused && !ordered.refused && next(last.last) == ordered.first &&
        last.number + count == ordered.number && last.generation == ordered.generation) {
      last.last = ordered.last;
      last.lsn = 0;  // several
      return;
    }
  }
  runs_.insert(at, ordered);
  if (runs_.size() <= runs_max) return;
  forgotten_ = runs_.front().last;
  runs_.pop_front();
}

std::optional<OrderedNotice> PlaceBook::find(Seq seq) const {
  if (seq <= forgotten_) return OrderedNotice{};
  const auto run = std::ranges::lower_bound(runs_, seq, {}, &OrderedNotice::last);
  if (run == runs_.end() || run->first > seq) return std::nullopt;
  OrderedNotice place = *run;
  place.number += seq.raw() - run->first.raw();
  return place;
}

std::optional<Result<Receipt>> ReceiptBook::answer(Seq seq, std::uint32_t copies) const {
  Receipt receipt;
  receipt.id = {self_, incarnation_.raw(), seq.raw()};
  receipt.duplicate = resent_.holds(seq);
  if (const auto at = recipients_.find(seq); at != recipients_.end()) receipt.taken_by = at->second;
  const auto place = places_.find(seq);
  const auto pending = [&]() -> std::optional<Result<Receipt>> {
    if (stopped_ && seq <= stopped_->first) return Result<Receipt>{stopped_->second};
    return std::nullopt;
  };
  if (copies == in_outbox) {
    receipt.reached = ReceiptLevel::accepted;
    return seq <= in_outbox_ || stored_.holds(seq) ? std::optional<Result<Receipt>>{receipt} : std::nullopt;
  }
  if (copies == once) {
    receipt.reached = ReceiptLevel::ordered;
    receipt.duplicate = place && place->refused;
    if (receipt.duplicate) return receipt;
    copies = ordered;
  }
  if ((copies == ordered || copies == all_ordered) && !place) return pending();
  if (copies == all_ordered) copies = all;
  if (place && place->refused) {
    Error error{Errc::expect_failed, "the topic is at sequence number " + std::to_string(place->number - 1) +
                                         ", not at the expected one: the event was not published"};
    error.number = place->number - 1;
    return Result<Receipt>{std::move(error)};
  }
  if (place) {
    receipt.number = place->number;
    receipt.generation = place->generation;
    receipt.lsn = place->lsn;
  }
  const bool level_holds =
      copies == stored ? stored_.holds(seq) : copies == all && on_all_replicas_.holds(seq);
  const std::uint32_t needed = level_holds ? 1 : std::max(copies, 1U);
  for (std::uint32_t k = static_cast<std::uint32_t>(taken_.size()); k >= needed; --k) {
    if (!taken_[k - 1].holds(seq)) continue;
    receipt.reached = place ? ReceiptLevel::ordered : ReceiptLevel::stored;
    if (copies == all) receipt.reached = ReceiptLevel::all;
    receipt.stored_by = k;
    return receipt;
  }
  if (copies == ordered) {
    receipt.reached = ReceiptLevel::ordered;
    return receipt;
  }
  if (!alone_.holds(seq)) return pending();
  receipt.reached = ReceiptLevel::accepted;
  return receipt;
}

void ReceiptBook::on_taken(const TakenNotice& taken) {
  std::lock_guard lock{mutex_};
  TakenNotice own = taken;
  own.last = std::min(own.last, Seq{handed_over_.raw() - 1});
  if (own.first <= own.last) note_taken(own);
}

Seq ReceiptBook::hand_over() {
  std::lock_guard lock{mutex_};
  handed_over_ = Seq{1};
  for (Seq answered;
       (answered = std::max(stored_.run_end(handed_over_), alone_.run_end(handed_over_))) > Seq{};)
    handed_over_ = next(answered);
  return handed_over_;
}

void ReceiptBook::take_back() {
  std::lock_guard lock{mutex_};
  handed_over_ = Seq{UINT64_MAX};
}

void ReceiptBook::on_copy_taken(Seq seq, std::uint32_t holders) {
  std::lock_guard lock{mutex_};
  resent_.add(seq, seq);
  note_taken({{}, seq, seq, holders, 0});
}

void ReceiptBook::note_taken(const TakenNotice& taken) {
  const Seq first = taken.first, last = taken.last;
  const std::uint32_t holders = std::min(taken.holders, copies_max);
  if (taken.stored()) stored_.add(first, last);
  if (taken.on_all_replicas()) on_all_replicas_.add(first, last);
  if (holders == 0) alone_.add(first, last);
  if (taken_.size() < holders) taken_.resize(holders);
  for (std::uint32_t k = 0; k < holders; ++k) taken_[k].add(first, last);
  answer_callbacks(first, last);
  for (auto at = again_.lower_bound(first); at != again_.end() && at->first <= last;) {
    const Seq before = at->second;
    at = again_.erase(at);
    note_taken({taken.topic, before, before, taken.holders, taken.replicas});
  }
}

void ReceiptBook::follow(Seq seq, Seq again, const PeerId& recipient) {
  std::lock_guard lock{mutex_};
  again_.emplace(again, seq);
  resent_.add(seq, seq);
  while (again_.contains(seq)) seq = again_.at(seq);
  recipients_[seq] = recipient;
}

// A retry may have come first.
void ReceiptBook::note_recipient(Seq seq, const PeerId& recipient) {
  constexpr std::size_t recipients_max = 65536;
  std::lock_guard lock{mutex_};
  recipients_.emplace(seq, recipient);
  if (recipients_.size() > recipients_max) recipients_.erase(recipients_.begin());
}

void ReceiptBook::on_resent(Seq last) {
  std::lock_guard lock{mutex_};
  if (stored_.frontier() < last) resent_.add(next(stored_.frontier()), last);
}

void ReceiptBook::on_ordered(const OrderedNotice& place) {
  std::lock_guard lock{mutex_};
  places_.add(place);
  answer_callbacks(place.first, place.last);
}

void ReceiptBook::on_in_outbox(Seq upto) {
  std::lock_guard lock{mutex_};
  answer_callbacks(next(std::exchange(in_outbox_, upto)), upto);
}

void ReceiptBook::answer_callbacks(Seq first, Seq last) {
  changed_.notify();
  auto at = callbacks_.lower_bound(first.raw());
  while (at != callbacks_.end() && at->first <= last.raw()) {
    auto receipt = answer(Seq{at->first}, at->second.copies);
    if (!receipt ||
        (BOATO_MUTANT(mutant::last_of_range_gets_no_receipt) && first < last && at->first == last.raw())) {
      ++at;
      continue;
    }
    run_([callback = std::move(at->second.callback), result = *std::move(receipt)] { callback(result); });
    at = callbacks_.erase(at);
  }
}

void ReceiptBook::stop_waiting(Seq last, Error why) {
  std::lock_guard lock{mutex_};
  stopped_.emplace(last, std::move(why));
  answer_callbacks(Seq{1}, last);
}

void ReceiptBook::set_minority(std::optional<Error> why) {
  std::lock_guard lock{mutex_};
  minority_ = std::move(why);
  in_minority_.store(minority_.has_value(), std::memory_order_relaxed);
  if (!minority_) return;
  std::erase_if(callbacks_, [&](const auto& entry) {
    if (entry.second.copies == in_outbox || entry.second.is_patient) return false;
    run_([callback = entry.second.callback, result = Result<Receipt>{*minority_}] { callback(result); });
    return true;
  });
}

std::optional<Error> ReceiptBook::minority() const {
  if (!in_minority_.load(std::memory_order_relaxed)) return std::nullopt;
  std::lock_guard lock{mutex_};
  return minority_;
}

void ReceiptBook::close(const std::string& reason) {
  std::lock_guard lock{mutex_};
  minority_.reset();  // it described the closed topic, and must not refuse events for a successor
  in_minority_.store(false, std::memory_order_relaxed);
  closed_.emplace(Errc::closed, reason + " before the event was acknowledged");
  changed_.notify();
  for (auto& [seq, pending] : callbacks_)
    run_([callback = std::move(pending.callback), error = *closed_] { callback(error); });
  callbacks_.clear();
}

bool ReceiptBook::expects_wait(Seq first) {
  std::lock_guard lock{mutex_};
  const bool is_expected = first <= next(asked_upto_);
  has_unawaited_ = !is_expected;
  return is_expected;
}

void ReceiptBook::note_question(Seq seq, std::uint32_t copies) const {
  asked_upto_ = std::max(asked_upto_, seq);
  if (!has_unawaited_ || answer(seq, copies)) return;
  has_unawaited_ = false;
  if (on_late_wait_) on_late_wait_();
}

Result<Receipt> ReceiptBook::receipt(Seq seq, std::uint32_t copies) const {
  std::lock_guard lock{mutex_};
  note_question(seq, copies);
  if (auto known = answer(seq, copies)) return std::move(*known);
  if (lacks_quorum_for(copies)) return *minority_;
  if (closed_) return *closed_;
  return Error{Errc::timeout, "the event is not acknowledged yet; this peer keeps retrying"};
}

bool ReceiptBook::answered(Seq seq, std::uint32_t copies) const {
  std::lock_guard lock{mutex_};
  note_question(seq, copies);
  return closed_ || answer(seq, copies);
}

void ReceiptBook::when(Seq seq, std::uint32_t copies, Callback callback, bool is_patient) {
  std::lock_guard lock{mutex_};
  note_question(seq, copies);
  if (auto receipt = answer(seq, copies)) {
    run_([callback = std::move(callback), result = *std::move(receipt)] { callback(result); });
  } else if (lacks_quorum_for(copies) && !is_patient) {
    run_([callback = std::move(callback), result = Result<Receipt>{*minority_}] { callback(result); });
  } else if (closed_) {
    run_([callback = std::move(callback), error = *closed_] { callback(error); });
  } else {
    callbacks_.emplace(seq.raw(), Pending{copies, std::move(callback), is_patient});
  }
}

}  // namespace boato
