// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/scram.hpp"

#include "node/util/units.hpp"

#include <gsasl.h>
#include <sodium.h>

namespace boato::gateway {
namespace {

constexpr unsigned scram_iterations = 16384;  // the most that Kafka's tools accept
constexpr std::size_t scram_salt_bytes = 16;

// Empty if the input is malformed.
std::string recoded(decltype(gsasl_base64_to)& code, std::string_view input) {
  char* output = nullptr;
  std::size_t size = 0;
  if (code(input.data(), input.size(), &output, &size) != GSASL_OK) return {};
  std::string result{output, size};
  gsasl_free(output);
  return result;
}

std::string scram_text(std::string_view data) { return recoded(gsasl_base64_to, data); }

std::vector<std::string> scram_fields(std::string_view text) {
  std::vector<std::string> fields(1);
  for (const char character : text)
    if (character == ':')
      fields.emplace_back();
    else
      fields.back() += character;
  return fields;
}

// An unknown user gets the same challenge each time, so the exchange does not show who exists.
std::vector<std::string> decoy_keys(const std::string& name) {
  static const auto secret = [] {
    std::array<unsigned char, crypto_generichash_KEYBYTES> key{};
    randombytes_buf(key.data(), key.size());
    return key;
  }();
  std::string salt(scram_salt_bytes, 0);
  crypto_generichash(reinterpret_cast<unsigned char*>(salt.data()), salt.size(),
                     reinterpret_cast<const unsigned char*>(name.data()), name.size(), secret.data(),
                     secret.size());
  const std::string key = scram_text(std::string(GSASL_HASH_SHA256_SIZE, 0));
  return {std::to_string(scram_iterations), scram_text(salt), key, key};
}

}  // namespace

Result<std::string> derive_scram_keys(const std::string& password) {
  std::string salt(scram_salt_bytes, 0), salted(GSASL_HASH_SHA256_SIZE, 0);
  std::string client = salted, server = salted, stored = salted;
  if (gsasl_nonce(salt.data(), salt.size()) != GSASL_OK ||
      gsasl_scram_secrets_from_password(GSASL_HASH_SHA256, password.c_str(), scram_iterations, salt.data(),
                                        salt.size(), salted.data(), client.data(), server.data(),
                                        stored.data()) != GSASL_OK)
    return Error{Errc::bad_config, "SCRAM needs a password of printable UTF-8"};
  return std::to_string(scram_iterations) + ':' + scram_text(salt) + ':' + scram_text(stored) + ':' +
         scram_text(server);
}

bool are_scram_keys(std::string_view text) {
  const std::vector<std::string> fields = scram_fields(text);
  const auto size_of = [&](std::size_t i) { return recoded(gsasl_base64_from, fields[i]).size(); };
  return fields.size() == 4 && parse_count(fields[0]).value_or(0) > 0 && size_of(1) > 0 &&
         size_of(2) == GSASL_HASH_SHA256_SIZE && size_of(3) == GSASL_HASH_SHA256_SIZE;
}

ScramLogin::ScramLogin(FindUser find_user) : find_user_{std::move(find_user)} {
  if (gsasl_init(&library_) != GSASL_OK) {
    library_ = nullptr;
    return;
  }
  gsasl_callback_hook_set(library_, this);
  gsasl_callback_set(library_, [](Gsasl* library, Gsasl_session*, Gsasl_property property) {
    return static_cast<ScramLogin*>(gsasl_callback_hook_get(library))->provide(property);
  });
  if (gsasl_server_start(library_, std::string{scram_mechanism}.c_str(), &session_) != GSASL_OK)
    session_ = nullptr;
}

ScramLogin::~ScramLogin() {
  if (session_) gsasl_finish(session_);
  if (library_) gsasl_done(library_);
}

int ScramLogin::provide(int property) {
  constexpr std::array properties{GSASL_SCRAM_ITER, GSASL_SCRAM_SALT, GSASL_SCRAM_STOREDKEY,
                                  GSASL_SCRAM_SERVERKEY};
  const auto* wanted = std::ranges::find(properties, static_cast<Gsasl_property>(property));
  const char* name = session_ ? gsasl_property_fast(session_, GSASL_AUTHID) : nullptr;
  if (wanted == properties.end() || name == nullptr) return GSASL_NO_CALLBACK;
  if (keys_.empty()) {
    name_ = name;
    const auto user = find_user_(name_);
    known_ = user && !user->scram.empty();
    keys_ = known_ ? scram_fields(user->scram) : decoy_keys(name_);
  }
  return gsasl_property_set(session_, *wanted,
                            keys_[static_cast<std::size_t>(wanted - properties.begin())].c_str());
}

Result<std::string> ScramLogin::step(std::string_view message) {
  if (!session_) return Error{Errc::not_allowed, "GNU SASL offers no SCRAM-SHA-256"};
  if (const std::size_t at = message.find(",r="); client_nonce_.empty() && at != std::string_view::npos)
    client_nonce_ = message.substr(at + 3, message.find(',', at + 3) - at - 3);
  else if (message.find(",r=" + client_nonce_ + client_nonce_) != std::string_view::npos &&
           !client_nonce_.empty())
    return Error{Errc::bad_config,
                 "the client repeats its SCRAM nonce, as librdkafka before 2.6.1 does: upgrade it, or use "
                 "PLAIN over TLS"};
  char* output = nullptr;
  std::size_t size = 0;
  const int result = gsasl_step(session_, message.data(), message.size(), &output, &size);
  if (result != GSASL_OK && result != GSASL_NEEDS_MORE)
    return Error{Errc::not_allowed,
                 known_ || keys_.empty() ? gsasl_strerror(result) : "there is no such user with scram="};
  std::string answer{output, size};
  gsasl_free(output);
  const char* identity = gsasl_property_fast(session_, GSASL_AUTHZID);
  complete_ = result == GSASL_OK;
  if (complete_ && (!known_ || (identity != nullptr && *identity != 0 && identity != name_)))
    return Error{Errc::not_allowed, "a user can log in only as itself"};
  return answer;
}

}  // namespace boato::gateway
