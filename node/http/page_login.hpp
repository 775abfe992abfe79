// SPDX-License-Identifier: Apache-2.0
// Decides who may see the console. The users are those of a file like gateway.users_file.
#pragma once

#include "node/gateway/common/users.hpp"

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace boato {

class PageLogin {
 public:
  enum class Verdict : std::uint8_t { allowed, no_users, unknown, too_soon };

  // Without a file the page is open on loopback, and closed elsewhere.
  PageLogin(std::string users_file, bool loopback) : file_{std::move(users_file)}, loopback_{loopback} {}

  // Any thread. Errors: bad_config (the users stay as they were).
  [[nodiscard]] Result<void> load();
  [[nodiscard]] bool admits_nobody() const { return file_.empty() && !loopback_; }
  [[nodiscard]] bool has_users() const { return !file_.empty(); }
  // Null if there is no such user.
  [[nodiscard]] std::shared_ptr<const gateway::User> find(const std::string& name);
  // `login` is a name and a password. A new password takes about 50 ms to check.
  [[nodiscard]] Verdict check(const std::string& host,
                              const std::optional<std::pair<std::string, std::string>>& login);

 private:
  using Clock = std::chrono::steady_clock;

  const std::string file_;
  const bool loopback_;
  std::mutex mutex_;
  gateway::Users users_;  // guarded by mutex_, as all below
  gateway::ProvenPasswords proven_;
  std::map<std::string, Clock::time_point> next_try_;  // by host, after a wrong password
};

}  // namespace boato
