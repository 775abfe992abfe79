// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/key_value_requests.hpp"

#include <boato/key_value.hpp>

#include "node/format/item_json.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/base/topic_lookup.hpp"
#include "node/server/messaging/publish_request.hpp"

namespace boato {

Result<Json> answer_key_value_request(Peer& peer, const Json& request, std::string_view value) {
  const std::string topic = text_in(request, "topic"), action = text_in(request, "action");
  const auto key = bytes_in(request, "key");
  if (!key) return key.error();
  if (action != "open" && action != "get" && action != "put" && action != "rm")
    return Error{Errc::bad_config, "'action' must be open, get, put or rm"};
  if (key->empty() && action != "open") return Error{Errc::bad_config, "the key is empty"};
  if (const auto checked = check_composed(peer, topic); !checked) return checked.error();
  const Duration within{request.value("within_us", KeyValue::default_within.count())};
  auto map = KeyValue::open(peer, topic, action == "open" || action == "put", within);
  if (!map) return map.error();
  if (action == "open") return Json{{"t", "topic"}, {"topic", topic}};
  if (action == "get") {
    const auto event = map->get(*key, within);
    if (!event) return event.error();
    return to_json(*event);
  }
  const auto expect = request.contains("expect") ? std::optional{number_in(request, "expect")} : std::nullopt;
  const auto revision =
      action == "put" ? map->put(*key, bytes(value), expect, within) : map->remove(*key, expect, within);
  if (!revision) return revision.error();
  return Json{{"t", "revision"}, {"topic", topic}, {"number", *revision}};
}

}  // namespace boato
