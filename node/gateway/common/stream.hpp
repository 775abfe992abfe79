// SPDX-License-Identifier: Apache-2.0
// A non-blocking socket, with or without TLS.
#pragma once

#include <boato/result.hpp>

#include "node/gateway/common/settings.hpp"
#include "node/util/file_handle.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

struct ssl_st;
struct ssl_ctx_st;

namespace boato::gateway {

using TlsContext = std::shared_ptr<ssl_ctx_st>;
// Null if no certificate is configured. Errors: bad_config.
[[nodiscard]] Result<TlsContext> load_tls(const Settings& settings);
// In microseconds since the epoch. 0 without a certificate.
[[nodiscard]] std::uint64_t certificate_expires_us(const TlsContext& tls);
// The time in which all revocation lists are valid, in microseconds since the epoch. Outside it, the clients
// of some authority are refused. Both are 0 without a list that expires.
struct Validity {
  std::uint64_t from_us = 0, until_us = 0;
};
[[nodiscard]] Validity revocations_validity(const TlsContext& tls);
// Whether every TLS client must show a certificate.
[[nodiscard]] bool requires_certificate(const Settings& settings);

class Stream {
 public:
  struct Outcome {
    std::size_t size = 0;  // 0: it would block, or has ended
    bool ended = false;
    std::string error{};      // of TLS
    bool is_partial = false;  // bytes have arrived, but no whole TLS record
  };

  // `tls` may be null.
  Stream(FileHandle socket, const TlsContext& tls);

  Outcome read(std::span<char> into);
  Outcome write(std::string_view data);
  // The peer reads all that was written, and then the end of the stream.
  void finish_writing();
  // TLS has decrypted input that read() has not returned, or has to write before it can read on.
  [[nodiscard]] bool has_input() const;
  [[nodiscard]] bool reads_need_writing() const;

  [[nodiscard]] int fd() const { return socket_.get(); }
  [[nodiscard]] bool encrypted() const { return tls_ != nullptr; }
  // The common names of the client's verified certificate, in UTF-8 and in the subject's order.
  [[nodiscard]] std::vector<std::string> certified_names() const;
  // False if the client has shown a certificate that this context would not accept. Its dates do not count.
  [[nodiscard]] bool is_trusted_by(const TlsContext& tls) const;

 private:
  Outcome tls_outcome(int result, std::size_t size);

  FileHandle socket_;
  std::shared_ptr<ssl_st> tls_;
};

}  // namespace boato::gateway
