// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/local_member.hpp"

#include "overlay/effects/home_relays.hpp"
#include "overlay/roster/farewell.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace boato {

bool LocalMember::has_interest_and_role(const OwnEntry& own) const {
  const std::string_view interest = record_ ? record_->interest_text() : std::string_view{};
  return interest == own.interest && replica_ == own.replica && parent_ == own.parent && polls_ == own.polls;
}

// It has the version of the pattern entry, so that a tombstone of that entry covers it too.
std::vector<std::byte> LocalMember::contact_statement() const {
  if (!is_by_pattern()) return {statement().begin(), statement().end()};
  const Self& self = ctx_.self;
  std::array<std::byte, wire::statement_bytes_max> buffer;
  const Bytes contact =
      sign_entry(self, {ctx_.topic, self.addresses, self.flags, interest_everything, record_->attributes()},
                 version_, buffer, {}, home_relays(self, ctx_.links));
  return {contact.begin(), contact.end()};
}

void LocalMember::use_pattern_entry(Time now, const RecordRef& entry) {
  record_ = entry;
  version_ = entry->version;
  roster_.merge(now, record_);
  refresh_at_ = now + ctx_.rng.jitter(ctx_.config.refresh_every / 2);
}

void LocalMember::set(Time now, const OwnEntry& own) {
  replica_ = own.replica;
  parent_ = own.parent;
  polls_ = own.polls;
  resumption_ = own.resumption;
  if (own.former_run != Incarnation{}) former_run_ = own.former_run;
  version_ = std::max(version_, own.after_version);
  sign(now, own.interest, own.attributes, 0);
}

void LocalMember::leave(Time now, Effects& fx) {
  sign(now, record_->interest_text(), record_->attributes(), wire::flag_leaving);
  announce(now, fx);
  disseminator_.flush(now, fx);
}

// Only this peer speaks for itself. A newer entry of its current incarnation was lost with its state, or it
// ended an earlier membership. One of another incarnation is from a run that the data folder does not
// remember. The other members would prefer that entry, so it must be replaced.
bool LocalMember::supersede(Time now, std::span<const RecordRef> received, Effects& fx) {
  bool outdated = false;
  for (const RecordRef& entry : received) {
    if (entry->id != ctx_.self.id || entry->entry_version() <= record_->entry_version()) continue;
    if (entry->incarnation == ctx_.self.incarnation) {
      version_ = std::max(version_, entry->version);
    } else {
      if (rises_ == wire::rises_max) continue;
      ++rises_;
      const wire::Precedence other = entry->entry_version().precedence();
      version_ = std::max(version_, wire::version_level_with(other));
      fx.tell({TopicNotice::Kind::outranked, ctx_.tag, {}, other.rank.raw(), {}});
    }
    outdated = true;
  }
  if (!outdated || version_ == std::numeric_limits<std::uint64_t>::max()) return false;
  renew(now);
  announce(now, fx);
  return true;
}

// The other members expire an entry that is not refreshed.
void LocalMember::on_deadline(Time now, Effects& fx) {
  if (now < refresh_at_) return;
  renew(now);
  announce(now, fx);
}

// Versions follow the clock, so they rise within one incarnation even if the topic is left and opened again.
void LocalMember::sign(Time now, std::string_view interest, Bytes attributes, std::uint32_t flags) {
  const Self& self = ctx_.self;
  version_ = std::max(version_ + 1, static_cast<std::uint64_t>(now.time_since_epoch().count()));
  if (replica_) flags |= wire::flag_replica;
  if (parent_) flags |= wire::flag_replica | wire::flag_parent;
  if (polls_) flags |= wire::flag_polls;
  flags |= ctx_.status.has_sponsor() ? self.flags : self.flags & ~std::uint32_t{wire::flag_leaf};
  const wire::RosterEntry entry{ctx_.topic, self.addresses, flags, interest, attributes};
  std::array<std::byte, wire::statement_bytes_max> buffer;
  Interned own = ctx_.records.take_own(now, sign_entry(self, entry, version_, buffer, resumption_,
                                                       home_relays(self, ctx_.links), former_run_));
  BOATO_CHECK(own.verdict == Verdict::good);
  record_ = std::move(own.record);  // This may free the memory behind `interest` and `attributes`.
  if ((flags & wire::flag_leaving) == 0) roster_.merge(now, record_);
  refresh_at_ = now + ctx_.rng.jitter(ctx_.config.refresh_every);
}

void LocalMember::check_invariants() const {
  if (ctx_.status.active()) BOATO_CHECK(record_ && roster_.find(ctx_.self.id) == record_.get());
}

}  // namespace boato
