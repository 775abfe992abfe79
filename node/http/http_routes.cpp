// SPDX-License-Identifier: Apache-2.0
#include "node/http/http_routes.hpp"

#include <boato/storage.hpp>

#include "node/health/views.hpp"
#include "node/http/local_client.hpp"
#include "node/http/metrics_text.hpp"
#include "node/server/admin/node_status.hpp"
#include "node/util/embedded.hpp"
#include "node/util/text.hpp"

#include <microhttpd.h>

#include <algorithm>

namespace boato {
namespace {

// Every node may be scraped, so scrapes cause fewer surveys than a console does.
constexpr int metrics_survey_slowdown = 4;
constexpr Duration metrics_survey_grace = std::chrono::minutes{3};

HttpAnswer liveness(Hub& hub) {
  // The answer comes from the loop; if that hangs there is none, which a health check takes for what it is.
  const auto from = std::chrono::steady_clock::now();
  const StoreStatus store = store_status(hub.peer());
  if (std::chrono::steady_clock::now() - from >= std::chrono::seconds{1})
    return {MHD_HTTP_SERVICE_UNAVAILABLE, "the event loop took more than 1 s to respond\n"};
  if (store.state == StoreStatus::State::failed || store.state == StoreStatus::State::damaged)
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
                                     {".svg", "image/svg+xml"},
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

// A scrape gets the survey that an earlier one has started.
HttpAnswer metrics_answer(Hub& hub) {
  std::vector<Metric> metrics = node_metrics(hub);
  if (const auto snapshot = hub.health().latest(metrics_survey_slowdown, metrics_survey_grace))
    health::add_metrics(*snapshot, metrics);
  return {MHD_HTTP_OK, metrics_text(metrics), "text/plain; version=0.0.4; charset=utf-8"};
}

}  // namespace

HttpAnswer HttpRoutes::answer(const HttpRequest& request) {
  if (request.method != "GET" && request.method != "HEAD")
    return {MHD_HTTP_METHOD_NOT_ALLOWED, "only GET is supported\n"};
  std::string_view path = request.path;
  // A server must accept the absolute form of a target (RFC 9112, section 3.2.2).
  if (constexpr std::string_view scheme = "http://"; path.starts_with(scheme))
    path.remove_prefix(std::min(path.find('/', scheme.size()), path.size()));
  if (path == "/metrics") return metrics_answer(hub_);
  if (path == "/healthz") return liveness(hub_);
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
  constexpr std::string_view api = "/api/";
  if (!path.starts_with(api)) return page_file(path);
  if (loopback_ && !names_loopback(request.host))
    return {MHD_HTTP_FORBIDDEN, "open the page as localhost, or by its IP address\n"};
  return api_.answer(path.substr(api.size()), request, [&] { return reader_of(request); });
}

// Any user of the host can connect over loopback. Without a login, messages are for those who could read the
// node's files anyway.
MessageBrowser::Reader HttpRoutes::reader_of(const HttpRequest& request) const {
  if (login_->has_users()) return login_->find(request.login ? request.login->first : "");
  if (!is_own_users_connection(request.client_port, request.server_port)) return nullptr;
  return std::make_shared<const gateway::User>(gateway::User{"", "", {"#"}, {}});
}

}  // namespace boato
