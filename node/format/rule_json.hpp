// SPDX-License-Identifier: Apache-2.0
// An access rule as an item, and its grant in words.
#pragma once

#include <boato/access.hpp>

#include "node/util/join_texts.hpp"
#include "node/util/json.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

namespace boato {

[[nodiscard]] inline Json rule_json(const AccessRule& rule, const std::string& name) {
  Json item{{"t", "rule"},
            {"peer", to_text(rule.peer)},
            {"name", name},
            {"rule", to_string(rule.kind)},
            {"issuer", to_text(rule.issuer)},
            {"issued_us", rule.issued.time_since_epoch().count()}};
  if (rule.kind != AccessRule::Kind::grant) return item;
  item["publish"] = rule.grant.publish;
  item["subscribe"] = rule.grant.subscribe;
  item["administer"] = rule.grant.administer;
  item["expires_us"] = rule.grant.expires.time_since_epoch().count();
  if (rule.grant.issues_tickets) item["issues_tickets"] = true;
  return item;
}

[[nodiscard]] inline std::string grant_words(const Json& rule) {
  if (!rule.contains("expires_us")) return {};
  const WallTime expires{Duration{rule.value("expires_us", std::int64_t{0})}};
  const WallTime now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  std::string words;
  for (const char* right : {"publish", "subscribe", "administer"})
    if (const auto patterns = rule.value(right, std::vector<std::string>{}); !patterns.empty())
      words += std::string{right} + ' ' + printable(join_texts(patterns, " ")) + "; ";
  if (rule.value("issues_tickets", false)) words += "issues tickets; ";
  return (words.empty() ? "nothing; " : words) + (expires <= now ? "expired " : "until ") +
         to_text(WallTime{std::chrono::floor<std::chrono::seconds>(expires)});
}

}  // namespace boato
