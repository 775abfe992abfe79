// SPDX-License-Identifier: Apache-2.0
// The invitations that an authority has signed. The file is named like the key, plus ".invitations", and has
// no secret. Each line is "boato-invited-1 NAME GRANT", with the signed grant in base64. Errors: bad_config.
#pragma once

#include <boato/access.hpp>

#include "node/cli/invitation.hpp"

namespace boato {

struct IssuedInvitation {
  std::string name;
  AccessRule grant;
  std::string signed_grant{};
};

// The file is synced with the last invitation of a command.
[[nodiscard]] Result<void> record_invitation(const std::string& authority_key, const Invitation& invitation,
                                             bool is_last);
[[nodiscard]] Result<std::vector<IssuedInvitation>> read_invitations(const std::string& authority_key);

}  // namespace boato
