// SPDX-License-Identifier: Apache-2.0
#include "node/engine/publish/verdict_book.hpp"

#include <utility>

namespace boato {

void VerdictBook::add_exception(std::uint64_t first, std::uint64_t last, Exception exception) {
  const std::lock_guard lock{mutex_};
  exceptions_.emplace(last, Range{first, std::move(exception)});
  if (exceptions_.size() > exceptions_max) forgotten_ = exceptions_.extract(exceptions_.begin()).key();
}

void VerdictBook::decide_upto(std::uint64_t seq) {
  const std::lock_guard lock{mutex_};
  if (std::exchange(decided_, seq) != seq) answer_callbacks();
}

void VerdictBook::close(const Error& why) {
  const std::lock_guard lock{mutex_};
  closed_ = why;
  answer_callbacks();
}

void VerdictBook::answer_callbacks() {
  changed_.notify();
  for (; !callbacks_.empty(); callbacks_.erase(callbacks_.begin())) {
    auto& [ordered, callback] = callbacks_.begin()->second;
    auto result = answer(ordered);
    if (!result) return;
    ++*posted_;
    run_([call = std::move(callback), verdict = std::move(*result), posted = posted_] {
      --*posted;
      call(verdict);
    });
  }
}

std::optional<Result<Receipt>> VerdictBook::answer(const Receipt& ordered) const {
  const std::uint64_t seq = ordered.id.seq;
  if (seq > decided_) return closed_ ? std::optional<Result<Receipt>>{*closed_} : std::nullopt;
  if (seq <= forgotten_) return Error{Errc::timeout, "the put is too old: its outcome is no longer known"};
  const auto at = exceptions_.lower_bound(seq);
  if (at == exceptions_.end() || at->second.first > seq) return ordered;
  return at->second.exception;
}

Result<Receipt> VerdictBook::verdict(const Receipt& ordered) {
  const std::lock_guard lock{mutex_};
  return answer(ordered).value_or(
      Error{Errc::timeout, "no replica has said yet whether the queue took the message"});
}

bool VerdictBook::answered(std::uint64_t seq) {
  const std::lock_guard lock{mutex_};
  return seq <= decided_ || closed_;
}

void VerdictBook::when(const Receipt& ordered, Callback callback) {
  std::unique_lock lock{mutex_};
  const auto result = answer(ordered);
  // A verdict must not overtake earlier ones that still wait for the delivery thread.
  if (!result || *posted_ > 0) {
    callbacks_.emplace(ordered.id.seq, std::pair{ordered, std::move(callback)});
    if (result) answer_callbacks();
    return;
  }
  lock.unlock();
  callback(*result);
}

}  // namespace boato
