// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/crypto.hpp"

namespace boato {

// The reference: everything by libsodium.
[[nodiscard]] const Crypto& sodium_crypto();

// The same bytes on the wire, with seal and open by libcrypto where the build has it (BOATO_OPENSSL); else
// sodium_crypto().
[[nodiscard]] const Crypto& fast_crypto();
// A thread uses libcrypto only after so many bytes in large records.
constexpr std::uint64_t openssl_after_bytes = std::uint64_t{8} << 20;
[[nodiscard]] std::uint64_t openssl_records_on_this_thread();

// The number of signatures that this thread has verified with either table.
[[nodiscard]] std::uint64_t verifications_on_this_thread();

}  // namespace boato
