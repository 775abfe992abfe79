// SPDX-License-Identifier: Apache-2.0
// The request "access" on the control socket.
//
// The answer has the network's name, the authority, and the rules.
//
// field        meaning
// deny, allow  a peer's id or name, in an overlay without an authority; the answer has only its rules
// find         the same, but nothing changes
// rule_b64     a rule that the authority has signed
// rules_b64    one or more such rules, one behind the other; the answer lists no rules
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

namespace boato {

[[nodiscard]] Result<Json> administer_access(Hub& hub, const Json& request);

}  // namespace boato
