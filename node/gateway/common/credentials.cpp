// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/credentials.hpp"

#include <algorithm>

namespace boato::gateway {
namespace {

// Every refusal takes this long, so its time does not show whether the user exists.
constexpr auto refusal_after = std::chrono::milliseconds{250};

}  // namespace

std::shared_ptr<const User> Credentials::find(const std::string& name) const {
  if (!users_) return std::make_shared<const User>(User{name, {}, {"*"}, {"*"}});
  const auto at = users_->find(name);
  return at == users_->end() ? nullptr : at->second;
}

void Credentials::check(std::string host, std::string name, std::string password, Done done) {
  Attempt attempt{std::move(host), std::move(name), std::move(password), std::move(done)};
  if (settle(attempt)) return;
  waiting_.push_back(std::move(attempt));
  if (waiting_.size() > waiting_max) make_room();
  if (!hashing_) check_next();
}

bool Credentials::settle(const Attempt& attempt) {
  const std::shared_ptr<const User> user = find(attempt.name);
  std::optional<bool> is_right = !users_;
  if (users_ && user && user->hash != "-") is_right = proven_.verdict(*user, attempt.password);
  if (is_right == true) loop_.defer([done = attempt.done, user] { done(user); });
  if (is_right == false) refuse(attempt);
  return is_right.has_value();
}

void Credentials::refuse(const Attempt& attempt) {
  const auto added = refusals_.emplace(attempt.began + refusal_after, attempt.done);
  if (added == refusals_.begin()) send_refusals();
}

void Credentials::send_refusals() {
  while (!refusals_.empty() && refusals_.begin()->first <= Clock::now())
    loop_.defer([done = std::move(refusals_.extract(refusals_.begin()).mapped())] {
      done(Error{Errc::not_allowed, "wrong user name or password"});
    });
  if (refusals_.empty()) return;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(refusals_.begin()->first - Clock::now());
  refusal_timer_ = loop_.after(std::max(left, std::chrono::milliseconds{1}), [this] { send_refusals(); });
}

// The host with the most attempts loses the newest one of the name that it tries most.
void Credentials::make_room() {
  std::map<std::string_view, std::size_t> by_host, by_name;
  for (const Attempt& attempt : waiting_) {
    ++by_host[attempt.host];
    ++by_name[attempt.name];
  }
  const auto surplus = std::ranges::max_element(waiting_, {}, [&](const Attempt& attempt) {
    return std::tuple{by_host[attempt.host], by_name[attempt.name], attempt.began};
  });
  loop_.defer([done = surplus->done] { done(Error{Errc::would_block, "too many logins are waiting"}); });
  waiting_.erase(surplus);
}

void Credentials::check_next() {
  waiting_.remove_if([this](const Attempt& attempt) { return settle(attempt); });
  hashing_ = !waiting_.empty();
  if (!hashing_) {
    host_turns_.clear();
    name_turns_.clear();
    return;
  }
  const auto next = std::ranges::min_element(waiting_, {}, [this](const Attempt& attempt) {
    const auto host = host_turns_.find(attempt.host), name = name_turns_.find(attempt.name);
    return std::pair{host == host_turns_.end() ? 0 : host->second,
                     name == name_turns_.end() ? 0 : name->second};
  });
  const Attempt attempt = std::move(*next);
  waiting_.erase(next);
  host_turns_[attempt.host] = name_turns_[attempt.name] = ++turn_;
  const std::shared_ptr<const User> user = find(attempt.name);
  loop_.spawn(loop_.work([user, password = attempt.password] { return user->has_password(password); }),
              [this, user, attempt](bool passed) {
                if (passed) proven_.add(*user, attempt.password);
                // The file may have been reloaded, so the user is looked up again.
                if (!passed || !settle(attempt)) refuse(attempt);
                check_next();
              });
}

}  // namespace boato::gateway
