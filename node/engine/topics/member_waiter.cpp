// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/member_waiter.hpp"

#include "node/engine/publish/receivers.hpp"
#include "node/util/units.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/peer_core.hpp"

#include <utility>

namespace boato {

void MemberWaiter::add(Time now, std::shared_ptr<MembersRequest> request) {
  const Time deadline = now + bounded(request->within);
  core_.join_roster(now, request->topic);
  waits_.push_back({std::move(request), deadline});
}

void MemberWaiter::process_pending(Time now) {
  std::erase_if(waits_, [&](const Wait& wait) { return try_answer(now, wait); });
}

void MemberWaiter::fail_all(const Error& error) {
  for (const Wait& wait : waits_) wait.request->answer.give(error);
}

bool MemberWaiter::try_answer(Time now, const Wait& wait) {
  MembersRequest& request = *wait.request;
  const auto view = core_.topic(request.topic);
  // A member of a domain may subscribe only to other topics in the domain. Such a member does not count.
  const bool domain = view && core_.domains().has(view->name);
  const std::size_t subscribers =
      other_receivers(core_.roster(request.topic), self_, domain ? std::string_view{request.name} : "");
  if (!view) {
    request.answer.give(Error{Errc::closed, "the topic is closed"});
  } else if (subscribers >= request.count) {
    request.answer.give({});
  } else if (now >= wait.deadline) {
    request.answer.give(Error{Errc::timeout, "timed out waiting for subscribers: " + request.name + " has " +
                                                 std::to_string(subscribers) +
                                                 " other members that subscribe, expected at least " +
                                                 std::to_string(request.count)});
  } else {
    core_.knows_all_members(now, request.topic);
    return false;
  }
  return true;
}

}  // namespace boato
