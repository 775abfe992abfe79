// SPDX-License-Identifier: Apache-2.0
#include "node/engine/access/grant_watch.hpp"

#include "node/util/units.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {
namespace {

constexpr Duration expiry_warning = std::chrono::hours{24 * 30},
                   warning_repeats_after = std::chrono::hours{24}, warnings_apart = std::chrono::minutes{1};

}  // namespace

bool GrantWatch::step(Time now) {
  if (!access_.has_authority()) return std::exchange(has_lost_, false);
  const auto subjects = access_.changed_since(std::exchange(revision_, access_.revision()));
  const bool changed = !subjects || !subjects->empty();
  const auto is_expiring = [&](const PeerId& subject) {
    const auto grant = access_.rules().find({subject, true});
    return grant != access_.rules().end() && expires_soon(now, grant->second.rights);
  };
  // A warning reads all rules, so many new grants share one.
  if (!subjects || std::ranges::any_of(*subjects, is_expiring)) warn_at_ = std::min(warn_at_, quiet_until_);
  if (now >= warn_at_) {
    warn_at_ = now + warning_repeats_after;
    warn_of_expiry(now);
  }
  const bool is_valid = access_.valid_grant(now, self_.id) != nullptr;
  return std::exchange(was_valid_, is_valid) && (changed || !is_valid);
}

bool GrantWatch::expires_soon(Time now, const Rights& grant) const {
  const std::uint64_t wall_us = self_.wall_us(now);
  return grant.expires_us > wall_us &&
         grant.expires_us - wall_us <= static_cast<std::uint64_t>(expiry_warning.count());
}

void GrantWatch::warn_of_expiry(Time now) {
  const SignedRule* first = nullptr;
  std::uint64_t count = 0;
  for (const auto& [place, rule] : access_.rules()) {
    const std::uint64_t expires_us = rule.rights.expires_us;
    if (rule.verb != wire::AccessVerb::grant || !expires_soon(now, rule.rights)) continue;
    if (access_.denied(rule.subject)) continue;
    ++count;
    if (!first || expires_us < first->rights.expires_us) first = &rule;
  }
  if (!first) return;
  quiet_until_ = now + warnings_apart;
  const std::string reason =
      "grants expire within 30 days, the first at " +
      to_text(WallTime{Duration{static_cast<Duration::rep>(first->rights.expires_us)}}) +
      ": run 'boato access renew'";
  log_.line(now, LinkId{}, "access.expiring",
            {.level = "warn", .peer = &first->subject, .reason = reason, .n = count});
}

}  // namespace boato
