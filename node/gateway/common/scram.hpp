// SPDX-License-Identifier: Apache-2.0
// The server's side of SCRAM-SHA-256 (RFC 7677), through GNU SASL.
#pragma once

#include "node/gateway/common/users.hpp"

#include <functional>

struct Gsasl;
struct Gsasl_session;

namespace boato::gateway {

inline constexpr std::string_view scram_mechanism = "SCRAM-SHA-256";

// The value of User::scram: "ITERATIONS:SALT:STORED_KEY:SERVER_KEY", in base64. Errors: bad_config.
[[nodiscard]] Result<std::string> derive_scram_keys(const std::string& password);
[[nodiscard]] bool are_scram_keys(std::string_view text);

class ScramLogin {
 public:
  using FindUser = std::function<std::shared_ptr<const User>(const std::string& name)>;

  explicit ScramLogin(FindUser find_user);
  ~ScramLogin();
  ScramLogin(const ScramLogin&) = delete;
  ScramLogin& operator=(const ScramLogin&) = delete;

  // Returns the answer to a message of the client. Errors: not_allowed; bad_config (the client may see the
  // detail).
  [[nodiscard]] Result<std::string> step(std::string_view message);
  // The user has proven its password.
  [[nodiscard]] bool is_complete() const { return complete_; }
  [[nodiscard]] const std::string& name() const { return name_; }

 private:
  int provide(int property);

  const FindUser find_user_;
  Gsasl* library_ = nullptr;
  Gsasl_session* session_ = nullptr;
  std::string name_, client_nonce_;
  std::vector<std::string> keys_;
  bool known_ = false, complete_ = false;
};

}  // namespace boato::gateway
