// SPDX-License-Identifier: Apache-2.0
// The request `devices`. Each form has one answer.
//
// devices  name, parent, state, old_key, after, limit     devices: one page of the list
// devices  forget                                         device: its last entry
// devices  invited                                        invited_devices: how many were `added`
#pragma once

#include <boato/peer.hpp>

#include "node/util/json.hpp"

namespace boato {

[[nodiscard]] Result<Json> answer_devices_request(Peer& peer, const Json& request);

}  // namespace boato
