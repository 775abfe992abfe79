// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/access_requests.hpp"

#include <boato/access.hpp>

#include "node/format/rule_json.hpp"
#include "node/host/api/access_view.hpp"
#include "node/host/api/catalog_wait.hpp"
#include "node/host/api/devices.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/messaging/publish_request.hpp"
#include "node/util/units.hpp"

#include <algorithm>

namespace boato {
namespace {

Json access_json(Hub& hub, const AccessView& view) {
  Json item{
      {"t", "access"}, {"network", hub.network()}, {"rules", Json::array()}, {"rules_max", view.rules_max}};
  if (view.state.authority) item["authority"] = to_text(*view.state.authority);
  if (view.is_partial) item["partial"] = true;
  if (view.erased_before != WallTime{})
    item["erased_before_us"] = view.erased_before.time_since_epoch().count();
  std::vector<PeerId> subjects;
  subjects.reserve(view.state.rules.size());
  for (const AccessRule& rule : view.state.rules) subjects.push_back(rule.peer);
  const std::map<PeerId, std::string> devices = device_names(hub.peer(), subjects);
  for (const AccessRule& rule : view.state.rules) {
    const auto device = devices.find(rule.peer);
    item["rules"].push_back(
        rule_json(rule, device == devices.end() ? hub.names().name_of(rule.peer) : device->second));
  }
  return item;
}

Result<Json> apply_signed(Hub& hub, const Json& request) {
  const bool is_batch = request.contains("rules_b64");
  const auto rules = bytes_in(request, is_batch ? "rules" : "rule");
  if (!rules) return rules.error();
  if (const auto applied = apply_rule(hub.peer(), *rules); !applied) return applied.error();
  return access_json(hub, is_batch ? access_view(hub.peer(), {}) : access_view(hub.peer()));
}

}  // namespace

Result<Json> administer_access(Hub& hub, const Json& request) {
  if (request.contains("rule_b64") || request.contains("rules_b64")) return apply_signed(hub, request);
  if (const auto known = await_catalog(hub.peer()); !known) return known.error();
  for (const std::string_view field : {"deny", "allow", "find"}) {
    if (!request.contains(field)) continue;
    const auto peer = hub.names().resolve(text_in(request, std::string{field}.c_str()), true);
    if (!peer) return peer.error();
    if (const auto known = await_rules_of(hub.peer(), *peer); !known) return known.error();
    if (field != "find")
      if (const auto ruled = (field == "deny" ? deny_peer : allow_peer)(hub.peer(), *peer); !ruled)
        return ruled.error();
    Json item = access_json(hub, access_view(hub.peer(), std::span{&*peer, 1}));
    item["peer"] = to_text(*peer);
    return item;
  }
  return access_json(hub, access_view(hub.peer()));
}

}  // namespace boato
