// SPDX-License-Identifier: Apache-2.0
// A non-blocking socket, with or without TLS.
#pragma once

#include <boato/result.hpp>

#include "node/gateway/common/settings.hpp"
#include "node/transport/tls_stream.hpp"
#include "node/util/file_handle.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace boato::gateway {

using transport::TlsContext;
// Null if no certificate is configured. Errors: bad_config.
[[nodiscard]] Result<TlsContext> load_tls(const Settings& settings);
// Whether every TLS client must show a certificate.
[[nodiscard]] bool requires_certificate(const Settings& settings);

class Stream {
 public:
  using Outcome = transport::TlsStream::Outcome;

  // `tls` may be null.
  Stream(FileHandle socket, const TlsContext& tls);

  Outcome read(std::span<char> into);
  Outcome write(std::string_view data);
  // The peer reads all that was written, and then the end of the stream.
  void finish_writing();
  [[nodiscard]] bool has_input() const { return tls_ && tls_->has_input(); }
  [[nodiscard]] bool reads_need_writing() const { return tls_ && tls_->reads_need_writing(); }

  [[nodiscard]] int fd() const { return socket_.get(); }
  [[nodiscard]] bool encrypted() const { return tls_.has_value(); }
  [[nodiscard]] std::vector<std::string> certified_names() const {
    return tls_ ? tls_->certified_names() : std::vector<std::string>{};
  }
  [[nodiscard]] bool is_trusted_by(const TlsContext& tls) const { return !tls_ || tls_->is_trusted_by(tls); }

 private:
  FileHandle socket_;
  std::optional<transport::TlsStream> tls_;
};

}  // namespace boato::gateway
