// SPDX-License-Identifier: Apache-2.0
// Loads the certificates, keys and authorities of TLS servers and clients.
#pragma once

#include <boato/result.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

struct ssl_ctx_st;

namespace boato::transport {

using TlsContext = std::shared_ptr<ssl_ctx_st>;

// A file in PEM format. Errors name it by its setting.
struct TlsFile {
  std::string_view setting{};
  std::string path{};  // empty: there is none
};

struct TlsServerFiles {
  TlsFile certificate, key;  // without a key file, the key is in the certificate's file
  TlsFile client_authorities{}, revocations{};
  bool requires_certificate = false;
};

// Errors: bad_config.
[[nodiscard]] Result<TlsContext> load_tls_server(const TlsServerFiles& files);
// Without a file, the client trusts the system's authorities. Errors: bad_config.
[[nodiscard]] Result<TlsContext> load_tls_client(const TlsFile& authorities);

// In microseconds since the epoch. 0 without a certificate.
[[nodiscard]] std::uint64_t certificate_expires_us(const TlsContext& tls);
// The time in which all revocation lists are valid, in microseconds since the epoch. Outside it, the clients
// of some authority are refused. Both are 0 without a list that expires.
struct Validity {
  std::uint64_t from_us = 0, until_us = 0;
};
[[nodiscard]] Validity revocations_validity(const TlsContext& tls);

// Describes the first error in this thread's OpenSSL queue, and empties the queue.
[[nodiscard]] std::string take_tls_error();

}  // namespace boato::transport
