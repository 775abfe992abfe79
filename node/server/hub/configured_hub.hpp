// SPDX-License-Identifier: Apache-2.0
// Connects a Hub to the configuration of the program `boato`.
#pragma once

#include "node/config/config.hpp"
#include "node/server/hub/hub.hpp"

#include <unistd.h>

#include <csignal>

namespace boato {

[[nodiscard]] inline HubOwner hub_owner_for(const Config& config) {
  HubOwner owner;
  owner.network = config.text("network.name");
  owner.closed_network = !config.text("network.key_file").empty();
  owner.payload_max = config.number("limits.payload_max");
  owner.end = [] { ::kill(::getpid(), SIGTERM); };
  return owner;
}

}  // namespace boato
