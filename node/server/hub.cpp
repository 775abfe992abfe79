// SPDX-License-Identifier: Apache-2.0
#include "node/server/hub.hpp"

#include "node/server/topic_lookup.hpp"
#include "node/util/text.hpp"
#include "overlay/parse/topic_pattern.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace boato {

std::chrono::seconds Hub::uptime() const {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - started_);
}

std::shared_ptr<Topic> Hub::cached(std::string_view name) {
  const std::lock_guard lock{mutex_};
  if (const auto found = recent_.find(name); found != recent_.end()) return found->second;
  const auto found = older_.find(name);
  return found == older_.end() ? nullptr : recent_.insert(older_.extract(found)).position->second;
}

Result<std::shared_ptr<Topic>> Hub::topic(std::string_view name, std::optional<Contract> contract) {
  if (auto topic = contract ? nullptr : cached(name)) return topic;
  if (const auto checked = contract ? Result<void>{} : check_composed(peer_, name); !checked)
    return checked.error();
  // Without the lock: this may wait for others.
  auto opened = peer_.topic(name, contract);
  if (!opened && opened.error().code == Errc::too_large) {  // the cache may be what keeps the peer full
    drop_idle_topics();
    drop_idle_topics();
    opened = peer_.topic(name, contract);
  }
  if (!opened) return opened.error();
  auto topic = std::make_shared<Topic>(std::move(*opened));
  const std::lock_guard lock{mutex_};
  if (recent_.size() >= generation_max) older_ = std::exchange(recent_, {});
  older_.erase(std::string{name});
  recent_[std::string{name}] = topic;
  return topic;
}

void Hub::forget(std::string_view name) {
  const std::lock_guard lock{mutex_};
  recent_.erase(std::string{name});
  older_.erase(std::string{name});
}

void Hub::drop_idle_topics() {
  const std::lock_guard lock{mutex_};
  older_ = std::exchange(recent_, {});
}

std::uint64_t Hub::add_subscription(std::string_view pattern) {
  const std::lock_guard lock{mutex_};
  patterns_.emplace(next_token_, pattern);
  return next_token_++;
}

void Hub::remove_subscription(std::uint64_t token) {
  const std::lock_guard lock{mutex_};
  patterns_.erase(token);
}

std::size_t Hub::subscriptions(std::string_view topic, std::string_view domain) const {
  const std::lock_guard lock{mutex_};
  return static_cast<std::size_t>(std::count_if(patterns_.begin(), patterns_.end(), [&](const auto& entry) {
    return entry.second == domain || pattern_takes(entry.second, topic);
  }));
}

std::size_t Hub::subscriptions() const {
  const std::lock_guard lock{mutex_};
  return patterns_.size();
}

void Hub::ask_to_end() { ::kill(::getpid(), SIGTERM); }

}  // namespace boato
