// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/system_topics.hpp"

#include "node/engine/api/topic_calls.hpp"
#include "node/host/api/peer_impl.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"

#include <utility>

namespace boato {

Result<void> check_members_visible(const Topic& topic) {
  if (!hides_members(topic.name(), topic.contract())) return {};
  return Error{Errc::not_allowed,
               "the members of the group " + topic.name().substr(group_topics.size()) + " are hidden"};
}

void audit_refusal(Peer& peer, std::string_view topic, const Error& error) {
  PeerAccess::impl(peer).common->refusals.add(topic, error);
}

Result<Topic> open_any_topic(Peer& peer, std::string_view name, std::optional<Contract> contract,
                             Duration within) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, open_any_topic_call(common, std::string{name}, std::move(contract), within));
}

}  // namespace boato
