// SPDX-License-Identifier: Apache-2.0
// The request `kv` of the control socket. docs/control.md describes it.
#pragma once

#include <boato/peer.hpp>

#include "node/util/json.hpp"

#include <string_view>

namespace boato {

// Returns the item of the answer. `value` is the payload of all parts of the request.
[[nodiscard]] Result<Json> answer_key_value_request(Peer& peer, const Json& request, std::string_view value);

}  // namespace boato
