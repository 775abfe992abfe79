// SPDX-License-Identifier: Apache-2.0
// Notices that neighbours follow an authority other than this peer's setting. Its rules have no effect here.
// They only explain why the others refuse this peer.
#pragma once

#include "overlay/access/access_table.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

class ForeignAuthority {
 public:
  ForeignAuthority(const Self& self, const LinkTable& links) : self_{self}, links_{links} {}
  // The table refers to the configuration, so the object stays in place.
  ForeignAuthority(const ForeignAuthority&) = delete;
  ForeignAuthority& operator=(const ForeignAuthority&) = delete;
  ~ForeignAuthority() = default;

  // A neighbour has sent a rule that this peer's own table does not allow.
  void on_refused(LinkId from, const wire::StatementView& statement) {
    wire::AccessRule rule;
    if (!wire::decode_record(statement.body, rule) ||
        rule.verb != static_cast<std::uint8_t>(wire::AccessVerb::grant))
      return;
    if (std::exchange(config_.authority, statement.issuer) != statement.issuer) {
      own_rules_.emplace(config_, self_);
      followers_.clear();
    }
    if (rule.subject == self_.id) own_rules_->merge(statement);
    std::erase_if(followers_, [&](LinkId link) { return link == from || !links_.find(link); });
    followers_.push_back(from);
  }

  // Empty unless a linked peer follows such an authority.
  [[nodiscard]] std::optional<PeerId> id() const {
    const bool is_followed =
        std::ranges::any_of(followers_, [&](LinkId link) { return links_.find(link) != nullptr; });
    return is_followed ? config_.authority : std::nullopt;
  }
  // That authority's grant for this peer, or null.
  [[nodiscard]] const Rights* own_grant() const {
    return own_rules_ ? own_rules_->grant_of(self_.id) : nullptr;
  }
  // It changes with the two results above.
  [[nodiscard]] std::uint64_t digest() const { return id() ? own_rules_->digest() + 1 : 0; }

 private:
  const Self& self_;
  const LinkTable& links_;
  AccessConfig config_;
  std::optional<AccessTable> own_rules_;
  std::vector<LinkId> followers_;
};

}  // namespace boato
