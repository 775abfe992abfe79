// SPDX-License-Identifier: Apache-2.0
// Finds out which user of this host has made a TCP connection over loopback.
#pragma once

#include <cstdint>

namespace boato {

// Whether the connection between these ports belongs to root or to this process's user.
[[nodiscard]] bool is_own_users_connection(std::uint16_t client_port, std::uint16_t server_port);

}  // namespace boato
