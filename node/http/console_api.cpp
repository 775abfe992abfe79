// SPDX-License-Identifier: Apache-2.0
#include "node/http/console_api.hpp"

#include "node/format/topology_json.hpp"
#include "node/health/views.hpp"
#include "node/host/api/devices.hpp"
#include "node/server/admin/device_list_requests.hpp"
#include "node/server/admin/node_status.hpp"
#include "node/server/admin/topology_requests.hpp"
#include "node/util/printable.hpp"
#include "node/util/start_text.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration page_survey_within = std::chrono::seconds{2};
constexpr Duration page_answer_life = std::chrono::seconds{1}, page_survey_life = std::chrono::seconds{5};
// An open console polls more often than this, so only its first request has to wait for a survey.
constexpr Duration page_snapshot_grace = std::chrono::seconds{3};
constexpr std::size_t page_topics_max = 500;

Json page_node_json(Hub& hub) {
  std::vector<TopicInfo> topics = hub.peer().topics();
  Json node = status_json(hub);
  node["problems"] = node_problems(hub, topics);
  std::ranges::stable_sort(topics, std::greater{}, [](const TopicInfo& t) {
    return std::pair{t.open, t.received + t.delivered};
  });
  topics.resize(std::min(topics.size(), page_topics_max));
  node["topic_list"] = Json::array();
  for (const TopicInfo& topic : topics) node["topic_list"].push_back(to_json(topic));
  return node;
}

// A view only says that a link is relayed. The health model's map knows through whom.
Json with_relays(Hub& hub, Json document) {
  const auto snapshot = hub.health().latest(1, page_snapshot_grace);
  if (!snapshot) return document;
  for (Json& peer : document["peers"]) {
    PeerId id;
    const MapPeer* mapped = from_text(peer.value("id", ""), id) ? snapshot->overlay->map.find(id) : nullptr;
    for (Json& link : peer["links"]) {
      if (!mapped || !link.value("relayed", false) || !from_text(link.value("peer", ""), id)) continue;
      if (const auto known = std::ranges::find(mapped->links, id, &MapLink::peer);
          known != mapped->links.end())
        link["relays"] = load_json(*known)["relays"];
    }
  }
  return document;
}

Json page_topology_json(Hub& hub, const std::string& topic) {
  if (topic.empty()) {
    const auto map = map_overlay(hub.peer(), {page_survey_within, false});
    return map ? to_json(*map) : to_json(map.error(), "error");
  }
  Json peers = Json::array();
  for (const Topology& view : hub.peer().survey(page_survey_within, SIZE_MAX, {.name = topic}))
    peers.push_back(to_json(view));
  return with_relays(hub, Json{{"t", "topology"}, {"peers", std::move(peers)}});
}

Result<Json> page_timeline_json(Hub& hub, const std::string& since) {
  const std::optional<Duration> period = since.empty() ? std::chrono::minutes{10} : parse_duration(since);
  if (!period) return Error{Errc::bad_config, "'since' needs a duration with a unit, such as 10m"};
  const auto timeline = overlay_timeline(hub.peer(), *period, page_survey_within);
  if (!timeline) return timeline.error();
  return to_json(*timeline);
}

Json page_path_json(Hub& hub, const std::string& topic, const std::string& event) {
  const std::optional<EventId> id = parse_event_id(event);
  const auto tree = id ? hub.peer().trace(topic, *id, page_survey_within)
                       : event_tree_of(hub, topic, event, page_survey_within);
  return tree ? with_relays(hub, to_json(*tree)) : to_json(tree.error(), "error");
}

Result<report::Node> ask_one_peer(Hub& hub, const health::Overlay& overlay, const PeerId& id,
                                  const report::Question& question) {
  Reports reports = collect_reports(hub.peer(), {{id, question}}, page_survey_within);
  if (reports.by_peer.empty()) return Error{Errc::timeout, overlay.name_of(id) + " does not answer"};
  report::Node& node = reports.by_peer.begin()->second;
  if (!node.refusal.empty()) return Error{Errc::not_allowed, node.refusal};
  return std::move(node);
}

