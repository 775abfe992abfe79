// SPDX-License-Identifier: Apache-2.0
#include "node/http/http_routes.hpp"

#include <boato/storage.hpp>

#include "node/format/item_json.hpp"
#include "node/format/start_text.hpp"
#include "node/http/metrics_text.hpp"
#include "node/server/node_status.hpp"
#include "node/util/embedded.hpp"
#include "node/util/text.hpp"

#include <microhttpd.h>

#include <algorithm>

namespace boato {
namespace {

constexpr Duration page_survey_within = std::chrono::seconds{2};
constexpr std::size_t page_topics_max = 500;

HttpAnswer health(Hub& hub) {
  // The answer comes from the loop; if that hangs there is none, which a health check takes for what it is.
  const auto from = std::chrono::steady_clock::now();
  const StoreStatus store = store_status(hub.peer());
  if (std::chrono::steady_clock::now() - from >= std::chrono::seconds{1})
    return {MHD_HTTP_SERVICE_UNAVAILABLE, "the event loop took more than 1 s to respond\n"};
  if (store.state == StoreStatus::State::failed)
    return {MHD_HTTP_SERVICE_UNAVAILABLE, "the store has failed: " + store.reason + '\n'};
  return {MHD_HTTP_OK, "ok\n"};
}

HttpAnswer readiness(Hub& hub) {
  bool ready = hub.joined();
  std::string reasons = ready ? "" : "not joined to an overlay yet\n";
  for (const Json& problem : node_problems(hub, hub.peer().topics())) {
    ready = ready && !problem.value("severe", false);
    reasons += problem.value("kind", "") + ": " + printable(problem.value("detail", "")) + '\n';
  }
  return ready ? HttpAnswer{MHD_HTTP_OK, "ready\n" + reasons}
               : HttpAnswer{MHD_HTTP_SERVICE_UNAVAILABLE, reasons};
}

HttpAnswer page_file(std::string_view path) {
  const std::string_view name =
      path == "/" ? "index.html" : path.substr(std::min<std::size_t>(path.size(), 1));
  const auto content = embedded_file(name);
  for (const auto& [ending, type] : {std::pair{".html", "text/html; charset=utf-8"},
                                     {".css", "text/css; charset=utf-8"},
                                     {".js", "text/javascript; charset=utf-8"}})
    if (content && name.ends_with(ending)) return {MHD_HTTP_OK, std::string{*content}, type};
  return {MHD_HTTP_NOT_FOUND, "not found; the paths are /, /metrics, /healthz and /readyz\n"};
}

// A web site can point its own name at 127.0.0.1, and a browser would then let it read these answers.
bool names_loopback(std::string_view host) {
  host = host.substr(0, host.starts_with('[') ? host.find(']') + 1 : host.find(':'));
  return host == "localhost" || host == "[::1]" ||
         host.find_first_not_of("0123456789.") == std::string_view::npos;
}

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

std::string page_topology_text(Hub& hub) {
  Json peers = Json::array();
  for (const Topology& view : hub.names().survey(page_survey_within)) peers.push_back(to_json(view));
  return to_line(Json{{"t", "topology"}, {"peers", std::move(peers)}});
}

std::string page_path_text(Hub& hub, const std::string& topic, const std::string& event) {
  const std::optional<EventId> id = parse_event_id(event);
  const auto tree = id ? hub.peer().trace(topic, *id, page_survey_within)
                       : event_tree_of(hub, topic, event, page_survey_within);
  return to_line(tree ? to_json(*tree) : to_json(tree.error(), "error"));
}

}  // namespace

HttpAnswer HttpRoutes::answer(const HttpRequest& request) {
  if (request.method != "GET" && request.method != "HEAD")
    return {MHD_HTTP_METHOD_NOT_ALLOWED, "only GET is supported\n"};
  std::string_view path = request.path;
  // A server must accept the absolute form of a target (RFC 9112, section 3.2.2).
  if (constexpr std::string_view scheme = "http://"; path.starts_with(scheme))
    path.remove_prefix(std::min(path.find('/', scheme.size()), path.size()));
  if (path == "/metrics")
    return {MHD_HTTP_OK, metrics_text(node_metrics(hub_)), "text/plain; version=0.0.4; charset=utf-8"};
  if (path == "/healthz") return health(hub_);
  if (path == "/readyz") return readiness(hub_);
  if (login_ == nullptr)
    return {MHD_HTTP_NOT_FOUND, "not found; the paths are /metrics, /healthz and /readyz\n"};
  switch (login_->check(request.client, request.login)) {
    case PageLogin::Verdict::no_users:
      return {MHD_HTTP_FORBIDDEN, "beyond loopback the page needs a login: set http.users_file\n"};
    case PageLogin::Verdict::unknown:
      return {MHD_HTTP_UNAUTHORIZED, "the page needs a user name and a password\n"};
    case PageLogin::Verdict::too_soon:
      return {MHD_HTTP_TOO_MANY_REQUESTS, "a login has just failed; try again\n"};
    case PageLogin::Verdict::allowed: break;
  }
  return path.starts_with("/api/") ? answer_api(path, request) : page_file(path);
}

HttpAnswer HttpRoutes::answer_api(std::string_view path, const HttpRequest& request) {
  if (loopback_ && !names_loopback(request.host))
    return {MHD_HTTP_FORBIDDEN, "open the page as localhost, or by its IP address\n"};
  std::optional<std::string> text;
  if (path == "/api/node")
    text = to_line(page_node_json(hub_));
  else if (path == "/api/topology")
    text = topology_.get("overlay", [this] { return page_topology_text(hub_); });
  else if (path == "/api/path")
    text = path_.get(
        request.topic + '\n' + request.event,
        [this, topic = request.topic, event = request.event] { return page_path_text(hub_, topic, event); });
  else
    return page_file(path);
  if (!text) return {MHD_HTTP_ACCEPTED, "the peers are being asked; try again\n"};
  return {MHD_HTTP_OK, std::move(*text), "application/json"};
}

}  // namespace boato
