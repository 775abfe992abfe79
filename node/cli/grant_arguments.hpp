// SPDX-License-Identifier: Apache-2.0
// Reads the options that `boato access` and `boato invite` share.
#pragma once

#include <boato/access.hpp>

#include "node/cli/host_setup.hpp"
#include "node/config/config.hpp"
#include "node/util/units.hpp"

namespace boato {

// Errors: bad_config.
[[nodiscard]] inline Result<Grant> grant_from(const AccessArguments& access) {
  const WallTime now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const auto life = parse_duration(access.expires.empty() ? "365d" : access.expires);
  const auto expires = life ? now + bounded(*life) : parse_wall_time(access.expires);
  if (!expires || *expires <= now)
    return Error{
        Errc::bad_config,
        "--expires needs a duration such as 30d, or a time in the future such as 2031-01-01T00:00:00Z"};
  return Grant{access.publish, access.subscribe, access.administer, *expires};
}

// The file of --authority-key, or else the one that `boato init` has made.
[[nodiscard]] inline std::string authority_key_of(const AccessArguments& access, const Config& config) {
  return access.key_file.empty() ? authority_key_beside(config.file()) : access.key_file;
}

}  // namespace boato
