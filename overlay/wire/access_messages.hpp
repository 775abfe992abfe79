// SPDX-License-Identifier: Apache-2.0
// Access rules, and the messages that spread them. The messages travel in the control flow, and only to peers
// with flag_access.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <cstdint>
#include <string_view>

namespace boato::wire {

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

// Receiver: if your digest differs, send ACCESS_FETCH.
struct AccessDigest {
  static constexpr Kind kind = Kind::access_digest;
  std::uint64_t digest = 0;
  static constexpr auto fields = Fields<&AccessDigest::digest>{};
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

}  // namespace boato::wire
