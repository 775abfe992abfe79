// SPDX-License-Identifier: Apache-2.0
#include "node/engine/access/access_keeper.hpp"

#include "overlay/membership/membership.hpp"

#include <algorithm>

namespace boato {

Result<void> AccessKeeper::load(const std::string& path, std::optional<std::string_view> content,
                                std::string_view journal) {
  if (content) {
    const Error damaged{Errc::bad_config,
                        path + (journal.empty() ? "" : " or its journal") +
                            " cannot be read, is damaged, or belongs to another network: if you "
                            "remove it, this peer learns the access rules from its neighbours"};
    const auto statements = RuleFiles::statements_of(*content, journal);
    if (!statements) return damaged;
    wire::StatementView statement;
    for (Bytes rest = bytes(*statements); !rest.empty(); rest = rest.subspan(statement.whole.size())) {
      if (!wire::parse_statement(rest, statement)) return damaged;
      const AccessTable::Merge merged = core_.add_rule(statement.whole);
      if (merged >= AccessTable::Merge::malformed) return damaged;
      if (merged == AccessTable::Merge::full)
        return Error{Errc::bad_config,
                     path + " has more rules than this peer may hold: raise access.rules_max"};
      if (auto same = check_authority(statement); !same) return same;
    }
    files_.on_loaded(content->size(), journal.size());
  }
  revision_ = core_.access().revision();
  if (!settings_.own_grant.empty() &&
      core_.add_rule(bytes(settings_.own_grant)) >= AccessTable::Merge::malformed)
    return Error{Errc::bad_config, "the invitation's grant was signed for another network"};
  denied_ = denied_peers();
  share_own_rights();
  return {};
}

// Only an authority issues grants. A node that forgot the setting would serve its data to every member.
Result<void> AccessKeeper::check_authority(const wire::StatementView& statement) const {
  wire::AccessRule rule;
  if (core_.access().has_authority() || settings_.drops_authority ||
      !wire::decode_record(statement.body, rule) ||
      rule.verb != static_cast<std::uint8_t>(wire::AccessVerb::grant))
    return {};
  return Error{Errc::bad_config,
               "the data folder belongs to an overlay with an authority: set access.authority to " +
                   to_text(statement.issuer) + ", or to none to give every member all rights"};
}

std::set<PeerId> AccessKeeper::denied_peers() const {
  std::set<PeerId> denied;
  for (const auto& [place, rule] : core_.access().rules())
    if (rule.verb == wire::AccessVerb::deny) denied.insert(rule.subject);
  return denied;
}

void AccessKeeper::share_own_rights() {
  if (!settings_.check_own_rights) return;
  const AccessTable& table = core_.access();
  const PeerId& self = core_.self().id;
  const ForeignAuthority& foreign = core_.foreign_authority();
  const bool lacks_setting = !table.has_authority() && !settings_.drops_authority && foreign.id();
  const Rights* grant = lacks_setting ? foreign.own_grant() : table.grant_of(self);
  // While an authority is being introduced, the applications of a peer that had joined before go on.
  const bool is_guest = (core_.self().flags & wire::flag_guest) != 0 && !core_.self().is_leaf();
  own_.set({self, table.denied(self), table.has_authority() || lacks_setting,
            grant ? std::optional{*grant} : std::nullopt,
            lacks_setting && !is_guest && !joined_guarded_.value_or(false)});
}

// The first neighbour has sent its rules by now.
void AccessKeeper::note_first_neighbour() {
  if (core_.membership().active().empty()) return;
  joined_guarded_ = settings_.has_seeds && core_.foreign_authority().id().has_value();
  share_own_rights();
  if (*joined_guarded_) grants_.note_loss();
}

void AccessKeeper::log_denials(Time now) {
  const AccessTable& table = core_.access();
  const auto log_change = [&](const PeerId& peer) {
    if (table.denied(peer) && denied_.insert(peer).second)
      log_.line(
          now, LinkId{}, "access.denied",
          {.level = "warn", .peer = &peer, .reason = peer == core_.self().id ? "this peer is denied" : ""});
    else if (!table.denied(peer) && denied_.erase(peer) > 0)
      log_.line(now, LinkId{}, "access.allowed", {.peer = &peer});
  };
  if (const auto changed = table.changed_since(std::exchange(revision_, table.revision())))
    std::ranges::for_each(*changed, log_change);
  else
    for (const auto& [place, rule] : table.rules()) log_change(rule.subject);
}

void AccessKeeper::follow(Time now) {
  share_own_rights();
  log_denials(now);
  const auto written = files_.save();
  failure_ = written ? std::nullopt : std::optional{written.error()};
  retry_at_ = now + std::chrono::seconds{5};
  if (failure_) log_.write("access.write_failed", {.level = "error", .reason = failure_->detail});
}

}  // namespace boato
