// SPDX-License-Identifier: Apache-2.0
// Text forms of bytes, and text from strangers made fit for a log or a terminal.
#pragma once

#include <boato/types.hpp>

#include "node/util/printable.hpp"
#include "overlay/parse/hex.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace boato {

[[nodiscard]] std::string to_base64(std::string_view bytes);
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);  // with padding, nothing else
[[nodiscard]] std::string to_hex(std::string_view bytes);

// "PEER:INCARNATION:SEQ"
[[nodiscard]] std::string to_text(const EventId& id);

[[nodiscard]] inline std::string_view text_of(Bytes bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

}  // namespace boato
