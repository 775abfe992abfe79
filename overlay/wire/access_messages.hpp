// SPDX-License-Identifier: Apache-2.0
// Access rules, and the messages that spread them. The messages travel in the control flow, and only to peers
// with flag_access.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"
#include "overlay/wire/records.hpp"

#include <cstdint>
#include <string_view>

namespace boato::wire {

// Peers with this flag understand AccessDigests, ACCESS_SCOPE and ACCESS_QUERY. Release 0.5.0 has added both.
inline constexpr std::uint32_t flag_access_scopes = flag_ranks;

enum class AccessVerb : std::uint8_t { allow = 0, deny = 1, grant = 2 };

// The body of a statement of type access_rule. The statement's version is the time of signing in
// microseconds.
struct AccessRule {
  PeerId subject;
  std::uint8_t verb = 0;                            // AccessVerb
  std::uint64_t expires_us = 0;                     // of a grant
  std::string_view publish, subscribe, administer;  // topic patterns, each followed by a line feed
  static constexpr auto fields =
      Fields<&AccessRule::subject, &AccessRule::verb, &AccessRule::expires_us, &AccessRule::publish,
             &AccessRule::subscribe, &AccessRule::administer>{};
};

// The body of a grant since release 0.5.0. Earlier releases have discarded the grants that they replaced, so
// nobody knows how long the predecessors of a grant without this mark last.
struct MarkedGrant {
  AccessRule rule;
  bool is_erasable = true;
  static constexpr auto fields = Fields<&MarkedGrant::rule, &MarkedGrant::is_erasable>{};
};

// The body of an issuer's grant. Release 0.4.0 reads it as an ordinary one.
struct IssuerGrant {
  AccessRule rule;
  bool is_erasable = true, issues_tickets = true;
  static constexpr auto fields =
      Fields<&IssuerGrant::rule, &IssuerGrant::is_erasable, &IssuerGrant::issues_tickets>{};
};

// A statement of type ticket has an AccessRule as its body. It shares a handshake message with a peer record.
inline constexpr std::size_t ticket_bytes_max = 700;

// Receiver: if your digest differs, send ACCESS_FETCH.
struct AccessDigest {
  static constexpr Kind kind = Kind::access_digest;
  std::uint64_t digest = 0;
  static constexpr auto fields = Fields<&AccessDigest::digest>{};
};

// The digest between two peers with flag_access_scopes. It includes the superseded grants. Receiver: if
// neither sum is yours, find the difference with ACCESS_SCOPE.
struct AccessDigests {
  static constexpr Kind kind = Kind::access_digest;
  std::uint64_t held = 0, with_erased = 0;
  static constexpr auto fields = Fields<&AccessDigests::held, &AccessDigests::with_erased>{};
};

// Receiver: answer with a page of the rules whose subjects are at or above this id.
struct AccessFetch {
  static constexpr Kind kind = Kind::access_fetch;
  PeerId from;
  static constexpr auto fields = Fields<&AccessFetch::from>{};
};

struct AccessRules {
  static constexpr Kind kind = Kind::access_rules;
  Bytes statements;
  PeerId next;  // where the next page begins; all zero if there is none
  static constexpr auto fields = Fields<&AccessRules::statements, &AccessRules::next>{};
};

inline constexpr std::size_t access_scope_parts = 16;

enum class ScopeVerb : std::uint8_t {
  ask_sums,   // Receiver: answer `sums`. The range is an aligned power of two, of at least 16 places.
  sums,       // the digests of the 16 equal parts of the range
  ask_rules,  // Receiver: send a page of the range in ACCESS_RULES, and then `more` or `done`.
  more,       // The next page begins at `from`.
  done,
};

// A step in the comparison of two tables. It concerns the subjects from the id `from` to the ring place
// `last`.
struct AccessScope {
  static constexpr Kind kind = Kind::access_scope;
  ScopeVerb verb{};
  PeerId from{};
  std::uint64_t last = 0;
  List<std::uint64_t, access_scope_parts> sums{};
  static constexpr auto fields =
      Fields<&AccessScope::verb, &AccessScope::from, &AccessScope::last, &AccessScope::sums>{};
};

inline constexpr std::size_t access_query_subjects_max = 64;

enum class QueryVerb : std::uint8_t {
  // From a leaf. Receiver: send the rules of the subjects whose digests differ, then `answered`, and from now
  // on the changes of these subjects instead of all changes.
  follow,
  answered,  // for the first `count` subjects of the query; `subjects` has those whose digests differ
  forget,    // From a leaf. Receiver: send no more changes of these subjects.
  stale,     // Too many subjects have changed for one frame. Leaf: ask again.
};

struct AccessQuery {
  static constexpr Kind kind = Kind::access_query;
  struct Subject {
    PeerId id;
    std::uint64_t digest = 0;  // of the sender's rules about it
    static constexpr auto fields = Fields<&Subject::id, &Subject::digest>{};
  };
  QueryVerb verb{};
  std::uint32_t count = 0;
  List<Subject, access_query_subjects_max> subjects{};
  static constexpr auto fields = Fields<&AccessQuery::verb, &AccessQuery::count, &AccessQuery::subjects>{};
};

// To the holder of a ticket, in place of the subject's rules. The patterns are those of an AccessRule.
struct AccessVerdict {
  static constexpr Kind kind = Kind::access_verdict;
  PeerId subject;
  std::uint64_t version = 0;  // of the holder's own ticket; 0 for other subjects
  std::string_view publish, subscribe, administer;
  static constexpr auto fields =
      Fields<&AccessVerdict::subject, &AccessVerdict::version, &AccessVerdict::publish,
             &AccessVerdict::subscribe, &AccessVerdict::administer>{};
};

}  // namespace boato::wire
