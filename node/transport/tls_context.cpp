// SPDX-License-Identifier: Apache-2.0
#include "node/transport/tls_context.hpp"

#include "node/util/file_text.hpp"
#include "node/util/printable.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <map>

namespace boato::transport {
namespace {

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

Error file_error(const TlsFile& file, const std::string& what) {
  return {Errc::bad_config, std::string{file.setting} + " '" + printable(file.path) + "' " + what};
}

Error unusable_file(const TlsFile& file) { return file_error(file, "cannot be used: " + take_tls_error()); }

Result<TlsContext> new_context(const SSL_METHOD* method, std::initializer_list<const TlsFile*> files) {
  for (const TlsFile* file : files)
    if (has_cr_pem_block(file->path))
      return file_error(*file, "has lines that end in CR alone: convert the line ends to LF");
  ERR_clear_error();
  TlsContext context{SSL_CTX_new(method), SSL_CTX_free};
  SSL_CTX* tls = context.get();
  if (tls == nullptr) return Error{Errc::bad_config, "TLS cannot be set up: " + take_tls_error()};
  SSL_CTX_set_default_passwd_cb(tls,
                                [](char*, int, int, void*) { return 0; });  // it must not ask at the terminal
  SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION);
  SSL_CTX_set_options(tls, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(tls, 0);
  SSL_CTX_set_mode(
      tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  return context;
}

// A packaged program brings Debian's OpenSSL, whose default paths do not exist on every system.
void load_system_authorities(SSL_CTX* tls) {
  SSL_CTX_set_default_verify_paths(tls);
  if (std::getenv(X509_get_default_cert_file_env()) != nullptr ||
      ::access(X509_get_default_cert_file(), R_OK) == 0)
    return;
  for (const char* bundle : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                             "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"})
    if (SSL_CTX_load_verify_file(tls, bundle) == 1) break;
  ERR_clear_error();
}

}  // namespace

std::string take_tls_error() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) return std::strerror(ERR_GET_REASON(code));
  const char* reason = ERR_reason_error_string(code);
  return reason == nullptr ? "unknown TLS error" : reason;
}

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

Result<TlsContext> load_tls_server(const TlsServerFiles& files) {
  auto context = new_context(TLS_server_method(),
                             {&files.certificate, &files.key, &files.client_authorities, &files.revocations});
  if (!context) return context;
  SSL_CTX* tls = context->get();
  if (SSL_CTX_use_certificate_chain_file(tls, files.certificate.path.c_str()) != 1)
    return unusable_file(files.certificate);
  const std::string& key = files.key.path.empty() ? files.certificate.path : files.key.path;
  if (SSL_CTX_use_PrivateKey_file(tls, key.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(tls) != 1)
    return unusable_file(files.key);
  if (files.client_authorities.path.empty()) return context;
  if (SSL_CTX_load_verify_file(tls, files.client_authorities.path.c_str()) != 1)
    return unusable_file(files.client_authorities);
  if (!files.revocations.path.empty() && !load_revocations(tls, files.revocations.path))
    return unusable_file(files.revocations);
  SSL_CTX_set_verify(
      tls, SSL_VERIFY_PEER | (files.requires_certificate ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), nullptr);
  return context;
}

Result<TlsContext> load_tls_client(const TlsFile& authorities) {
  auto context = new_context(TLS_client_method(), {&authorities});
  if (!context) return context;
  SSL_CTX* tls = context->get();
  SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, nullptr);
  if (authorities.path.empty()) {
    load_system_authorities(tls);
    return context;
  }
  if (SSL_CTX_load_verify_file(tls, authorities.path.c_str()) != 1) return unusable_file(authorities);
  // The file may hold an intermediate authority, or the server's own certificate.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(tls), X509_V_FLAG_PARTIAL_CHAIN);
  return context;
}

}  // namespace boato::transport
