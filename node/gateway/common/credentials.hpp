// SPDX-License-Identifier: Apache-2.0
// Checks logins against the users file, one password at a time. Loop thread only.
#pragma once

#include "node/gateway/common/users.hpp"
#include "node/loop/loop.hpp"

#include <array>
#include <deque>
#include <optional>

namespace boato::gateway {

class Credentials {
 public:
  using Done = std::function<void(const Result<std::shared_ptr<const User>>&)>;

  explicit Credentials(Loop& loop) : loop_{loop} {}

  // Without users, every name and password pass, with all rights.
  void set_users(std::optional<Users> users);
  [[nodiscard]] bool needs_login() const { return users_.has_value(); }
  // Null if there is no such user.
  [[nodiscard]] std::shared_ptr<const User> find(const std::string& name) const;
  // `done` runs later. Errors: not_allowed, would_block.
  void check(const std::string& name, std::string password, Done done);

 private:
  using Proof = std::array<unsigned char, 32>;
  struct Attempt {
    std::string name, password;
    Done done;
  };
  static constexpr std::size_t waiting_max = 1024;

  void check_next();
  [[nodiscard]] bool is_proven(const Attempt& attempt) const;
  [[nodiscard]] Proof proof_of(const std::string& password) const;

  Loop& loop_;
  std::optional<Users> users_;
  // Keyed hashes of passwords that have passed, so that many clients of one user cost one Argon2id hash.
  std::map<std::string, Proof> proven_;
  Proof key_{};
  std::deque<Attempt> waiting_;  // the first one is being checked
};

}  // namespace boato::gateway
