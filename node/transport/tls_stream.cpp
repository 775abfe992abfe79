// SPDX-License-Identifier: Apache-2.0
#include "node/transport/tls_stream.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace boato::transport {
namespace {

// A name is also announced to the server. RFC 6066 forbids that for an IP address.
bool expect_server(SSL* tls, const std::string& host) {
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls), host.c_str()) == 1) return true;
  std::string name = host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
  SSL_set_hostflags(tls, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  return SSL_set1_host(tls, name.c_str()) == 1 &&
         SSL_ctrl(tls, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data()) == 1;
}

}  // namespace

TlsStream::TlsStream(const TlsContext& context, bio_st* transport, const std::string& server_host)
    : tls_{SSL_new(context.get()), SSL_free} {
  if (!tls_ || transport == nullptr || (!server_host.empty() && !expect_server(tls_.get(), server_host))) {
    BIO_free(transport);
    tls_.reset();
    return;
  }
  SSL_set_bio(tls_.get(), transport, transport);
  if (server_host.empty())
    SSL_set_accept_state(tls_.get());
  else
    SSL_set_connect_state(tls_.get());
}

TlsStream TlsStream::serve_socket(const TlsContext& context, int socket) {
  return {context, BIO_new_socket(socket, BIO_NOCLOSE), {}};
}

TlsStream::Outcome TlsStream::outcome_of(int result, std::size_t size) {
  if (result == 1) return {size};
  const int error = SSL_get_error(tls_.get(), result);
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return {};
  Outcome outcome{0, true};
  if (error == SSL_ERROR_SSL) {
    const bool is_other_protocol = ERR_GET_REASON(ERR_peek_error()) == SSL_R_WRONG_VERSION_NUMBER;
    outcome.error = "TLS failed: " + take_tls_error();
    if (is_other_protocol) outcome.fault = Fault::other_protocol;
    explain_verdict(outcome);
  }
  ERR_clear_error();
  return outcome;
}

// OpenSSL reports every rejected certificate as "certificate verify failed".
void TlsStream::explain_verdict(Outcome& outcome) const {
  const long verdict = SSL_get_verify_result(tls_.get());
  if (verdict == X509_V_OK) return;
  outcome.error += std::string{" ("} + X509_verify_cert_error_string(verdict) + ')';
  switch (verdict) {
    case X509_V_ERR_CRL_HAS_EXPIRED:
    case X509_V_ERR_CRL_NOT_YET_VALID: outcome.fault = Fault::revocation_list; break;
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID: outcome.fault = Fault::dates; break;
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE: outcome.fault = Fault::unknown_authority; break;
    default: break;
  }
}

// The thread may be an application's, so its queue may hold errors, which SSL_get_error() would take for
// ours.
TlsStream::Outcome TlsStream::read(std::span<char> into) {
  if (!tls_) return {0, true, "TLS cannot be set up"};
  ERR_clear_error();
  std::size_t size = 0;
  const auto before = BIO_number_read(SSL_get_rbio(tls_.get()));
  const int result = SSL_read_ex(tls_.get(), into.data(), into.size(), &size);
  Outcome outcome = outcome_of(result, size);
  outcome.is_partial = outcome.size == 0 && BIO_number_read(SSL_get_rbio(tls_.get())) > before;
  return outcome;
}

TlsStream::Outcome TlsStream::write(std::string_view data) {
  if (!tls_) return {0, true, "TLS cannot be set up"};
  ERR_clear_error();
  std::size_t size = 0;
  const int result = SSL_write_ex(tls_.get(), data.data(), data.size(), &size);
  return outcome_of(result, size);
}

void TlsStream::finish_writing() {
  if (is_established()) SSL_shutdown(tls_.get());
  ERR_clear_error();
}

bool TlsStream::is_established() const { return tls_ && SSL_is_init_finished(tls_.get()) == 1; }
bool TlsStream::has_input() const { return tls_ && SSL_pending(tls_.get()) > 0; }
bool TlsStream::reads_need_writing() const { return tls_ && SSL_want_write(tls_.get()); }

bool TlsStream::is_trusted_by(const TlsContext& tls) const {
  X509* certificate = tls_ ? SSL_get0_peer_certificate(tls_.get()) : nullptr;
  if (certificate == nullptr || SSL_get_SSL_CTX(tls_.get()) == tls.get()) return true;
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check{X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free};
  if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(tls.get()), certificate,
                                    SSL_get_peer_cert_chain(tls_.get())) != 1)
    return false;
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  const bool trusted = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return trusted;
}

std::vector<std::string> TlsStream::certified_names() const {
  const X509* certificate = tls_ ? SSL_get0_peer_certificate(tls_.get()) : nullptr;
  if (certificate == nullptr || SSL_get_verify_result(tls_.get()) != X509_V_OK) return {};
  const X509_NAME* subject = X509_get_subject_name(certificate);
  std::vector<std::string> names;
  for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;) {
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    if (size > 0) names.emplace_back(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
    OPENSSL_free(text);
  }
  ERR_clear_error();
  return names;
}

}  // namespace boato::transport
