// SPDX-License-Identifier: Apache-2.0
#include <boato/device.hpp>

#include "node/engine/api/topic_calls.hpp"
#include "node/host/api/peer_impl.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/contract.hpp"

namespace boato {
namespace {

// A name has two outboxes if its topic was removed and created again. The one that is stuck comes first.
Result<OutboxView> find_outbox(const PeerCore& core, const std::string& topic) {
  Result<OutboxView> found =
      Error{Errc::no_such, "the outbox has no events of " + topic + ": see 'boato outbox ls'"};
  for (const OutboxView& view : core.outbox())
    if (view.topic == topic && view.events > 0 && (!found || !view.obstacle.empty())) found = view;
  return found;
}

ApiCall<std::vector<Event>> read_outbox_call(PeerCommon& peer, Host& host, std::string topic, EventId after) {
  const auto view = find_outbox(host.core(), topic);
  if (!view && after == EventId{}) co_return view.error();
  std::vector<Event> events;
  const auto read = view ? host.persistence().read_outbox(view->tag, after) : nullptr;
  if (!read) co_return std::move(events);
  peer.waker->wake();
  co_await host.engine().calls().until([&] { return read->has_value(); },
                                       deadline_after(peer, std::chrono::minutes{1}));
  if (!*read || (*read)->answer.failed || !(*read)->answer.damaged.empty())
    co_return Error{Errc::internal, "the outbox of " + topic + " cannot be read: run 'boato doctor'"};
  const auto name = std::make_shared<const std::string>(topic);
  for (const auto& stored : (*read)->batches) {
    SharedBatch* batch = peer.home->lend(peer.home->slabs().copy(stored), name, 0);
    for (std::uint32_t index = 0; index < batch->events.size(); ++index) {
      if (!batch->look_through(index)) {
        BatchHome::drop(batch);
        co_return Error{Errc::too_large,
                        "an event in the outbox exceeds limits.payload_max: raise that limit"};
      }
      BatchHome::add(*batch);
      events.push_back(EventAccess::make(batch, index));
    }
    BatchHome::drop(batch);
  }
  co_return std::move(events);
}

ApiCall<std::uint64_t> discard_outbox_call(PeerCommon& peer, std::string topic) {
  PeerCore& core = peer.engine->core();
  const auto view = find_outbox(core, topic);
  if (!view) co_return view.error();
  if (const TopicRecord* record = core.directory().find(view->tag);
      record && wire::is_decided(record->contract) && view->obstacle.empty())
    co_return Error{Errc::not_allowed,
                    topic + " is ordered, so events that can still be delivered are not discarded"};
  core.discard_outbox(view->tag);
  co_return view->events;
}

}  // namespace

DeviceState device_state(Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox.call([&] { return impl.host->observers().device().state(impl.host->now()); })
      .value_or(DeviceState{});
}

bool is_offline(const Peer& peer) { return PeerAccess::impl(peer).common->is_offline; }

Result<std::vector<Event>> read_outbox(Peer& peer, std::string_view topic, const EventId& after) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common,
                    read_outbox_call(common, *PeerAccess::impl(peer).host, std::string{topic}, after));
}

Result<std::uint64_t> discard_outbox(Peer& peer, std::string_view topic) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  return await_call(common, discard_outbox_call(common, std::string{topic}));
}

}  // namespace boato
