// SPDX-License-Identifier: Apache-2.0
// Decompression of the records of a batch.
#pragma once

#include "node/gateway/kafka/wire.hpp"

namespace boato::gateway::kafka {

enum class Compression : std::uint8_t { none, gzip, snappy, lz4, zstd };

// Replaces `out`. Errors: corrupt_message, record_list_too_large, unsupported_compression_type.
[[nodiscard]] Code decompress(Compression compression, std::string_view input, std::size_t bytes_max,
                              std::string& out);

}  // namespace boato::gateway::kafka
