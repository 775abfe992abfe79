// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/topics/pattern_members.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/effects/home_relays.hpp"
#include "overlay/roster/pattern_entry.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t pattern_members_max = 256;
// All rosters drop a failed member within this time. Until then, its entry must not pass from one of them
// into a new topic, or it would outlive every removal.
constexpr Duration pattern_member_barred_for = std::chrono::minutes{1};

}  // namespace

void PatternMembers::set_patterns(std::vector<std::string> patterns) {
  patterns_ = std::move(patterns);
  if (!patterns_.empty()) return;
  own_ = {};
  known_.clear();
}

// A topic keeps the entry for up to half a refresh interval, so the entry itself must be younger than that.
void PatternMembers::renew_own(Time now) {
  const Self& self = peer_.self;
  const std::vector<std::byte> body = pattern_entry_body(self, home_relays(self, peer_.links), patterns_);
  if (own_ && std::ranges::equal(own_->body(), body) &&
      now - own_signed_at_ < peer_.config.roster.refresh_every / 2)
    return;
  const std::uint64_t version =
      std::max(own_ ? own_->version + 1 : 0, static_cast<std::uint64_t>(now.time_since_epoch().count()));
  std::array<std::byte, wire::statement_bytes_max> room;
  const Bytes statement =
      wire::sign_statement(*self.crypto, self.network, self.id, *self.secret,
                           {wire::StatementType::roster_entry, self.incarnation, version, body}, room);
  own_ = peer_.records.take_own(now, statement).record;
  own_signed_at_ = now;
}

const Roster* PatternMembers::roster_listing(const Known& known) const {
  const TopicState* topic = topics_.find(known.seen_in);
  const MemberRecord* member = topic ? topic->members().find(known.entry->id) : nullptr;
  return member && member->incarnation == known.entry->incarnation ? &topic->members() : nullptr;
}

std::vector<RecordRef> PatternMembers::take_cohort(Time now, const TopicState& topic) {
  if (patterns_.empty()) return {};
  renew_own(now);
  if (!is_valid_in(*own_, topic.id, topic.name)) return {};
  std::erase_if(known_, [&](const auto& entry) {
    const Known& known = entry.second;
    return known.barred_until == Time{} ? !roster_listing(known) : known.barred_until <= now;
  });
  std::vector<RecordRef> cohort{own_};
  for (auto& [id, known] : known_) {
    if (known.barred_until != Time{} || roster_listing(known)->suspected(id) ||
        !is_valid_in(*known.entry, topic.id, topic.name))
      continue;
    known.seen_in = topic.tag;
    cohort.push_back(known.entry);
  }
  return cohort;
}

void PatternMembers::on_member(Time now, const TopicState& topic, const PeerId& id) {
  if (patterns_.empty() || id == peer_.self.id) return;
  const MemberRecord* member = topic.members().find(id);
  const auto known = known_.find(id);
  if (!member) {
    const Gone* gone = topic.members().find_gone(id);
    if (known != known_.end() && gone && gone->last->entry_version() >= known->second.entry->entry_version())
      known->second.barred_until = now + pattern_member_barred_for;
    return;
  }
  if (!is_pattern_entry(*member)) return;
  const bool is_news = known == known_.end() ? known_.size() < pattern_members_max
                                             : member->entry_version() > known->second.entry->entry_version();
  if (is_news) known_[id] = {RecordRef{peer_.records, member}, topic.tag};
}

}  // namespace boato
