// SPDX-License-Identifier: Apache-2.0
// AES-256-GCM with 512-bit vector instructions, by Intel's IPsec library (BOATO_IPSEC_MB). On a full record
// it is three times as fast as OpenSSL 3.0, which lacks that code. The arguments are those of Crypto::seal
// and open.
#pragma once

#include "overlay/base/crypto.hpp"

namespace boato {

using GcmNonce = std::array<unsigned char, 12>;

// Whether the other two functions are available, and worth their set-up for so many bytes.
[[nodiscard]] bool wide_aes_takes(std::size_t bytes);
void wide_aes_seal(const Key32& key, const GcmNonce& nonce, Bytes ad, Bytes plain, std::byte* cipher);
[[nodiscard]] bool wide_aes_open(const Key32& key, const GcmNonce& nonce, Bytes ad, Bytes cipher,
                                 std::byte* plain);

}  // namespace boato
