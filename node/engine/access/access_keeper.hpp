// SPDX-License-Identifier: Apache-2.0
// Follows the core's access rules: it stores them in the data folder, logs them, and updates OwnRights.
// Loop thread only.
#pragma once

#include "node/engine/access/grant_watch.hpp"
#include "node/engine/access/own_rights.hpp"
#include "node/engine/access/rule_files.hpp"
#include "node/engine/delivery/log.hpp"
#include "overlay/core/access/foreign_authority.hpp"
#include "overlay/peer_core.hpp"

#include <optional>
#include <set>
#include <string>

namespace boato {

struct AccessSettings {
  bool check_own_rights = true;  // false: only the other peers refuse what this one may not do
  bool drops_authority = false;  // access.authority is "none"
  bool has_seeds = false;
  std::string own_grant{};  // from an invitation; may be empty
};

class AccessKeeper {
 public:
  AccessKeeper(PeerCore& core, AccessSettings settings, OwnRights& own, HostLog& log, RuleFiles::Save save)
      : core_{core},
        settings_{std::move(settings)},
        own_{own},
        log_{log},
        files_{core.access(), std::move(save)} {}

  // Call it before the core starts. `content` is that of the file at `path`, if it exists. Errors:
  // bad_config.
  [[nodiscard]] Result<void> load(const std::string& path, std::optional<std::string_view> content,
                                  std::string_view journal = {});
  void update(Time now) {
    if (!joined_guarded_.has_value()) note_first_neighbour();
    if (core_.access().revision() != revision_ || (files_.is_behind() && now >= retry_at_)) follow(now);
    if (const std::uint64_t foreign = core_.foreign_authority().digest();
        std::exchange(foreign_digest_, foreign) != foreign)
      share_own_rights();
  }
  [[nodiscard]] GrantWatch& grants() { return grants_; }
  // Why the file lacks a rule.
  [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }

 private:
  [[nodiscard]] Result<void> check_authority(const wire::StatementView& statement) const;
  void note_first_neighbour();
  void follow(Time now);
  void log_denials(Time now);
  void share_own_rights();
  [[nodiscard]] std::set<PeerId> denied_peers() const;

  PeerCore& core_;
  const AccessSettings settings_;
  OwnRights& own_;
  HostLog& log_;
  RuleFiles files_;
  GrantWatch grants_{core_.access(), core_.self(), log_};
  std::uint64_t revision_ = 0, foreign_digest_ = 0;
  std::set<PeerId> denied_;  // as last logged
  std::optional<Error> failure_;
  std::optional<bool> joined_guarded_;  // the overlay had an authority that this peer does not follow
  Time retry_at_{};
};

}  // namespace boato
