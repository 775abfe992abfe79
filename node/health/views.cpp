// SPDX-License-Identifier: Apache-2.0
#include "node/health/views.hpp"

#include "node/format/contract_json.hpp"
#include "node/format/queue_json.hpp"
#include "node/format/topology_json.hpp"
#include "node/health/link_view.hpp"
#include "node/health/rules.hpp"
#include "node/util/printable.hpp"
#include "node/util/reader_names.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace boato::health {
namespace {

constexpr std::size_t overview_rows_max = 5, problem_series_max = 100;

Json rate_json(Rate rate) { return rate ? Json(std::round(*rate * 10) / 10) : Json(nullptr); }

Json subjects_json(const std::vector<Subject>& subjects) {
  Json list = Json::array();
  for (const Subject& subject : subjects)
    list.push_back(Json{{"type", subject.type}, {"name", subject.name}, {"key", subject.key}});
  return list;
}

std::string_view severity_of(const Problem& problem) { return problem.critical ? "critical" : "warning"; }

bool is_guest(const PeerRow& peer) { return !peer.registered && (!peer.report || peer.report->guest); }

std::string_view state_of(const PeerRow& peer) {
  return peer.answered ? "up" : peer.is_down() ? "down" : "silent";
}

Json problem_list(const Overlay& overlay, const std::vector<Problem>& found) {
  Json problems = Json::array();
  for (const Problem& problem : found)
    problems.push_back(Json{{"kind", problem.kind},
                            {"severity", severity_of(problem)},
                            {"detail", problem.text()},
                            {"title", problem.title},
                            {"subjects", subjects_json(problem.subjects)},
                            {"unlisted", problem.unlisted},
                            {"cause", problem.cause},
                            {"related", subjects_json(problem.related)},
                            {"remedy", problem.remedy},
                            {"since_us", problem.since.value_or(overlay.at).time_since_epoch().count()}});
  return problems;
}

Json health_view(const Snapshot& snapshot, const std::string&) {
  const Overlay& overlay = *snapshot.overlay;
  Json nodes{{"up", 0U}, {"down", 0U}, {"silent", 0U}};
  for (const auto& [id, peer] : overlay.peers)
    if (peer.registered) ++nodes[std::string{state_of(peer)}].get_ref<std::uint64_t&>();
  return Json{{"state", snapshot.problems.empty() ? "ok" : severity_of(snapshot.problems.front())},
              {"surveyor", named_json(overlay, overlay.self)},
              {"nodes", std::move(nodes)},
              {"problems", problem_list(overlay, snapshot.problems)},
              {"risks", problem_list(overlay, merge_alike(find_risks(overlay)))}};
}

void add_device(const report::Node& report, Json& node) {
  if (report.is_leaf) node["kind"] = "leaf";
  node["leaves"] = report.leaves.size();
  Json& outbox = node["outbox"] = Json::array();
  for (const report::OutboxTopic& each : report.outbox)
    outbox.push_back({{"topic", each.topic},
                      {"events", each.events},
                      {"bytes", each.bytes},
                      {"age_us", each.age_us},
                      {"obstacle", each.obstacle}});
}

Json node_json(const Overlay& overlay, const PeerId& id, const PeerRow& peer) {
  const NodeInfo& info = peer.info;
  Json node = named_json(overlay, id);
  node["kind"] = !peer.registered ? "program" : info.stores ? "storage" : "device";
  if (peer.report) add_device(*peer.report, node);
  node["state"] = state_of(peer);
  node["since_us"] = info.since.time_since_epoch().count();
  node["site"] = info.site;
  node["version"] = info.version;
  node["addresses"] = info.addresses;
  node["replicas"] = info.replicas;
  node["published_per_s"] = rate_json(peer.published);
  node["sent_bytes_per_s"] = rate_json(peer.sent_bytes);
  if (const auto& store = peer.report ? peer.report->store : std::optional<report::Store>{})
    node["store"] = Json{{"state", store->state},
                         {"bytes", store->bytes},
                         {"disk_free", store->disk_free},
                         {"disk_total", store->disk_total}};
  return node;
}

void add_node_details(const Overlay& overlay, const PeerRow& peer, Json& node) {
  Json tags = Json::object(), links = Json::array(), stores = Json::array(), open = Json::array();
  for (const auto& [name, value] : peer.info.tags)
    tags[name] = std::visit([](const auto& tag) { return Json(tag); }, value);
  const MapPeer* mapped = overlay.map.find(peer.info.id);
  for (const MapLink& link : mapped ? std::span{mapped->links} : std::span<const MapLink>{}) {
    const auto other = overlay.peers.find(link.peer);
    if (other == overlay.peers.end() || is_guest(other->second)) continue;
    links.push_back(named_json(overlay, link.peer));
    links.back().update(
        Json{{"neighbour", link.active}, {"relayed", link.relayed}, {"rtt_us", link.rtt.count()}});
    links.back().update(load_json(link));
  }
  for (const auto& [name, topic] : overlay.topics)
    if (std::ranges::count(topic.replicas, peer.info.id, &ReplicaRow::id) > 0) stores.push_back(name);
  if (peer.report)
    for (const report::Topic& topic : peer.report->topics)
      if (!topic.replica) open.push_back(topic.name);
  if (peer.report)
    for (const report::Leaf& leaf : peer.report->leaves)
      node["leaf_list"].push_back({{"id", to_text(leaf.id)}, {"name", leaf.name}});
  node.update(Json{{"tags", std::move(tags)},
                   {"authority", peer.info.authority ? to_text(*peer.info.authority) : ""},
                   {"key_prints", peer.info.key_prints},
                   {"links", std::move(links)},
                   {"stores", std::move(stores)},
                   {"member_of", std::move(open)}});
}

Json nodes_view(const Snapshot& snapshot, const std::string& selected) {
  const Overlay& overlay = *snapshot.overlay;
  std::multimap<std::string_view, PeerId> by_name;
  for (const auto& [id, peer] : overlay.peers)
    if (!is_guest(peer) && (selected.empty() || selected == to_text(id))) by_name.emplace(peer.info.name, id);
  Json nodes = Json::array();
  for (const auto& [name, id] : by_name) {
    nodes.push_back(node_json(overlay, id, overlay.peers.at(id)));
    if (!selected.empty()) add_node_details(overlay, overlay.peers.at(id), nodes.back());
  }
  return nodes;
}

void add_replicas(const Overlay& overlay, const TopicRow& topic, bool with_details, Json& item) {
  constexpr std::array<std::string_view, 4> states{"ok", "recovering", "absent", "unknown"};
  item["replicas"] = topic.replicas.size();
  item["replicas_available"] = topic.usable();
  item["quorum"] = topic.replicas.empty() ? Json(nullptr) : Json(topic.has_quorum());
  if (!with_details) return;
  Json& list = item["replica_list"] = Json::array();
  for (const ReplicaRow& replica : topic.replicas) {
    list.push_back(named_json(overlay, replica.id));
    list.back().update(Json{{"state", states.at(static_cast<std::size_t>(replica.state))},
                            {"leader", topic.leader == replica.id && topic.has_quorum()},
                            {"events", replica.facts.events},
                            {"behind", replica.facts.behind}});
  }
}

Json topic_json(const Overlay& overlay, const std::string& name, const TopicRow& topic, bool with_details) {
  Json item = Json::object();
  item["name"] = name;
  item["summary"] = in_words(topic.contract);
  item["members"] = topic.members;
  item["receivers"] = topic.receivers;
  item["events_per_s"] = topic.witness ? rate_json(topic.events) : Json(0);
  item["lag"] = topic.cursors.empty() ? 0 : topic.cursors.front().behind;
  add_replicas(overlay, topic, with_details, item);
  if (!with_details) return item;
  item["contract"] = to_json(topic.contract);
  item["number"] = topic.number;
  Json& cursors = item["cursors"] = Json::array();
  for (const report::Cursor& cursor : topic.cursors)
    cursors.push_back(Json{{"name", cursor.name},
                           {"label", cursor_label(cursor.name, cursor.queue)},
                           {"behind", cursor.behind},
                           {"owner", named_json(overlay, cursor.owner)}});
  return item;
}

bool is_own_topic(std::string_view name) {
  return name.starts_with("boato/") && !name.starts_with("boato/group/");
}

Json topics_view(const Snapshot& snapshot, const std::string& selected) {
  Json topics = Json::array();
  for (const auto& [name, topic] : snapshot.overlay->topics)
    if (selected.empty() ? !is_own_topic(name) : name == selected)
      topics.push_back(topic_json(*snapshot.overlay, name, topic, !selected.empty()));
  return topics;
}

Json queue_json(const Overlay& overlay, const std::string& name, const QueueRow& queue, bool with_details) {
  Json item{{"name", name}, {"put_per_s", rate_json(queue.put)}, {"acked_per_s", rate_json(queue.acked)}};
  const report::Queue figures = queue.figures.value_or(report::Queue{});
  for (const auto& [key, value] : {std::pair{"waiting", figures.waiting},
                                   {"leases", figures.leased},
                                   {"delayed", figures.delayed},
                                   {"consumers", figures.consumers},
                                   {"oldest_age_us", figures.oldest_age_us},
                                   {"put", figures.put},
                                   {"acked", figures.acked},
                                   {"redeliveries", figures.redelivered},
                                   {"dead_letters", figures.dead}})
    item[key] = queue.figures ? Json(value) : Json(nullptr);
  if (const TopicRow* topic = overlay.topic_of_queue(name)) add_replicas(overlay, *topic, with_details, item);
  if (const std::string group = group_in(name, queue.options); !group.empty())
    item.update(Json{{"group", group}, {"pattern", queue.options.pattern}, {"where", queue.options.where}});
  if (!with_details) return item;
  const std::string dead = dead_letter_queue(name, queue.options);
  item["options"] = to_json(QueueInfo{name, queue.options, {}})["options"];
  item["dead_letter_queue"] = overlay.queues.contains(dead) ? Json(dead) : Json(nullptr);
  item["dead_letters_of"] = queue.dead_letters_of;
  return item;
}

template <bool OfGroups>
Json queues_view(const Snapshot& snapshot, const std::string& selected) {
  Json queues = Json::array();
  for (const auto& [name, queue] : snapshot.overlay->queues)
    if (selected.empty() ? group_in(name, queue.options).empty() != OfGroups : name == selected)
      queues.push_back(queue_json(*snapshot.overlay, name, queue, !selected.empty()));
  return queues;
}

// It has the keys of a native group, with null for the figures that a log does not have.
Json log_group_json(const Overlay& overlay, const std::string& key, const LogGroupRow& group,
                    bool with_details) {
  Json item = queue_json(overlay, key, {.options = {}, .put = group.put, .acked = group.acked}, false);
  std::string topics;
  for (const std::string& topic : group.topics) topics += (topics.empty() ? "" : ", ") + topic;
  item.update(Json{{"group", group.name},
                   {"protocol", group.protocol},
                   {"pattern", topics},
                   {"where", ""},
                   {"waiting", group.lag},
                   {"consumers", group.members},
                   {"coordinator", named_json(overlay, group.coordinator)}});
  if (const auto state = overlay.topics.find("boato/" + group.protocol + "/state");
      state != overlay.topics.end())
    add_replicas(overlay, state->second, with_details, item);
  if (!with_details) return item;
  Json& partitions = item["partitions"] = Json::array();
  for (const LogGroupRow::Partition& partition : group.partitions)
    partitions.push_back(Json{{"topic", partition.log}, {"offset", partition.done}, {"lag", partition.lag}});
  return item;
}

Json groups_view(const Snapshot& snapshot, const std::string& selected) {
  Json groups = queues_view<true>(snapshot, selected);
  for (const auto& [key, group] : snapshot.overlay->log_groups)
    if (selected.empty() || selected == key)
      groups.push_back(log_group_json(*snapshot.overlay, key, group, !selected.empty()));
  return groups;
}

Json gateways_view(const Snapshot& snapshot, const std::string& selected) {
  Json gateways = Json::array();
  for (const auto& [id, peer] : snapshot.overlay->peers) {
    if (!peer.report || (!selected.empty() && selected != to_text(id))) continue;
    for (const report::Gateway& gateway : peer.report->gateways)
      gateways.push_back(Json{{"protocol", gateway.protocol},
                              {"node", named_json(*snapshot.overlay, id)},
                              {"listen", gateway.listen},
                              {"connections", gateway.connections},
                              {"messages_in", gateway.messages_in},
                              {"messages_out", gateway.messages_out},
                              {"certificate_expires_us", gateway.certificate_expires_us}});
  }
  return gateways;
}

Json totals_json(const Overlay& overlay) {
  Rate published, sent;
  std::uint64_t store_bytes = 0, programs = 0, connections = 0, waiting = 0, groups = 0;
  for (const auto& [id, peer] : overlay.peers) {
    if (peer.published) published = published.value_or(0) + *peer.published;
    if (peer.sent_bytes) sent = sent.value_or(0) + *peer.sent_bytes;
    programs += peer.registered || is_guest(peer) ? 0 : 1;
    if (!peer.report) continue;
    store_bytes += peer.report->store ? peer.report->store->bytes : 0;
    for (const report::Gateway& gateway : peer.report->gateways) connections += gateway.connections;
  }
  for (const auto& [name, queue] : overlay.queues) {
    waiting += queue.figures ? queue.figures->waiting : 0;
    groups += group_in(name, queue.options).empty() ? 0 : 1;
  }
  for (const auto& [key, group] : overlay.log_groups) waiting += group.lag;
  return Json{
      {"programs", programs},
      {"topics", std::ranges::count_if(overlay.topics, [](const auto& t) { return !is_own_topic(t.first); })},
      {"queues", overlay.queues.size() - groups},
      {"groups", groups + overlay.log_groups.size()},
      {"waiting", waiting},
      {"connections", connections},
      {"published_per_s", rate_json(published)},
      {"sent_bytes_per_s", rate_json(sent)},
      {"store_bytes", store_bytes}};
}

Json overview_view(const Snapshot& snapshot, const std::string&) {
  const Overlay& overlay = *snapshot.overlay;
  std::multimap<double, const std::string*, std::greater<>> by_rate;
  for (const auto& [name, topic] : overlay.topics)
    if (!is_own_topic(name) && topic.events.value_or(0) > 0) by_rate.emplace(*topic.events, &name);
  std::multimap<double, PeerId> by_room;
  for (const auto& [id, peer] : overlay.peers)
    if (const report::Store* store = peer.report && peer.report->store ? &*peer.report->store : nullptr;
        store && store->disk_total > 0)
      by_room.emplace(static_cast<double>(store->disk_free) / static_cast<double>(store->disk_total), id);
  Json busiest = Json::array(), fullest = Json::array(), history = Json::array();
  for (const auto& [rate, name] : by_rate)
    if (busiest.size() < overview_rows_max)
      busiest.push_back(topic_json(overlay, *name, overlay.topics.at(*name), false));
  for (const auto& [room, id] : by_room)
    if (fullest.size() < overview_rows_max) fullest.push_back(node_json(overlay, id, overlay.peers.at(id)));
  constexpr double slot_s = report::slot_us / 1e6;
  for (const report::Sample& sample : snapshot.history)
    history.push_back(Json{{"time_us", (sample.slot + 1) * report::slot_us},
                           {"published_per_s", static_cast<double>(sample.published) / slot_s},
                           {"sent_bytes_per_s", static_cast<double>(sample.sent_bytes) / slot_s},
                           {"store_bytes", sample.store_bytes},
                           {"nodes_up", sample.nodes_up},
                           {"nodes_down", sample.nodes_down}});
  return Json{{"totals", totals_json(overlay)},
              {"busiest_topics", std::move(busiest)},
              {"fullest_disks", std::move(fullest)},
              {"history", std::move(history)}};
}

Json links_view(const Snapshot& snapshot, const std::string&) { return links_json(*snapshot.overlay); }

using View = std::pair<std::string_view, Json (*)(const Snapshot&, const std::string& selected)>;
constexpr std::array<View, 8> all_views{{{"health", health_view},
                                         {"overview", overview_view},
                                         {"nodes", nodes_view},
                                         {"links", links_view},
                                         {"topics", topics_view},
                                         {"queues", queues_view<false>},
                                         {"groups", groups_view},
                                         {"gateways", gateways_view}}};

}  // namespace

