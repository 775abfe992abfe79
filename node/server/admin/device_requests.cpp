// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/device_requests.hpp"

#include <boato/device.hpp>

#include "node/format/item_json.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/util/start_text.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

namespace boato {
namespace {

Json named_peer_json(const NamedPeer& peer) { return Json{{"id", to_text(peer.id)}, {"name", peer.name}}; }

std::vector<Json> outbox_items(const DeviceState& device) {
  std::vector<Json> items;
  items.reserve(device.outbox.size());
  for (const OutboxTopic& each : device.outbox)
    items.push_back(Json{{"t", "outbox"},
                         {"topic", each.topic},
                         {"events", each.events},
                         {"bytes", each.bytes},
                         {"age_s", each.age / std::chrono::seconds{1}},
                         {"dropped", each.dropped},
                         {"obstacle", each.obstacle}});
  return items;
}

}  // namespace

Result<std::vector<Json>> answer_outbox_request(Hub& hub, const Json& request) {
  if (!request.contains("topic")) return outbox_items(device_state(hub.peer()));
  const std::string topic = text_in(request, "topic");
  std::vector<Json> items;
  if (flag_in(request, "discard")) {
    const auto count = discard_outbox(hub.peer(), topic);
    if (!count) return count.error();
    items.push_back(Json{{"t", "discarded"}, {"topic", topic}, {"events", *count}});
    return items;
  }
  const auto after = request.contains("after") ? parse_event_id(text_in(request, "after")) : EventId{};
  if (!after) return Error{Errc::bad_config, "'after' must be an event id"};
  const auto events = read_outbox(hub.peer(), topic, *after);
  if (!events) return events.error();
  for (const Event& event : *events) items.push_back(to_json(event));
  return items;
}

void add_device_status(Peer& peer, Json& status) {
  const DeviceState device = device_state(peer);
  status["leaf"] = device.is_leaf;
  status["offline"] = device.is_offline;
  if (device.parent) status["parent"] = named_peer_json(*device.parent);
  if (device.has_outbox || !device.outbox.empty()) status["outbox"] = outbox_items(device);
  Json& leaves = status["leaves"] = Json::array();
  for (const NamedPeer& leaf : device.leaves) leaves.push_back(named_peer_json(leaf));
  for (const OutboxTopic& each : device.outbox)
    if (!each.obstacle.empty())
      status["problems"].push_back(
          {{"kind", "outbox_stuck"},
           {"severe", false},
           {"detail", std::to_string(each.events) + " events of " + each.topic +
                          " cannot be delivered, because " + each.obstacle + ": see 'boato outbox --help'"}});
}

}  // namespace boato
