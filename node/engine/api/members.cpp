// SPDX-License-Identifier: Apache-2.0
// Topic::members and Topic::wait_members.
#include "node/engine/api/partition_router.hpp"
#include "node/engine/api/topic.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "node/engine/publish/receivers.hpp"
#include "overlay/interest/summary_reference.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>

namespace boato {

namespace {

ApiCall<std::vector<Member>> members_call(std::shared_ptr<TopicHandle> opened) {
  std::vector<Member> out;
  const TopicHandle& handle = *current(opened);
  std::ignore = co_await learn_all_members(*handle.peer, handle.tag);
  const Roster* roster = handle.peer->engine->core().roster(handle.tag);
  if (!roster) co_return out;
  const bool shared = !handle.own_name().empty() || handle.peer->engine->core().domains().has(handle.name);
  for (const RingMember& m : roster->all()) {
    const bool receives = may_receive(*m.record, shared ? std::string_view{opened->name} : "");
    const std::string_view text = m.record->interest_text();
    Member& member = out.emplace_back();
    member.id = m.record->id;
    member.receives = receives;
    member.interest = interest_in_words(text.empty() ? interest_everything : text);
    const Bytes said = m.record->attributes();
    if (said.empty()) continue;
    member.memory = std::make_shared<const std::vector<std::byte>>(said.begin(), said.end());
    static_cast<void>(wire::decode_attributes(*member.memory, member.attributes));
  }
  co_return std::move(out);
}

ApiCall<void> wait_members_call(std::shared_ptr<TopicHandle> handle, std::size_t count, Duration within) {
  Engine& engine = *handle->peer->engine;
  const auto request = std::make_shared<MembersRequest>();
  request->topic = current(handle)->tag;
  request->name = handle->name;
  request->count = count;
  request->within = within;
  engine.topics().wait_members(engine.now(), request);
  co_await engine.calls().until([&] { return request->answer.given(); });
  co_return request->answer.take();
}

using TopicParts = std::vector<PartitionRouter::Part>;

TopicParts parts_of(const Topic& topic) {
  return topic.partitions() > 0 ? TopicAccess::router(topic)->parts()
                                : TopicParts{TopicAccess::handle(topic)};
}

}  // namespace

// A member receives a partitioned topic if it receives every partition.
ApiCall<std::vector<Member>> common_members_call(Topic topic) {
  const TopicParts parts = parts_of(topic);
  std::optional<std::vector<Member>> common;
  for (const PartitionRouter::Part& part : parts) {
    if (!part) continue;
    auto members = co_await members_call(*part);
    if (!common) {
      common = std::move(*members);
      continue;
    }
    for (Member& member : *common) {
      const auto same = std::ranges::find(*members, member.id, &Member::id);
      member.receives = member.receives && same != members->end() && same->receives;
    }
  }
  co_return std::move(common).value_or(std::vector<Member>{});
}

ApiCall<void> wait_common_members_call(Topic topic, std::size_t count, Duration within) {
  const PeerCommon& peer = *TopicAccess::handle(topic)->peer;
  const TopicParts parts = parts_of(topic);
  const Time deadline = deadline_after(peer, within);
  for (const PartitionRouter::Part& part : parts) {
    if (!part) co_return part.error();
    const auto waited = co_await wait_members_call(*part, count, bounded(deadline - peer.engine->now()));
    if (!waited) co_return waited;
  }
  co_return {};
}

void Topic::members_async(Completion<std::vector<Member>> done) const {
  if (!handle_) return complete_at_once(done, peer_closed_error());
  start_call(*handle_->peer, common_members_call(*this), std::move(done));
}

void Topic::wait_members_async(std::size_t count, Duration within, Completion<void> done) {
  if (!handle_) return complete_at_once(done, peer_closed_error());
  start_call(*handle_->peer, wait_common_members_call(*this, count, within), std::move(done));
}

}  // namespace boato