Result<Json> page_members_json(Hub& hub, const health::Overlay& overlay, const std::string& name) {
  const auto topic = overlay.topics.find(name);
  if (topic == overlay.topics.end()) return Error{Errc::no_such, "there is no topic " + printable(name)};
  Json members = Json::array();
  if (const std::optional<PeerId>& witness = topic->second.witness) {
    const auto node = ask_one_peer(hub, overlay, *witness, {.members_of = name});
    if (!node) return node.error();
    for (const report::Member& member : node->members) {
      members.push_back(health::named_json(overlay, member.id));
      members.back().update(Json{{"subscribes", member.receives}, {"filter", member.filter}});
    }
  }
  return Json{{"t", "members"}, {"members", std::move(members)}};
}

Result<Json> page_clients_json(Hub& hub, const health::Overlay& overlay, const std::string& node_id) {
  PeerId id;
  if (!from_text(node_id, id) || !overlay.peers.contains(id))
    return Error{Errc::no_such, "there is no node with the id " + printable(node_id)};
  const auto node = ask_one_peer(hub, overlay, id, {.clients = true});
  if (!node) return node.error();
  Json clients = Json::array();
  for (const report::Gateway& gateway : node->gateways)
    for (const report::Client& client : gateway.clients)
      clients.push_back(Json{{"protocol", gateway.protocol},
                             {"address", client.address},
                             {"user", client.user},
                             {"label", client.label},
                             {"tls", client.tls},
                             {"unsent_bytes", client.unsent_bytes}});
  return Json{{"t", "clients"}, {"clients", std::move(clients)}};
}

Result<Json> page_devices_request(const HttpRequest& request) {
  Json asked = Json::object();
  for (const char* key : {"name", "parent", "state", "after"}) asked[key] = request.argument(key);
  const std::string old_key = request.argument("old_key"), limit = request.argument("limit");
  if (!old_key.empty() && old_key != "true" && old_key != "false")
    return Error{Errc::bad_config, "'old_key' must be true or false"};
  asked["old_key"] = old_key == "true";
  const auto count = limit.empty() ? 0 : parse_count(limit);
  if (!count) return Error{Errc::bad_config, "'limit' must be a whole number"};
  asked["limit"] = *count;
  return asked;
}

}  // namespace

HttpAnswer ConsoleApi::answer(std::string_view route, const HttpRequest& request,
                              const std::function<MessageBrowser::Reader()>& reader) {
  const std::string topic = request.argument("topic"), event = request.argument("event");
  if (route == "node") return json_answer(page_node_json(hub_));
  if (route == "devices") return answer_devices(request);
  if (route == "messages") return browser_.stored(request, reader());
  if (route == "tail") return browser_.tail(request, reader());
  if (route == "topology")
    return slow_.get("topology\n" + topic, page_survey_life,
                     [this, topic] { return json_answer(page_topology_json(hub_, topic)); });
  if (route == "timeline")
    return slow_.get(
        "timeline\n" + request.argument("since"), page_survey_life,
        [this, since = request.argument("since")] { return result_answer(page_timeline_json(hub_, since)); });
  if (route == "path")
    return slow_.get("path\n" + topic + '\n' + event, page_answer_life,
                     [this, topic, event] { return json_answer(page_path_json(hub_, topic, event)); });
  if (route == "members" || route == "clients" || health::is_view(route))
    return answer_from_survey(route, request);
  return error_answer({Errc::no_such, "there is no route /api/" + printable(route)});
}

// Only a question that may have to wait for a neighbour needs a thread.
HttpAnswer ConsoleApi::answer_devices(const HttpRequest& request) {
  const auto asked = page_devices_request(request);
  if (!asked) return error_answer(asked.error());
  const auto compute = [this, asked = *asked] {
    return result_answer(answer_devices_request(hub_.peer(), asked));
  };
  return has_device_list(hub_.peer()) ? compute()
                                      : slow_.get("devices\n" + to_line(*asked), page_answer_life, compute);
}

HttpAnswer ConsoleApi::answer_from_survey(std::string_view route, const HttpRequest& request) {
  hub_.health().want_history();
  const auto snapshot = hub_.health().latest(1, page_snapshot_grace);
  if (!snapshot) return pending_answer();
  const std::string topic = request.argument("topic"), id = request.argument("id");
  if (route == "members")
    return slow_.get("members\n" + topic, page_answer_life, [this, snapshot, topic] {
      return result_answer(page_members_json(hub_, *snapshot->overlay, topic));
    });
  if (route == "clients")
    return slow_.get("clients\n" + id, page_answer_life, [this, snapshot, id] {
      return result_answer(page_clients_json(hub_, *snapshot->overlay, id));
    });
  return result_answer(health::view_json(*snapshot, route, id.empty() ? request.argument("name") : id));
}

}  // namespace boato
