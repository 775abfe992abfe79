// SPDX-License-Identifier: Apache-2.0
#include "node/engine/access/access_keeper.hpp"

#include "overlay/membership/membership.hpp"

namespace boato {
namespace {

constexpr std::string_view access_file_header = "boato-access-1\n";

}  // namespace

Result<void> AccessKeeper::load(const std::string& path, std::optional<std::string_view> content) {
  if (content) {
    const Error damaged{Errc::bad_config,
                        path +
                            " cannot be read, is damaged, or belongs to another network: if you "
                            "remove it, this peer learns the access rules from its neighbours"};
    if (!content->starts_with(access_file_header)) return damaged;
    wire::StatementView statement;
    for (Bytes rest = bytes(*content).subspan(access_file_header.size()); !rest.empty();
         rest = rest.subspan(statement.whole.size())) {
      if (!wire::parse_statement(rest, statement) ||
          core_.add_rule(statement.whole) >= AccessTable::Merge::malformed)
        return damaged;
      if (auto same = check_authority(statement); !same) return same;
    }
  }
  digest_ = core_.access().digest();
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

void AccessKeeper::follow(Time now) {
  digest_ = core_.access().digest();
  share_own_rights();
  const std::set<PeerId> before = std::exchange(denied_, denied_peers());
  for (const PeerId& peer : denied_)
    if (!before.contains(peer))
      log_.line(
          now, LinkId{}, "access.denied",
          {.level = "warn", .peer = &peer, .reason = peer == core_.self().id ? "this peer is denied" : ""});
  for (const PeerId& peer : before)
    if (!denied_.contains(peer)) log_.line(now, LinkId{}, "access.allowed", {.peer = &peer});

  std::string content{access_file_header};
  for (const auto& [place, rule] : core_.access().rules()) content += text(rule.statement);
  const auto written = save_(content);
  failure_ = written ? std::nullopt : std::optional{written.error()};
  retry_at_ = now + std::chrono::seconds{5};
  if (failure_) log_.write("access.write_failed", {.level = "error", .reason = failure_->detail});
}

}  // namespace boato