bool is_view(std::string_view view) { return std::ranges::count(all_views, view, &View::first) > 0; }

Result<Json> view_json(const Snapshot& snapshot, std::string_view view, const std::string& selected) {
  const auto* const found = std::ranges::find(all_views, view, &View::first);
  if (found == all_views.end()) return Error{Errc::no_such, "there is no view '" + printable(view) + "'"};
  Json content = found->second(snapshot, selected);
  if (content.empty() && !selected.empty())
    return Error{Errc::no_such, "'" + printable(selected) + "' is not among the " + std::string{view}};
  Json answer{{"t", view}, {"surveyed_us", snapshot.overlay->at.time_since_epoch().count()}};
  if (content.is_array())
    answer[std::string{view}] = std::move(content);
  else
    answer.update(content);
  return answer;
}

Json named_json(const Overlay& overlay, const PeerId& id) {
  return Json{{"id", to_text(id)}, {"name", overlay.name_of(id)}};
}

void add_metrics(const Snapshot& snapshot, std::vector<Metric>& metrics) {
  std::map<std::string_view, double> problems{{"critical", 0}, {"warning", 0}};
  std::map<std::string_view, double> nodes{{"up", 0}, {"down", 0}, {"silent", 0}};
  std::set<decltype(Metric::labels)> named;
  for (const Problem& problem : snapshot.problems) {
    ++problems[severity_of(problem)];
    for (const Subject& subject : problem.subjects)
      if (named.size() < problem_series_max)
        named.insert({{"kind", std::string{problem.kind}},
                      {"severity", std::string{severity_of(problem)}},
                      {"name", subject.name}});
  }
  for (const auto& [id, peer] : snapshot.overlay->peers) nodes[state_of(peer)] += peer.registered ? 1 : 0;
  for (const auto& labels : named) metrics.push_back({"boato_health_problem", labels, 1});
  for (const auto& [severity, count] : problems)
    metrics.push_back({"boato_health_problems", {{"severity", std::string{severity}}}, count});
  for (const auto& [state, count] : nodes)
    metrics.push_back({"boato_overlay_nodes", {{"state", std::string{state}}}, count});
}

}  // namespace boato::health
