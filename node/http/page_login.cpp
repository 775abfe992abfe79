// SPDX-License-Identifier: Apache-2.0
#include "node/http/page_login.hpp"

namespace boato {

Result<void> PageLogin::load() {
  if (file_.empty()) return {};
  auto users = gateway::read_users(file_, "http.users_file");
  if (!users) return users.error();
  const std::lock_guard lock{mutex_};
  users_ = std::move(*users);
  return {};
}

std::shared_ptr<const gateway::User> PageLogin::find(const std::string& name) {
  const std::lock_guard lock{mutex_};
  const auto user = users_.find(name);
  return user == users_.end() ? nullptr : user->second;
}

PageLogin::Verdict PageLogin::check(const std::string& host,
                                    const std::optional<std::pair<std::string, std::string>>& login) {
  if (file_.empty()) return loopback_ ? Verdict::allowed : Verdict::no_users;
  if (!login) return Verdict::unknown;
  const auto& [name, password] = *login;
  const std::lock_guard lock{mutex_};
  // The pause also holds for the right password. Otherwise its answer would confirm a guess at no cost.
  std::erase_if(next_try_, [now = Clock::now()](const auto& entry) { return entry.second <= now; });
  if (next_try_.contains(host)) return Verdict::too_soon;
  const auto user = users_.find(name);
  if (user != users_.end() && proven_.verdict(*user->second, password) == true) return Verdict::allowed;
  if (user == users_.end()) static_cast<void>(gateway::hash_password(password));  // it takes as long
  if (user != users_.end() && user->second->has_password(password)) {
    proven_.add(*user->second, password);
    return Verdict::allowed;
  }
  next_try_[host] = Clock::now() + std::chrono::milliseconds{500};
  return Verdict::unknown;
}

}  // namespace boato
