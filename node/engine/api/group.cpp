// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/group.hpp"

#include "node/engine/api/name_calls.hpp"
#include "node/engine/delivery/item_source.hpp"
#include "node/util/printable.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"

namespace boato {

namespace {

constexpr Duration group_opens_within = std::chrono::seconds{5};

Result<void> check_group_name(std::string_view name) {
  if (is_topic_name(group_topic(name))) return {};
  return Error{Errc::bad_name,
               "'" + printable(name) +
                   "' is not a valid group name: a name has 1 to 14 levels separated by '/', at "
                   "most 243 bytes, and no '+' or '#'"};
}

}  // namespace

std::string group_topic(std::string_view name) { return std::string{group_topics}.append(name); }

ApiCall<void> create_group_call(PeerCommon& peer, std::string name, GroupOptions options) {
  if (const auto valid = check_group_name(name); !valid) co_return valid;
  if (!options.contract.domain.empty())
    co_return Error{Errc::not_allowed, "a group cannot belong to a domain"};
  if (options.hide_members) options.contract.note.insert(0, hidden_members_note);
  const std::optional<Contract> contract = options.contract;
  const auto created = co_await open_name_call(peer, group_topic(name), contract, group_opens_within);
  if (created) co_return {};
  if (created.error().code != Errc::conflict) co_return created.error();
  co_return Error{Errc::conflict,
                  "the group " + name + " already exists with other options: destroy it first"};
}

ApiCall<void> destroy_group_call(PeerCommon& peer, std::string name) {
  if (const auto valid = check_group_name(name); !valid) co_return valid;
  const auto removed = co_await remove_name_call(peer, group_topic(name));
  if (removed || removed.error().code != Errc::no_such) co_return removed;
  co_return Error{Errc::no_such, "there is no group " + name};
}

ApiCall<Topic> open_group_call(PeerCommon& peer, std::string name) {
  if (const auto valid = check_group_name(name); !valid) co_return valid.error();
  co_return co_await open_name_call(peer, group_topic(name), std::nullopt, group_opens_within);
}

ApiCall<Subscription> join_group_call(PeerCommon& peer, std::string name, Duration within) {
  const SubscribeOptions options;
  auto subscription = co_await subscribe_name_call(peer, group_topic(name), options, nullptr);
  if (!subscription) co_return subscription.error();
  Result<void> outcome = Error{Errc::timeout, "no member of the group answered in time"};
  // Messages that arrive before `ready` were sent before the join is complete.
  const auto has_ended = [&] {
    for (;;) {
      const auto items = SubscriptionAccess::source(*subscription)->take_items(1);
      if (items && items->empty()) return false;
      const Status* status = items ? std::get_if<Status>(&items->front()) : nullptr;
      if (items && (!status || status->kind != Status::Kind::ready)) continue;
      outcome = items ? Result<void>{} : items.error();
      return true;
    }
  };
  co_await peer.engine->calls().until(has_ended, deadline_after(peer, within));
  if (!outcome) co_return outcome.error();
  co_return std::move(subscription);
}

}  // namespace boato
