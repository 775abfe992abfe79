// SPDX-License-Identifier: Apache-2.0
// Which identities a name or a signed rule stands for. Any thread but the loop's.
#pragma once

#include <boato/access.hpp>

#include <map>

namespace boato {

using Identities = std::map<PeerId, std::string>;  // each with its state, such as "down"

// The nodes with this name or start of an id whose key may still be in use. With `for_access`, that includes
// every forgotten node with a data folder that is not denied.
[[nodiscard]] Identities nodes_fitting(const Peer& peer, const std::string& name, bool for_access);
// The error bad_name, which lists them.
[[nodiscard]] Error ambiguous_name(const std::string& name, const Identities& identities);
// Decodes a result of sign_rule(). It does not check the signature.
[[nodiscard]] std::optional<AccessRule> read_signed_rule(std::string_view signed_rule);

}  // namespace boato
