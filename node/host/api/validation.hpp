// SPDX-License-Identifier: Apache-2.0
// The checks of Peer::start and Peer::topic that need no running peer.
#pragma once

#include <boato/peer.hpp>

#include <string>

namespace boato {

// It reads the key file, and touches nothing else.
[[nodiscard]] Result<void> check_options(Options options);
[[nodiscard]] Result<void> check_declaration(const std::string& name, const Contract& contract);

}  // namespace boato
