// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/device_list_requests.hpp"

#include "node/host/api/devices.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/util/text.hpp"

namespace boato {
namespace {

Json device_json(const DeviceInfo& device) {
  Json item{{"t", "device"},
            {"name", device.name},
            {"id", to_text(device.id)},
            {"state", to_string(device.state)},
            {"last_contact_us", nullptr},
            {"parent", nullptr},
            {"version", device.version},
            {"key", device.key},
            {"key_state", to_string(device.key_state)},
            {"outbox", nullptr},
            {"invited_as", device.invited_as},
            {"first_name", device.first_name},
            {"keeps_identity", device.keeps_identity}};
  if (device.last_contact) item["last_contact_us"] = device.last_contact->time_since_epoch().count();
  if (device.parent) item["parent"] = Json{{"id", to_text(device.parent->id)}, {"name", device.parent->name}};
  if (const auto& outbox = device.outbox)
    item["outbox"] = Json{{"events", outbox->events}, {"bytes", outbox->bytes}, {"stuck", outbox->is_stuck}};
  return item;
}

Result<DeviceQuery> device_query_in(const Json& request) {
  DeviceQuery query{text_in(request, "name"), text_in(request, "parent"), std::nullopt,
                    flag_in(request, "old_key"), text_in(request, "after")};
  if (const std::uint64_t limit = number_in(request, "limit"); limit > 0) query.limit = limit;
  const std::string state = text_in(request, "state");
  using enum DeviceInfo::State;
  for (const DeviceInfo::State each : {connected, offline, invited, expired, denied})
    if (to_string(each) == state) query.state = each;
  if (!state.empty() && !query.state)
    return Error{Errc::bad_config, "the state must be connected, offline, invited, expired or denied"};
  return query;
}

Result<Json> add_invited_in(Peer& peer, const Json& request) {
  std::vector<std::string> statements;
  for (const Json& encoded : request["invited"]) {
    auto statement = from_base64(encoded.get<std::string>());
    if (!statement) return Error{Errc::bad_config, "'invited' must have texts in base64"};
    statements.push_back(std::move(*statement));
  }
  const auto added = add_invited_devices(peer, statements);
  if (!added) return added.error();
  return Json{{"t", "invited_devices"}, {"added", *added}};
}

}  // namespace

Result<Json> answer_devices_request(Peer& peer, const Json& request) {
  if (request.contains("invited")) return add_invited_in(peer, request);
  if (request.contains("forget")) {
    const auto forgotten = forget_device(peer, text_in(request, "forget"));
    if (!forgotten) return forgotten.error();
    return device_json(*forgotten);
  }
  const auto query = device_query_in(request);
  if (!query) return query.error();
  const auto page = list_devices(peer, *query);
  if (!page) return page.error();
  Json devices = Json::array();
  for (const DeviceInfo& device : page->devices) devices.push_back(device_json(device));
  return Json{{"t", "devices"},
              {"devices", std::move(devices)},
              {"total", page->total ? Json(*page->total) : Json(nullptr)},
              {"next", page->next},
              {"key", page->current_key}};
}

}  // namespace boato
