// SPDX-License-Identifier: Apache-2.0
#include "node/server/hub/group_memberships.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

namespace boato {

Result<std::shared_ptr<GroupMembership>> GroupMembership::join(Peer& peer, const std::string& name) {
  auto membership = std::make_shared<GroupMembership>();
  membership->left_fd_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
  if (!membership->left_fd_)
    return Error{Errc::too_large, "the node has no file descriptor left: raise its limit (ulimit -n)"};
  auto subscription = peer.subscribe(group_topic(name), {}, [self = membership.get()](const Item& item) {
    if (const auto* message = std::get_if<Event>(&item)) self->keep(*message);
  });
  if (!subscription) return subscription.error();
  membership->subscription_ = std::move(*subscription);
  return membership;
}

void GroupMembership::keep(const Event& message) {
  const std::lock_guard lock{mutex_};
  while (!messages_.empty() &&
         (messages_.size() >= messages_max || bytes_ + message.payload().size() > bytes_max)) {
    bytes_ -= messages_.front().payload().size();
    messages_.pop_front();
    ++overflowed_;
  }
  bytes_ += message.payload().size();
  messages_.push_back(message);
}

std::optional<GroupMembership::Received> GroupMembership::receive() {
  const std::lock_guard lock{mutex_};
  if (messages_.empty()) return std::nullopt;
  Received received{std::move(messages_.front()), std::exchange(overflowed_, 0)};
  messages_.pop_front();
  bytes_ -= received.message.payload().size();
  return received;
}

void GroupMembership::leave() {
  left_ = true;
  const std::uint64_t one = 1;
  static_cast<void>(!::write(left_fd_.get(), &one, sizeof one));
}

std::shared_ptr<GroupMembership> GroupMemberships::find(const std::string& name) {
  const std::lock_guard lock{mutex_};
  const auto at = joined_.find(name);
  const auto membership = at == joined_.end() ? nullptr : at->second.lock();
  return membership && !membership->left() ? membership : nullptr;
}

Result<std::shared_ptr<GroupMembership>> GroupMemberships::join(Peer& peer, const std::string& name) {
  const std::lock_guard lock{mutex_};
  std::erase_if(joined_, [](const auto& entry) { return entry.second.expired(); });
  if (auto existing = joined_[name].lock(); existing && !existing->left()) return existing;
  auto membership = GroupMembership::join(peer, name);
  if (membership) joined_[name] = *membership;
  return membership;
}

}  // namespace boato
