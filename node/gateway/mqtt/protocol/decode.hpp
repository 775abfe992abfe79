// SPDX-License-Identifier: Apache-2.0
// Decodes and validates the packets that a client sends. It does no I/O.
#pragma once

#include "node/gateway/mqtt/protocol/packets.hpp"

namespace boato::gateway::mqtt {

// Reads the fixed header. It finds a fault without waiting for the rest of the packet.
[[nodiscard]] Fault decode_frame(std::string_view input, std::size_t size_max, Frame& frame,
                                 bool is_v31 = false);

[[nodiscard]] Fault decode(const Frame& frame, Connect& packet);
[[nodiscard]] Fault decode(const Frame& frame, Version version, Publish& packet);
[[nodiscard]] Fault decode(const Frame& frame, Version version, Ack& packet);
[[nodiscard]] Fault decode(const Frame& frame, Version version, Subscribe& packet);
[[nodiscard]] Fault decode(const Frame& frame, Version version, Disconnect& packet);
// The inverse of encode_message_properties().
[[nodiscard]] Fault decode_message_properties(std::string_view encoded, Properties& properties);

[[nodiscard]] Fault decode_options(std::uint8_t byte, Version version, FilterOptions& options);

}  // namespace boato::gateway::mqtt
