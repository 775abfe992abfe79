// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/credentials.hpp"

#include <sodium.h>

namespace boato::gateway {

void Credentials::set_users(std::optional<Users> users) {
  users_ = std::move(users);
  proven_.clear();
  randombytes_buf(key_.data(), key_.size());
}

std::shared_ptr<const User> Credentials::find(const std::string& name) const {
  if (!users_) return std::make_shared<const User>(User{name, {}, {"*"}, {"*"}});
  const auto at = users_->find(name);
  return at == users_->end() ? nullptr : at->second;
}

Credentials::Proof Credentials::proof_of(const std::string& password) const {
  Proof proof{};
  crypto_generichash(proof.data(), proof.size(), reinterpret_cast<const unsigned char*>(password.data()),
                     password.size(), key_.data(), key_.size());
  return proof;
}

bool Credentials::is_proven(const Attempt& attempt) const {
  const auto at = proven_.find(attempt.name);
  return !users_ || (at != proven_.end() && at->second == proof_of(attempt.password));
}

void Credentials::check(const std::string& name, std::string password, Done done) {
  Attempt attempt{name, std::move(password), std::move(done)};
  if (is_proven(attempt)) return loop_.defer([done = attempt.done, user = find(name)] { done(user); });
  if (waiting_.size() >= waiting_max)
    return loop_.defer([done = attempt.done] {
      done(Error{Errc::would_block, "too many logins are waiting"});
    });
  waiting_.push_back(std::move(attempt));
  if (waiting_.size() == 1) check_next();
}

void Credentials::check_next() {
  const Attempt& next = waiting_.front();
  const std::shared_ptr<const User> user = find(next.name);
  const auto verify = [user, password = next.password, proven = is_proven(next)] {
    // An unknown name takes as long as a wrong password.
    if (!user) static_cast<void>(hash_password(password));
    return user && (proven || user->has_password(password));
  };
  loop_.spawn(loop_.work(verify), [this, user](bool passed) {
    const Attempt attempt = std::move(waiting_.front());
    waiting_.pop_front();
    const std::shared_ptr<const User> current = find(attempt.name);  // the file may have been reloaded
    const bool valid = passed && current && current->hash == user->hash;
    if (valid) proven_[attempt.name] = proof_of(attempt.password);
    if (!waiting_.empty()) check_next();
    if (valid) return attempt.done(current);
    attempt.done(Error{Errc::not_allowed, "wrong user name or password"});
  });
}

}  // namespace boato::gateway
