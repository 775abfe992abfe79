// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/stream.hpp"

#include "node/util/file_text.hpp"
#include "node/util/printable.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <map>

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

// An authority without a list has revoked nothing.
int allow_missing_list(int passed, X509_STORE_CTX* check) {
  if (passed != 0 || X509_STORE_CTX_get_error(check) != X509_V_ERR_UNABLE_TO_GET_CRL) return passed;
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

bool load_revocations(SSL_CTX* tls, const std::string& file) {
  X509_STORE* store = SSL_CTX_get_cert_store(tls);
  X509_LOOKUP* lookup = X509_STORE_add_lookup(store, X509_LOOKUP_file());
  if (lookup == nullptr || X509_load_crl_file(lookup, file.c_str(), X509_FILETYPE_PEM) <= 0) return false;
  X509_STORE_set_verify_cb(store, allow_missing_list);
  return X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL) == 1;
}

// OpenSSL skips a PEM block whose lines end in CR alone, and reports nothing if the file has other blocks.
bool has_cr_pem_block(const std::string& path) {
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(path, unknown)) return false;
  const std::string text = text_of_file(path).value_or("");
  for (auto at = text.find("-----BEGIN"); at != std::string::npos; at = text.find("-----BEGIN", at + 1))
    if (text.find("\r-----END", at) < text.find('\n', at)) return true;
  return false;
}

// 0: there is no such time.
std::uint64_t epoch_us(const ASN1_TIME* time) {
  std::tm fields{};
  if (time == nullptr || ASN1_TIME_to_tm(time, &fields) != 1) return 0;
  return static_cast<std::uint64_t>(std::max<std::time_t>(::timegm(&fields), 1)) * 1'000'000;
}

// OpenSSL reports every rejected certificate as "certificate verify failed".
std::string tls_failure(const SSL* tls) {
  const long verdict = SSL_get_verify_result(tls);
  std::string failure = "TLS failed: " + take_tls_error();
  if (verdict == X509_V_OK) return failure;
  const bool is_list = verdict == X509_V_ERR_CRL_HAS_EXPIRED || verdict == X509_V_ERR_CRL_NOT_YET_VALID;
  return failure + " (" + X509_verify_cert_error_string(verdict) +
         (is_list ? ": gateway.tls_crl_file)" : ")");
}

}  // namespace

std::uint64_t certificate_expires_us(const TlsContext& tls) {
  const X509* certificate = tls ? SSL_CTX_get0_certificate(tls.get()) : nullptr;
  return certificate == nullptr ? 0 : epoch_us(X509_get0_notAfter(certificate));
}

Validity revocations_validity(const TlsContext& tls) {
  if (!tls) return {};
  // Of an authority's lists, the one that lasts longest counts.
  std::map<unsigned long, Validity> by_authority;
  const auto* objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(tls.get()));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    const X509_CRL* list = X509_OBJECT_get0_X509_CRL(sk_X509_OBJECT_value(objects, i));
    if (list == nullptr) continue;
    const ASN1_TIME* next = X509_CRL_get0_nextUpdate(list);
    const Validity own{epoch_us(X509_CRL_get0_lastUpdate(list)),
                       next == nullptr ? UINT64_MAX : epoch_us(next)};
    Validity& best = by_authority[X509_NAME_hash_ex(X509_CRL_get_issuer(list), nullptr, nullptr, nullptr)];
    if (own.until_us > best.until_us) best = own;
  }
  Validity all{0, UINT64_MAX};
  for (const auto& [authority, each] : by_authority)
    all = {std::max(all.from_us, each.from_us), std::min(all.until_us, each.until_us)};
  return all.until_us == UINT64_MAX ? Validity{} : all;
}

bool requires_certificate(const Settings& settings) {
  return settings.flag("gateway.require_certificate") ||
         (!settings.text("gateway.tls_client_ca_file").empty() &&
          settings.text("gateway.users_file").empty());
}

Result<TlsContext> load_tls(const Settings& settings) {
  const std::string certificate = settings.text("gateway.tls_cert_file"),
                    authorities = settings.text("gateway.tls_client_ca_file");
  const std::string key = settings.text("gateway.tls_key_file");
  const std::string revocations = settings.text("gateway.tls_crl_file");
  if (authorities.empty() && (requires_certificate(settings) || !revocations.empty()))
    return Error{Errc::bad_config,
                 "gateway.require_certificate and gateway.tls_crl_file need gateway.tls_client_ca_file"};
  if (certificate.empty()) return TlsContext{};
  for (const char* name : {"gateway.tls_cert_file", "gateway.tls_key_file", "gateway.tls_client_ca_file",
                           "gateway.tls_crl_file"})
    if (has_cr_pem_block(settings.text(name)))
      return Error{Errc::bad_config, std::string{name} + " '" + printable(settings.text(name)) +
                                         "' has lines that end in CR alone: convert the line ends to LF"};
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
    if (!revocations.empty() && !load_revocations(tls, revocations)) return unusable("gateway.tls_crl_file");
    SSL_CTX_set_verify(
        tls, SSL_VERIFY_PEER | (requires_certificate(settings) ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
        nullptr);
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
  Outcome outcome{0, true, error == SSL_ERROR_SSL ? tls_failure(tls_.get()) : ""};
  ERR_clear_error();
  return outcome;
}

Stream::Outcome Stream::read(std::span<char> into) {
  if (!tls_) return socket_outcome(::recv(fd(), into.data(), into.size(), 0));
  std::size_t size = 0;
  const auto before = BIO_number_read(SSL_get_rbio(tls_.get()));
  const int result = SSL_read_ex(tls_.get(), into.data(), into.size(), &size);
  Outcome outcome = tls_outcome(result, size);
  outcome.is_partial = outcome.size == 0 && BIO_number_read(SSL_get_rbio(tls_.get())) > before;
  return outcome;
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

bool Stream::is_trusted_by(const TlsContext& tls) const {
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

std::vector<std::string> Stream::certified_names() const {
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

}  // namespace boato::gateway
