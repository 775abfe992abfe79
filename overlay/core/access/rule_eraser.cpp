// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/rule_eraser.hpp"

#include "overlay/base/system_topics.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato {
namespace {

constexpr Duration erase_grants_every = std::chrono::minutes{1};

}  // namespace

// A clock alone proves nothing, so the authority must have signed a rule that late too. A peer whose own
// grant seems to have expired may have a wrong clock.
std::uint64_t RuleEraser::horizon_us(Time now) const {
  const AccessTable& table = peer_.access;
  const std::uint64_t wall_us = peer_.self.wall_us(now);
  const Rights* own = table.grant_of(peer_.self.id);
  if (!table.has_authority() || (own && own->expires_us <= wall_us)) return 0;
  const std::uint64_t proven_us = std::min(wall_us, table.newest_version());
  return proven_us -
         std::min(proven_us, static_cast<std::uint64_t>(peer_.config.access.keep_expired.count()));
}

// A queue with a binding reads by the grant of its creator, even after that grant has expired.
bool RuleEraser::is_needed(const PeerId& subject) const {
  return subject == peer_.self.id || queue_creators_.contains(subject);
}

bool RuleEraser::is_erasable(Time now, const PeerId& subject) const {
  return peer_.access.has_lapsed(subject, horizon_us(now)) && !is_needed(subject);
}

void RuleEraser::postpone(Time now) {
  due_ = now + std::min(erase_grants_every, peer_.config.access.keep_expired);
}

bool RuleEraser::find_queue_creators() {
  const std::set<PeerId> before = std::exchange(queue_creators_, {});
  peer_.directory.each([&](const TopicRecord& record) {
    if (record.name.starts_with(queue_topics)) queue_creators_.insert(record.creator);
  });
  return std::ranges::any_of(queue_creators_, [&](const PeerId& creator) {
    return !before.contains(creator) && !peer_.access.grant_of(creator);
  });
}

bool RuleEraser::sweep(Time now) {
  // A leaf drops rules by their use.
  if (!peer_.access.has_authority() || peer_.access.is_partial()) return false;
  if (due_ == never) postpone(now);
  if (now < due_) return false;
  postpone(now);
  const std::uint64_t horizon = horizon_us(now);
  const bool lacks_creator = find_queue_creators();
  const bool has_erased_too_much = erased_before_us_ > 0 && (lacks_creator || horizon < erased_before_us_);
  if (has_erased_too_much) erased_before_us_ = 0;
  std::vector<PeerId> lapsed;
  for (const auto& [place, rule] : peer_.access.rules())
    if (place.second && rule.rights.expires_us < horizon && peer_.access.has_lapsed(rule.subject, horizon) &&
        !is_needed(rule.subject))
      lapsed.push_back(rule.subject);
  for (const PeerId& subject : lapsed) sync_.erase_grants(subject);
  if (!lapsed.empty()) erased_before_us_ = std::max(erased_before_us_, horizon);
  return has_erased_too_much;
}

}  // namespace boato
