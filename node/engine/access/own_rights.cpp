// SPDX-License-Identifier: Apache-2.0
#include "node/engine/access/own_rights.hpp"

#include "node/util/units.hpp"

#include <array>

namespace boato {

void OwnRights::set(State state) {
  const std::lock_guard lock{mutex_};
  state_ = std::move(state);
  restricted_ = state_.denied || state_.needs_grant;
}

std::vector<OwnRights::RefusedRead> OwnRights::refused_reads() const {
  const std::lock_guard lock{mutex_};
  return refused_reads_;
}

Result<void> OwnRights::check_state(Right right, std::string_view name) const {
  constexpr std::array<std::string_view, 3> verbs{"publish to", "subscribe to", "administer"};
  const std::lock_guard lock{mutex_};
  std::string cause;
  if (state_.denied)
    cause = "it is denied";
  else if (!state_.needs_grant || (state_.checks_only_administration && right != Right::administer))
    return {};
  else if (!state_.grant)
    cause = "it has no grant";
  else if (state_.grant->expires_us <= clock_.wall_us())
    cause = "its grant expired at " +
            to_text(WallTime{Duration{static_cast<Duration::rep>(state_.grant->expires_us)}});
  else if (!state_.grant->covers(right, name))
    cause = "its grant does not cover that";
  else
    return {};
  if (right == Right::subscribe) {
    constexpr std::size_t refused_reads_max = 32;
    std::erase_if(refused_reads_, [&](const RefusedRead& earlier) { return earlier.pattern == name; });
    if (refused_reads_.size() == refused_reads_max) refused_reads_.erase(refused_reads_.begin());
    refused_reads_.push_back({std::string{name}, cause});
  }
  return Error{Errc::not_allowed, "the peer " + to_text(state_.self) + " may not " +
                                      std::string{verbs.at(static_cast<std::size_t>(right))} + ' ' +
                                      std::string{name} + ": " + cause + " (see 'boato access ls')"};
}

}  // namespace boato
