// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/topology_requests.hpp"

#include "node/format/topology_json.hpp"
#include "node/host/topology/mapping.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/util/named_event.hpp"

#include <algorithm>

namespace boato {
namespace {

Duration survey_time_in(const Json& request) {
  constexpr std::uint64_t survey_us_max = 60'000'000;
  if (!request.contains("within_us")) return MapOptions{}.within;
  return Duration{static_cast<Duration::rep>(std::min(number_in(request, "within_us"), survey_us_max))};
}

// The publisher may be given by its name.
Result<EventId> event_named(Hub& hub, const std::string& text) {
  const auto named = split_event_id(text);
  if (!named) return Error{Errc::bad_config, "'event' must be an event id (PEER:INCARNATION:SEQ)"};
  const auto publisher = hub.names().resolve(named->first);
  if (!publisher) return publisher.error();
  EventId event = named->second;
  event.publisher = *publisher;
  return event;
}

template <class T>
Result<std::vector<Json>> one_item(const Result<T>& result) {
  if (!result) return result.error();
  return std::vector<Json>(1, to_json(*result));
}

std::vector<Json> own_links(Hub& hub) {
  const PeerId& self = hub.peer().id();
  const Reports reports = collect_reports(hub.peer(), {{self, {.links = true}}}, MapOptions{}.within);
  const RollCall roll{{}, {hub.peer().topology()}};
  OverlayMap map = assemble_map(roll, reports);
  // The report also has the links to leaves, which `status` lists.
  map.peers.front().links.resize(roll.views.front().links.size());
  std::vector<Json> items;
  for (const MapLink& link : map.peers.front().links) {
    Json& item =
        items.emplace_back(Json{{"t", "peer"},
                                {"id", to_text(link.peer)},
                                {"name", link.name.empty() ? hub.names().name_of(link.peer) : link.name},
                                {"active", link.active},
                                {"mesh", link.mesh},
                                {"finger", link.finger},
                                {"relayed", link.relayed},
                                {"rtt_us", link.rtt.count()},
                                {"addresses", link.addresses}});
    item.update(load_json(link));
    for (const PeerId& relay : link.relays) item["relay_names"].push_back(hub.names().name_of(relay));
  }
  return items;
}

}  // namespace

bool is_topology_request(std::string_view verb) {
  return verb == "peers" || verb == "topology" || verb == "trace" || verb == "timeline";
}

Result<std::vector<Json>> answer_topology_request(Hub& hub, const Json& request) {
  const std::string verb = text_in(request, "do"), topic = text_in(request, "topic");
  const Duration within = survey_time_in(request);
  if (verb == "peers") return own_links(hub);
  if (verb == "timeline") {
    const Duration period = request.contains("since_us")
                                ? Duration{static_cast<Duration::rep>(number_in(request, "since_us"))}
                                : std::chrono::minutes{10};
    return one_item(overlay_timeline(hub.peer(), period, within));
  }
  if (verb == "topology")
    return topic.empty() ? one_item(map_overlay(hub.peer(), {within}))
                         : one_item(event_tree_of(hub, topic, text_in(request, "publisher"), within));
  const auto event = event_named(hub, text_in(request, "event"));
  if (!event) return event.error();
  const auto tree = hub.peer().trace(topic, *event, within);
  if (!tree) return tree.error();
  return trace_items(*tree);
}

Result<EventTree> event_tree_of(Hub& hub, const std::string& topic, const std::string& publisher,
                                Duration within) {
  auto tree = hub.peer().event_tree(topic, publisher, within);
  if (tree || publisher.empty()) return tree;
  const auto named = hub.names().resolve(publisher);
  if (!named && named.error().code == Errc::bad_name) return named.error();
  return named ? hub.peer().event_tree(topic, to_text(*named), within) : tree;
}

}  // namespace boato
