// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/access_requests.hpp"

#include <boato/access.hpp>

#include "node/format/rule_json.hpp"
#include "node/host/api/catalog_wait.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/messaging/publish_request.hpp"
#include "node/util/units.hpp"

#include <algorithm>

namespace boato {
namespace {

// With `about`, only that peer's rules.
Json access_json(Hub& hub, const std::optional<PeerId>& about) {
  const AccessState state = access_state(hub.peer());
  Json item{{"t", "access"}, {"network", hub.network()}, {"rules", Json::array()}};
  if (state.authority) item["authority"] = to_text(*state.authority);
  if (about) item["peer"] = to_text(*about);
  for (const AccessRule& rule : state.rules)
    if (!about || rule.peer == about)
      item["rules"].push_back(rule_json(rule, hub.names().name_of(rule.peer)));
  return item;
}

}  // namespace

Result<Json> administer_access(Hub& hub, const Json& request) {
  if (!request.contains("rule_b64")) {
    if (const auto known = await_catalog(hub.peer()); !known) return known.error();
  } else {
    const auto rule = bytes_in(request, "rule");
    if (!rule) return rule.error();
    if (const auto applied = apply_rule(hub.peer(), *rule); !applied) return applied.error();
  }
  for (const std::string_view field : {"deny", "allow", "find"}) {
    if (!request.contains(field)) continue;
    const auto peer = hub.names().resolve(text_in(request, std::string{field}.c_str()), true);
    if (!peer) return peer.error();
    if (field != "find")
      if (const auto ruled = (field == "deny" ? deny_peer : allow_peer)(hub.peer(), *peer); !ruled)
        return ruled.error();
    return access_json(hub, *peer);
  }
  return access_json(hub, std::nullopt);
}

}  // namespace boato
