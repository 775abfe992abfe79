// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/stream.hpp"

#include <sys/socket.h>

#include <cerrno>

namespace boato::gateway {
namespace {

Stream::Outcome socket_outcome(ssize_t size) {
  if (size > 0) return {static_cast<std::size_t>(size)};
  return {0, size == 0 || (errno != EAGAIN && errno != EINTR)};
}

}  // namespace

bool requires_certificate(const Settings& settings) {
  return settings.flag("gateway.require_certificate") ||
         (!settings.text("gateway.tls_client_ca_file").empty() &&
          settings.text("gateway.users_file").empty());
}

Result<TlsContext> load_tls(const Settings& settings) {
  const auto file = [&](const char* setting) { return transport::TlsFile{setting, settings.text(setting)}; };
  const transport::TlsServerFiles files{file("gateway.tls_cert_file"), file("gateway.tls_key_file"),
                                        file("gateway.tls_client_ca_file"), file("gateway.tls_crl_file"),
                                        requires_certificate(settings)};
  if (files.client_authorities.path.empty() &&
      (files.requires_certificate || !files.revocations.path.empty()))
    return Error{Errc::bad_config,
                 "gateway.require_certificate and gateway.tls_crl_file need gateway.tls_client_ca_file"};
  if (files.certificate.path.empty()) return TlsContext{};
  return transport::load_tls_server(files);
}

Stream::Stream(FileHandle socket, const TlsContext& tls) : socket_{std::move(socket)} {
  if (tls) tls_ = transport::TlsStream::serve_socket(tls, fd());
}

Stream::Outcome Stream::read(std::span<char> into) {
  if (!tls_) return socket_outcome(::recv(fd(), into.data(), into.size(), 0));
  Outcome outcome = tls_->read(into);
  if (outcome.fault == transport::TlsStream::Fault::revocation_list)
    outcome.error.insert(outcome.error.size() - 1, ": gateway.tls_crl_file");
  return outcome;
}

Stream::Outcome Stream::write(std::string_view data) {
  return tls_ ? tls_->write(data) : socket_outcome(::send(fd(), data.data(), data.size(), MSG_NOSIGNAL));
}

void Stream::finish_writing() {
  if (tls_) tls_->finish_writing();
  ::shutdown(fd(), SHUT_WR);
}

}  // namespace boato::gateway
