// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/node_requests.hpp"

#include <boato/nodes.hpp>

#include "node/format/item_json.hpp"
#include "node/format/topology_json.hpp"
#include "node/host/api/devices.hpp"
#include "node/server/base/request_fields.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::uint64_t node_check_us_max = 60'000'000;

Json node_record_json(const NodeInfo& node) {
  Json tags = Json::object();
  for (const auto& [name, value] : node.tags)
    tags[name] = std::visit([](const auto& tag) { return Json(tag); }, value);
  return Json{{"t", "node_record"},
              {"name", node.name},
              {"id", to_text(node.id)},
              {"state", to_string(node.state)},
              {"since_us", node.since.time_since_epoch().count()},
              {"version", node.version},
              {"storage", node.stores},
              {"disk", node.on_disk},
              {"joining", node.joining},
              {"old_copy", node.old_copy},
              {"site", node.site},
              {"replicas", node.replicas},
              {"tags", std::move(tags)},
              {"addresses", node.addresses},
              {"authority", node.authority ? to_text(*node.authority) : ""},
              {"key_prints", node.key_prints}};
}

// The device that the name stands for, if it stands for no node. A former node may run as a leaf.
Result<std::optional<PeerId>> device_in_place_of_node(const Peer& peer, const std::string& name) {
  auto devices = devices_fitting(peer, name, false);
  if (!devices && devices.error().code != Errc::unreachable && nodes_fitting(peer, name, false).empty())
    return devices.error();
  if (!devices || (devices->in_use.empty() && devices->former.empty())) return std::optional<PeerId>{};
  const auto nodes = list_nodes(peer);
  if (!nodes) return nodes.error();
  Identities fitting = nodes_fitting(peer, name, false);
  for (const NodeInfo& node : *nodes)
    if (node.state != NodeInfo::State::left && (node.name == name || devices->in_use.contains(node.id)))
      fitting.try_emplace(node.id, to_string(node.state));
  const bool fits_node = !fitting.empty();
  const std::size_t node_count = fitting.size();
  fitting.merge(devices->in_use);
  if (fitting.empty()) fitting = std::move(devices->former);
  if (fitting.size() > std::max<std::size_t>(node_count, 1)) return ambiguous_name(name, fitting);
  return fits_node || fitting.empty() ? std::optional<PeerId>{} : fitting.begin()->first;
}

Result<std::vector<Json>> forget_as_device(Peer& peer, const PeerId& id) {
  const auto device = forget_device(peer, to_text(id));
  if (!device) return device.error();
  NodeInfo node;
  node.id = id;
  node.name = device->name;
  node.version = device->version;
  node.state = NodeInfo::State::left;
  std::vector<Json> items(1, node_record_json(node));
  items.front()["device"] = true;
  return items;
}

Result<std::vector<Json>> check_request_answers(const Peer& peer, const Json& request) {
  const Duration within =
      request.contains("within_us")
          ? Duration{static_cast<Duration::rep>(std::min(number_in(request, "within_us"), node_check_us_max))}
          : std::chrono::seconds{2};
  const auto check = check_stop(peer, text_in(request, "check"), within);
  if (!check) return check.error();
  std::vector<Json> items;
  for (const TopicAtRisk& risk : check->topics)
    items.push_back(Json{{"t", "at_risk"},
                         {"topic", risk.topic},
                         {"ready", risk.ready},
                         {"needed", risk.needed},
                         {"missing", risk.missing}});
  if (!check->cut_off.empty())
    items.push_back(Json{{"t", "cut_off"}, {"sure", true}, {"nodes", to_json(check->cut_off)}});
  if (!check->unsure.empty())
    items.push_back(Json{{"t", "cut_off"}, {"sure", false}, {"nodes", to_json(check->unsure)}});
  return items;
}

}  // namespace

Result<std::vector<Json>> answer_nodes_request(Hub& hub, const Json& request) {
  if (const char* field = request.contains("check") ? "check" : "forget"; request.contains(field)) {
    const auto device = device_in_place_of_node(hub.peer(), text_in(request, field));
    if (!device) return device.error();
    // A device has no replicas and connects no nodes, so it may always stop.
    if (*device)
      return request.contains("check") ? std::vector<Json>{} : forget_as_device(hub.peer(), **device);
  }
  if (request.contains("check")) return check_request_answers(hub.peer(), request);
  std::vector<Json> items;
  if (request.contains("forget")) {
    const auto forgotten = forget_node(hub.peer(), text_in(request, "forget"));
    if (!forgotten) return forgotten.error();
    items.push_back(node_record_json(*forgotten));
    return items;
  }
  const auto nodes = list_nodes(hub.peer());
  if (!nodes) return nodes.error();
  std::ranges::transform(*nodes, std::back_inserter(items), node_record_json);
  return items;
}

}  // namespace boato
