// SPDX-License-Identifier: Apache-2.0
#include "node/server/hub/hub.hpp"

#include "node/host/api/lookup.hpp"
#include "node/server/base/topic_lookup.hpp"
#include "node/util/text.hpp"
#include "overlay/parse/topic_pattern.hpp"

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

void Hub::reserve_name(const std::string& name) {
  const std::lock_guard lock{mutex_};
  reserved_.insert(name);
}

void Hub::release_name(const std::string& name) {
  const std::lock_guard lock{mutex_};
  reserved_.erase(name);
}

Result<void> Hub::check_not_reserved(std::string_view name) {
  std::unique_lock lock{mutex_};
  const auto covering = std::ranges::find_if(reserved_, [&](std::string_view reserved) {
    return reserved.ends_with('#') ? name.starts_with(reserved.substr(0, reserved.size() - 1))
                                   : name == reserved;
  });
  if (covering == reserved_.end()) return {};
  const std::string declared = *covering;
  lock.unlock();
  if (const auto known = find_topic(peer_, declared); known && !known->replicas.empty()) return {};
  return Error{Errc::no_quorum,
               "the configuration declares " + declared +
                   " with replicas, and this node waits for other storage nodes to create it"};
}

Result<std::shared_ptr<Topic>> Hub::topic(std::string_view name, std::optional<Contract> contract) {
  if (auto topic = contract ? nullptr : cached(name)) return topic;
  if (const auto checked = contract ? Result<void>{} : check_composed(peer_, name); !checked)
    return checked.error();
  if (const auto free = contract ? Result<void>{} : check_not_reserved(name); !free) return free.error();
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

}  // namespace boato
