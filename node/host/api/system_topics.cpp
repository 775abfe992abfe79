// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/system_topics.hpp"

#include "node/host/api/peer_impl.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"

#include <array>
#include <chrono>
#include <thread>
#include <utility>

namespace boato {

Result<void> check_not_reserved(std::string_view topic) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> reserved{
      {{"boato/queue", "for work queues: use 'boato queue put NAME DATA'"},
       {"boato/request", "for request/reply: use 'boato req NAME DATA'"},
       {"boato/audit", "for the audit trail: read it with \"boato sub 'boato/audit/#'\""}}};
  for (const auto& [stem, advice] : reserved)
    if (topic.starts_with(stem) && (topic.size() == stem.size() || topic[stem.size()] == '/'))
      return Error{Errc::not_allowed, std::string{topic} + " is reserved " + std::string{advice}};
  return {};
}

Result<void> check_members_visible(const Topic& topic) {
  if (!hides_members(topic.name(), topic.contract())) return {};
  return Error{Errc::not_allowed,
               "the members of the group " + topic.name().substr(group_topics.size()) + " are hidden"};
}

void audit_refusal(Peer& peer, std::string_view topic, const Error& error) {
  PeerAccess::impl(peer).common->refusals.add(topic, error);
}

std::shared_ptr<Subscription> hold_audit_topic(Peer& peer, std::string_view pattern) {
  if (!has_wildcard(pattern) || !pattern_takes(pattern, audit_topic)) return nullptr;
  auto held = peer.subscribe(audit_topic, {}, [](const Item&) {});
  if (!held) return nullptr;
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto is_known = [&] { return impl.host->core().directory().find(audit_topic) != nullptr; };
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{5};
  while (!impl.common->inbox.call(is_known).value_or(true) && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
  return std::make_shared<Subscription>(std::move(*held));
}

}  // namespace boato
