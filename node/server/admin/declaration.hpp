// SPDX-License-Identifier: Apache-2.0
// Declares a topic from the fields that a user gave on the command line, the socket or in the configuration.
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/util/json.hpp"

#include <memory>
#include <string>

namespace boato {

// A topic that already has the contract that release 0.1.0 made of these fields is accepted as well.
[[nodiscard]] Result<std::shared_ptr<Topic>> declare_topic(Hub& hub, const std::string& name,
                                                           const Json& fields);

}  // namespace boato
