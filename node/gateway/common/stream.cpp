// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/stream.hpp"

#include "node/util/printable.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace boato::gateway {
namespace {

std::string take_tls_error() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) return std::strerror(ERR_GET_REASON(code));
  const char* reason = ERR_reason_error_string(code);
  return reason == nullptr ? "unknown TLS error" : reason;
}

Stream::Outcome socket_outcome(ssize_t size) {
  if (size > 0) return {static_cast<std::size_t>(size)};
  return {0, size == 0 || (errno != EAGAIN && errno != EINTR)};
}

}  // namespace

Result<TlsContext> load_tls(const Settings& settings) {
  const std::string certificate = settings.text("gateway.tls_cert_file"),
                    authorities = settings.text("gateway.tls_client_ca_file");
  const std::string key = settings.text("gateway.tls_key_file");
  if (certificate.empty()) return TlsContext{};
  const TlsContext context{SSL_CTX_new(TLS_server_method()), SSL_CTX_free};
  const auto unusable = [&](const char* name) {
    return Error{Errc::bad_config, std::string{name} + " '" + printable(settings.text(name)) +
                                       "' cannot be used: " + take_tls_error()};
  };
  SSL_CTX* tls = context.get();
  if (tls == nullptr || SSL_CTX_use_certificate_chain_file(tls, certificate.c_str()) != 1)
    return unusable("gateway.tls_cert_file");
  SSL_CTX_set_default_passwd_cb(tls,
                                [](char*, int, int, void*) { return 0; });  // it must not ask at the terminal
  if (SSL_CTX_use_PrivateKey_file(tls, (key.empty() ? certificate : key).c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(tls) != 1)
    return unusable("gateway.tls_key_file");
  if (!authorities.empty()) {
    if (SSL_CTX_load_verify_file(tls, authorities.c_str()) != 1)
      return unusable("gateway.tls_client_ca_file");
    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, nullptr);
  }
  SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION);
  SSL_CTX_set_options(tls, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(tls, 0);
  SSL_CTX_set_mode(
      tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  return context;
}

Stream::Stream(FileHandle socket, const TlsContext& tls) : socket_{std::move(socket)} {
  if (!tls) return;
  tls_ = {SSL_new(tls.get()), SSL_free};
  if (!tls_ || SSL_set_fd(tls_.get(), fd()) != 1) {
    tls_.reset();
    ::shutdown(fd(), SHUT_RDWR);
    return;
  }
  SSL_set_accept_state(tls_.get());
}

Stream::Outcome Stream::tls_outcome(int result, std::size_t size) {
  if (result == 1) return {size};
  const int error = SSL_get_error(tls_.get(), result);
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return {};
  Outcome outcome{0, true, error == SSL_ERROR_SSL ? "TLS failed: " + take_tls_error() : ""};
  ERR_clear_error();
  return outcome;
}

Stream::Outcome Stream::read(std::span<char> into) {
  if (!tls_) return socket_outcome(::recv(fd(), into.data(), into.size(), 0));
  std::size_t size = 0;
  const int result = SSL_read_ex(tls_.get(), into.data(), into.size(), &size);
  return tls_outcome(result, size);
}

Stream::Outcome Stream::write(std::string_view data) {
  if (!tls_) return socket_outcome(::send(fd(), data.data(), data.size(), MSG_NOSIGNAL));
  std::size_t size = 0;
  const int result = SSL_write_ex(tls_.get(), data.data(), data.size(), &size);
  return tls_outcome(result, size);
}

void Stream::finish_writing() {
  if (tls_ && SSL_is_init_finished(tls_.get()) == 1) SSL_shutdown(tls_.get());
  ERR_clear_error();
  ::shutdown(fd(), SHUT_WR);
}

bool Stream::has_input() const { return tls_ && SSL_pending(tls_.get()) > 0; }
bool Stream::reads_need_writing() const { return tls_ && SSL_want_write(tls_.get()); }

std::string Stream::certified_name() const {
  const X509* certificate = tls_ ? SSL_get0_peer_certificate(tls_.get()) : nullptr;
  if (certificate == nullptr || SSL_get_verify_result(tls_.get()) != X509_V_OK) return {};
  std::array<char, 256> name{};
  const int size =
      X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(), name.size());
  return {name.data(), static_cast<std::size_t>(std::max(size, 0))};
}

}  // namespace boato::gateway
