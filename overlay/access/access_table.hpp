// SPDX-License-Identifier: Apache-2.0
// The overlay's access rules: which peers are denied, and what the others are granted.
// A peer has at most one denial or allowance, and one grant. Of two rules for the same place the later
// version wins, so tables that have received the same statements are equal.
// A replaced grant is kept beside its successor if it lasts longer. It gives no rights, but it tells every
// peer how long the successor must stay to keep it from coming back.
// A subject without a grant may have a ticket. The holder of a ticket has no rules, only its parent's
// verdicts.
#pragma once

#include "overlay/access/config.hpp"
#include "overlay/access/ticket_table.hpp"
#include "overlay/effects/close_reason.hpp"
#include "overlay/effects/self.hpp"

#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace boato {

class AccessTable {
 public:
  // The subject, and whether the rule is its grant.
  using Rules = std::map<std::pair<PeerId, bool>, SignedRule>;
  enum class Merge : std::uint8_t { changed, same, outdated, not_allowed, full, malformed, forged };

  AccessTable(const AccessConfig& config, const Self& self) : config_{config}, self_{self} {}

  // An outdated grant can change the table too, if it lasts longer than its successor.
  Merge merge(const wire::StatementView& statement);
  // The subject's denial or allowance stays.
  void erase_grants(const PeerId& subject);
  void erase(const PeerId& subject);
  void erase_expired_tickets(Time now);
  void set_verdict(const PeerId& subject, Rights rights, std::uint64_t version);

  [[nodiscard]] bool has_authority() const { return config_.authority.has_value(); }
  // This peer is a leaf that holds only the rules that it needs. A subject without a rule here may have one.
  [[nodiscard]] bool is_partial() const {
    return has_authority() && self_.is_leaf() && (self_.flags & wire::flag_access_scopes) != 0;
  }
  // False: every peer has every right.
  [[nodiscard]] bool restricts() const { return has_authority() || denials_ > 0; }
  [[nodiscard]] bool denied(const PeerId& peer) const;
  // Null if the peer has neither a grant, nor a ticket of an issuer, nor a verdict. It may have expired.
  [[nodiscard]] const Rights* grant_of(const PeerId& peer) const;
  // Null if the peer is denied, or has no valid grant.
  [[nodiscard]] const Rights* valid_grant(Time now, const PeerId& peer) const;
  [[nodiscard]] bool allows(Time now, const PeerId& peer, Right right, std::string_view name) const;

  // Of whatever gives the peer its rights.
  [[nodiscard]] std::optional<std::uint64_t> version_of(const PeerId& peer) const;

  [[nodiscard]] const TicketTable& tickets() const { return tickets_; }
  // Null unless the peer's grant lets it issue tickets, and it is not denied. The grant may have expired.
  [[nodiscard]] const SignedRule* issuer_grant(const PeerId& issuer) const;
  // Why the ticket admits nobody, or `none`. It does not check the signature.
  [[nodiscard]] CloseReason judge_ticket(Time now, const SignedRule& ticket) const;
  [[nodiscard]] CloseReason judge_holder(Time now, const PeerId& holder) const;
  // Release 0.4.0 takes a ticket for a malformed rule, so append_rules_of() leaves it out.
  void append_ticket_of(const PeerId& holder, std::vector<std::byte>& out) const;
  // The first subject with a rule or a ticket, from this id on or after it.
  [[nodiscard]] std::optional<PeerId> subject_from(const PeerId& first) const;
  [[nodiscard]] std::optional<PeerId> subject_after(const PeerId& last) const;

  [[nodiscard]] const Rules& rules() const { return rules_; }
  // The replaced grants that last longer than their successors.
  [[nodiscard]] const std::map<PeerId, SignedRule>& superseded() const { return superseded_; }
  [[nodiscard]] bool holds(const PeerId& subject) const;
  // Appends the subject's statements. The superseded grant comes last, so a reader never takes it for valid.
  void append_rules_of(const PeerId& subject, std::vector<std::byte>& out) const;
  // Whether the subject has a grant, and all its grants, also the replaced ones, have ended before this time.
  [[nodiscard]] bool has_lapsed(const PeerId& subject, std::uint64_t before_us) const;
  // The latest time at which one of the merged rules was signed.
  [[nodiscard]] std::uint64_t newest_version() const { return newest_version_; }
  // Of all statements but the tickets.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  // Digests are sums, modulo 2^64. Only this one leaves out the superseded grants and the tickets.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  [[nodiscard]] std::uint64_t whole_digest() const { return whole_digest_; }
  [[nodiscard]] std::uint64_t digest_of(const PeerId& subject) const;
  // Of the subjects with these ring places. The cost of a range that is an aligned power of two is bounded.
  [[nodiscard]] std::uint64_t digest_between(std::uint64_t first, std::uint64_t last) const;

  [[nodiscard]] std::uint64_t revision() const { return forgotten_changes_ + changes_.size(); }
  // The subjects that have changed after that revision, possibly with repeats. Empty if they are too many.
  // The span is valid until the next change.
  [[nodiscard]] std::optional<std::span<const PeerId>> changed_since(std::uint64_t revision) const;

 private:
  struct Verdict {
    Rights rights;
    std::uint64_t version = 0;
  };

  Merge merge_ticket(const wire::StatementView& statement, SignedRule ticket);
  void erase_ticket(const PeerId& holder);
  [[nodiscard]] bool has_room_for(const SignedRule& rule) const;
  [[nodiscard]] bool outlasts_known(const SignedRule& grant) const;
  void keep_superseded(SignedRule grant);
  void drop_superseded(const PeerId& subject);
  void drop(Rules::iterator rule);
  void count(const SignedRule& rule);
  void discount(const SignedRule& rule);
  void note_change(const PeerId& subject);

  const AccessConfig& config_;
  const Self& self_;
  Rules rules_;
  std::map<PeerId, SignedRule> superseded_;
  TicketTable tickets_;
  std::map<PeerId, Verdict> verdicts_;
  std::map<std::uint16_t, std::uint64_t> bucket_digests_;  // by the first bits of the subject
  std::vector<PeerId> changes_;                            // the latest ones
  std::size_t denials_ = 0, grants_ = 0, bytes_ = 0;
  std::uint64_t digest_ = 0, whole_digest_ = 0, newest_version_ = 0, forgotten_changes_ = 0;
};

// The lowest id with this ring place.
[[nodiscard]] PeerId first_id_at(std::uint64_t place);

}  // namespace boato
