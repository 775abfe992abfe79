// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/log_fetcher.hpp"

#include <algorithm>

namespace boato::sequencer {

void LogFetcher::request(Time now, Slot from, Effects& fx) {
  const std::uint64_t after = common_prefix(progress_[from]);
  if (after == requested_after_ && now - requested_at_ < config_.again_after) return;
  requested_after_ = after;
  requested_at_ = now;
  slots_.send(from, status_.message(wire::OrderWish::entries, after), fx);
}

void LogFetcher::retry(Time now, Effects& fx) {
  requested_at_ = {};
  request(now, progress_.most_advanced(), fx);
}

void LogFetcher::on_match(const LogPosition& position) {
  last_match_ = position;
  longest_match_ = std::max(longest_match_, position.lsn);
}

// A log of the latest epoch only lacks a suffix. Any other log certainly shares the committed entries, and
// those that have matched the other voter's epoch. A prefix that matched in an earlier epoch probably still
// does. That guess matters, because copying a long log can take longer than an epoch lasts.
std::uint64_t LogFetcher::common_prefix(const VoterProgress& other) const {
  if (epoch_.is_log_current() && other.epoch <= epoch_.promised()) return log_.tail();
  const std::uint64_t certain = last_match_.epoch == other.epoch ? last_match_.lsn : 0;
  const std::uint64_t likely = std::min(longest_match_, std::max(other.match, std::uint64_t{1}) - 1);
  return std::max(log_.committed(), std::min(std::max(certain, likely), log_.tail()));
}

}  // namespace boato::sequencer
