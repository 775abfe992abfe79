// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/node_status.hpp"

#include <boato/network.hpp>
#include <boato/storage.hpp>
#include <boato/version.hpp>

#include "node/format/queue_json.hpp"
#include "node/format/topology_json.hpp"
#include "node/server/admin/device_requests.hpp"
#include "node/server/admin/path_json.hpp"

#include <unistd.h>

#include <algorithm>

namespace boato {
namespace {

Json problems_json(const std::vector<NetworkProblem>& problems) {
  Json list = Json::array();
  for (const NetworkProblem& problem : problems) {
    Json row{{"kind", to_string(problem.kind)}, {"severe", problem.severe}, {"detail", problem.detail}};
    if (problem.peer) row["peer"] = to_text(*problem.peer);
    list.push_back(std::move(row));
  }
  return list;
}

}  // namespace

std::vector<Metric> node_metrics(Hub& hub) {
  std::vector<Metric> metrics = hub.peer().metrics();
  hub.owner().add_gateway_metrics(metrics);
  return metrics;
}

Json node_problems(Hub& hub, const std::vector<TopicInfo>& topics) {
  constexpr std::size_t named_topics_max = 20;
  Json problems = problems_json(network_state(hub.peer()).problems);
  const auto add = [&](std::string_view kind, bool severe, const std::string& detail) {
    problems.push_back(Json{{"kind", kind}, {"severe", severe}, {"detail", detail}});
  };
  // A full store still forwards events and serves history.
  if (const StoreStatus store = store_status(hub.peer()); !store.reason.empty())
    add("store " + std::string{to_string(store.state)}, store.state != StoreStatus::State::full,
        store.reason);
  std::size_t named = 0;
  for (const TopicInfo& topic : topics)
    if (topic.keeps && topic.contract.domain.empty() && topic.reachable <= topic.replicas.size() / 2 &&
        ++named <= named_topics_max)
      add("no_quorum", true,
          topic.name + " reaches " + std::to_string(topic.reachable) + " of its " +
              std::to_string(topic.replicas.size()) + " replicas");
  return problems;
}

Json log_json(const LogHistory::Line& line) {
  Json item{{"t", "log"}, {"number", line.number}};
  if (const Json fields = Json::parse(line.json, nullptr, false); fields.is_object()) item.update(fields);
  return item;
}

Json network_json(Hub& hub) {
  Peer& peer = hub.peer();
  Json addresses = Json::array();
  for (const AddressReach& reach : check_addresses(peer))
    addresses.push_back(Json{{"address", reach.address},
                             {"reached_by", ids_json(reach.reached_by)},
                             {"failed_for", ids_json(reach.failed_for)}});
  Json urls = Json::array();
  for (const UrlCheck& check : check_urls(peer))
    urls.push_back(Json{{"url", check.url}, {"proxy", check.proxy}, {"failure", check.failure}});
  std::vector<PeerId> direct, relayed;
  for (const Topology::Link& link : peer.topology().links)
    (link.relayed ? relayed : direct).push_back(link.peer);
  return Json{{"t", "net"},
              {"listen", peer.addresses()},
              {"advertised", std::move(addresses)},
              {"urls", std::move(urls)},
              {"direct", ids_json(direct)},
              {"relayed", ids_json(relayed)},
              {"problems", problems_json(network_state(peer).problems)},
              // It comes last, because the test may end a link.
              {"large_frames", paths_json(test_paths(peer))}};
}

Json status_json(Hub& hub) {
  Peer& peer = hub.peer();
  const Topology view = peer.topology();
  const NetworkState network = network_state(peer);
  Json counters = Json::object();
  for (const Metric& metric : node_metrics(hub)) {
    if (metric.name == "boato_drops_total" || metric.name.ends_with("_bucket"))
      continue;  // drops have a table
    std::string name = metric.name;
    for (const auto& [label, value] : metric.labels) {
      name += (&label == &metric.labels.front().first ? '{' : ',') + label + '=' + value;
    }
    if (!metric.labels.empty()) name += '}';
    // Counters are whole numbers, and read better so.
    const bool whole = metric.value >= 0 && metric.value < 9e15 &&
                       metric.value == static_cast<double>(static_cast<std::uint64_t>(metric.value));
    counters[name] = whole ? Json(static_cast<std::uint64_t>(metric.value)) : Json(metric.value);
  }
  Json drops = Json::array();
  for (const Dropped& drop : peer.drops()) {
    Json row{{"reason", drop.reason}, {"count", drop.count}};
    if (drop.other) row["other"] = true;
    if (!drop.topic.empty()) row["topic"] = drop.topic;
    if (drop.peer) row["peer"] = to_text(*drop.peer);
    hub.names().add_name(row, "peer", "peer_name");
    drops.push_back(std::move(row));
  }
  Json interests = Json::array();
  for (const TopicInfo& info : peer.topics()) {
    if (!info.open || !info.contract.domain.empty() || info.interest == "true" || info.interest == "false" ||
        info.interest.empty())
      continue;
    interests.push_back(info.name + ": " + info.interest);
  }
  Json queues = Json::array();
  for (const QueueInfo& info : peer.queues()) queues.push_back(to_json(info));
  const StoreStatus store = store_status(peer);
  Json problems = problems_json(network.problems), healing = Json::array();
  for (const HealingReplica& replica : store.healing) {
    problems.push_back({{"kind", "replica_healing"},
                        {"severe", false},
                        {"detail", "the replica of " + replica.topic + ": " + to_text(replica)}});
    healing.push_back(
        {{"topic", replica.topic},
         {"state", replica.state},
         {"missing", replica.missing},
         {"damaged", replica.damaged},
         {"destroyed", replica.destroyed},
         {"remaining_s", replica.remaining ? Json(*replica.remaining / std::chrono::seconds{1}) : Json()}});
  }
  Json status{{"t", "node"},
              {"name", peer.name()},
              {"id", to_text(peer.id())},
              {"pid", ::getpid()},
              {"version", version},
              {"uptime_s", hub.uptime().count()},
              {"network", hub.network()},
              {"closed", hub.closed_network()},
              {"joined", hub.joined() && peer.ready(Duration{0})},
              {"listen", peer.addresses()},
              {"advertised", network.advertised},
              {"links", view.links.size()},
              {"relayed_links", std::ranges::count_if(view.links, &Topology::Link::relayed)},
              {"passive", view.passive},
              {"topics", peer.topics().size()},
              {"queues", std::move(queues)},
              {"gateways", hub.owner().gateway_status()},
              {"subscriptions", hub.subscriptions()},
              {"store", to_string(store.state)},
              {"store_reason", store.reason},
              {"interests", std::move(interests)},
              {"healing", std::move(healing)},
              {"problems", std::move(problems)},
              {"drops", std::move(drops)}};
  add_device_status(peer, status);
  status["counters"] = std::move(counters);
  return status;
}

}  // namespace boato
