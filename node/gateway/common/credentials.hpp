// SPDX-License-Identifier: Apache-2.0
// Checks logins against the users file. Loop thread only.
// One password is hashed at a time. Hosts, and the names at one host, take turns, so that wrong passwords
// delay another login by one hash each at most. A login that is known to be wrong needs no hash at all.
#pragma once

#include "node/gateway/common/users.hpp"
#include "node/loop/loop.hpp"

#include <chrono>
#include <list>
#include <optional>

namespace boato::gateway {

class Credentials {
 public:
  using Done = std::function<void(const Result<std::shared_ptr<const User>>&)>;

  explicit Credentials(Loop& loop) : loop_{loop} {}

  // Without users, every name and password pass, with all rights.
  void set_users(std::optional<Users> users) { users_ = std::move(users); }
  [[nodiscard]] bool needs_login() const { return users_.has_value(); }
  // Null if there is no such user.
  [[nodiscard]] std::shared_ptr<const User> find(const std::string& name) const;
  // `host` is where the client connects from. `done` runs later. Errors: not_allowed, would_block.
  void check(std::string host, std::string name, std::string password, Done done);
  // Releases the timer, which must not outlive the loop.
  void stop() { refusal_timer_.reset(); }

 private:
  using Clock = std::chrono::steady_clock;
  struct Attempt {
    std::string host, name, password;
    Done done;
    Clock::time_point began = Clock::now();
  };
  static constexpr std::size_t waiting_max = 1024;

  // Answers the attempt if that needs no hash.
  [[nodiscard]] bool settle(const Attempt& attempt);
  void refuse(const Attempt& attempt);
  void send_refusals();
  void make_room();
  void check_next();

  Loop& loop_;
  std::optional<Users> users_;
  ProvenPasswords proven_;
  std::list<Attempt> waiting_;
  bool hashing_ = false;
  std::uint64_t turn_ = 0;
  std::map<std::string, std::uint64_t> host_turns_, name_turns_;  // the last of each, while logins wait
  std::multimap<Clock::time_point, Done> refusals_;
  Loop::Handle refusal_timer_;
};

}  // namespace boato::gateway
