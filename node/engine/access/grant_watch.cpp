// SPDX-License-Identifier: Apache-2.0
#include "node/engine/access/grant_watch.hpp"

#include "node/util/units.hpp"

#include <chrono>
#include <utility>

namespace boato {
namespace {

constexpr Duration expiry_warning = std::chrono::hours{24 * 30},
                   warning_repeats_after = std::chrono::hours{24};

}  // namespace

bool GrantWatch::step(Time now) {
  if (!access_.has_authority()) return std::exchange(has_lost_, false);
  const bool changed = std::exchange(digest_, access_.digest()) != access_.digest();
  if (changed || now >= warn_at_) {
    warn_at_ = now + warning_repeats_after;
    warn_of_expiry(now);
  }
  const bool is_valid = access_.valid_grant(now, self_.id) != nullptr;
  return std::exchange(was_valid_, is_valid) && (changed || !is_valid);
}

void GrantWatch::warn_of_expiry(Time now) const {
  const std::uint64_t wall_us = self_.wall_us(now);
  const SignedRule* first = nullptr;
  std::uint64_t count = 0;
  for (const auto& [place, rule] : access_.rules()) {
    const std::uint64_t expires_us = rule.rights.expires_us;
    if (rule.verb != wire::AccessVerb::grant || expires_us <= wall_us ||
        expires_us - wall_us > static_cast<std::uint64_t>(expiry_warning.count()))
      continue;
    ++count;
    if (!first || expires_us < first->rights.expires_us) first = &rule;
  }
  if (!first) return;
  const std::string reason =
      "grants expire within 30 days, the first at " +
      to_text(WallTime{Duration{static_cast<Duration::rep>(first->rights.expires_us)}}) +
      ": run 'boato access renew'";
  log_.line(now, LinkId{}, "access.expiring",
            {.level = "warn", .peer = &first->subject, .reason = reason, .n = count});
}

}  // namespace boato
