// SPDX-License-Identifier: Apache-2.0
#include "node/server/metrics_server.hpp"

#include <boato/network.hpp>
#include <boato/storage.hpp>

#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <microhttpd.h>
#include <net/if.h>

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <map>
#include <utility>
#include <vector>

namespace boato {
namespace {

using Clock = std::chrono::steady_clock;

constexpr unsigned http_clients_max = 64;              // more wait in the kernel's queue
constexpr std::chrono::seconds http_client_within{5};  // for its request and for taking the answer
constexpr std::size_t http_client_bytes_max = 16384;   // for the headers of a request and its response

struct HttpAnswer {
  unsigned status = MHD_HTTP_OK;
  std::string body;
  const char* type = "text/plain; charset=utf-8";
};

std::string number_text(double value) {
  std::array<char, 40> text{};
  std::snprintf(text.data(), text.size(), "%.17g", value);
  return text.data();
}

// Prometheus text format 0.0.4: backslash, quote and line feed are escaped in label values.
std::string label_text(const std::string& value) {
  std::string out;
  for (const char c : value) {
    if (c == '\n') {
      out += "\\n";
      continue;
    }
    if (c == '\\' || c == '"') out += '\\';
    out += c;
  }
  return out;
}

std::string metrics_text(Hub& hub) {
  // All lines of one name have to stand together.
  std::map<std::string, std::string> by_name;
  for (const Metric& metric : hub.peer().metrics()) {
    std::string& text = by_name[metric.name];
    if (text.empty()) {
      const bool counter =
          metric.name.size() > 6 && metric.name.compare(metric.name.size() - 6, 6, "_total") == 0;
      text = "# TYPE " + metric.name + (counter ? " counter\n" : " gauge\n");
    }
    text += metric.name;
    for (const auto& label : metric.labels) {
      text += (&label == &metric.labels.front() ? '{' : ',') + label.first + "=\"" +
              label_text(label.second) + '"';
    }
    if (!metric.labels.empty()) text += '}';
    text += ' ' + number_text(metric.value) + '\n';
  }
  std::string text;
  for (const auto& [name, lines] : by_name) text += lines;
  return text;
}

HttpAnswer health(Hub& hub) {
  // The answer comes from the loop; if that hangs there is none, which a health check takes for what it is.
  const auto from = Clock::now();
  const StoreStatus store = store_status(hub.peer());
  if (Clock::now() - from >= std::chrono::seconds{1})
    return {MHD_HTTP_SERVICE_UNAVAILABLE, "the event loop took more than 1 s to respond\n"};
  if (store.state == StoreStatus::State::failed)
    return {MHD_HTTP_SERVICE_UNAVAILABLE, "the store has failed: " + store.reason + '\n'};
  return {MHD_HTTP_OK, "ok\n"};
}

HttpAnswer readiness(Hub& hub) {
  bool ready = hub.joined();
  std::string reasons = ready ? "" : "not joined to an overlay yet\n";
  for (const NetworkProblem& problem : network_state(hub.peer()).problems) {
    ready = ready && !problem.severe;
    reasons += std::string{to_string(problem.kind)} + ": " + printable(problem.detail) + '\n';
  }
  if (const StoreStatus store = store_status(hub.peer()); !store.reason.empty()) {
    ready = ready && store.state == StoreStatus::State::full;  // it still forwards events and serves history
    reasons += "store " + std::string{to_string(store.state)} + ": " + printable(store.reason) + '\n';
  }
  return ready ? HttpAnswer{MHD_HTTP_OK, "ready\n" + reasons}
               : HttpAnswer{MHD_HTTP_SERVICE_UNAVAILABLE, reasons};
}

HttpAnswer answer_to(Hub& hub, std::string_view method, std::string_view path) {
  if (method != "GET" && method != "HEAD") return {MHD_HTTP_METHOD_NOT_ALLOWED, "only GET is supported\n"};
  // A server must accept the absolute form of a target (RFC 9112, section 3.2.2).
  if (constexpr std::string_view scheme = "http://"; path.starts_with(scheme))
    path.remove_prefix(std::min(path.find('/', scheme.size()), path.size()));
  if (path == "/metrics") return {MHD_HTTP_OK, metrics_text(hub), "text/plain; version=0.0.4; charset=utf-8"};
  if (path == "/healthz") return health(hub);
  if (path == "/readyz") return readiness(hub);
  return {MHD_HTTP_NOT_FOUND, "not found; the paths are /metrics, /healthz and /readyz\n"};
}

// RFC 9112, section 3.2: HTTP/1.1 needs a Host header, and no request may have two or an invalid one.
bool has_valid_host(MHD_Connection* connection, std::string_view protocol) {
  std::vector<std::string_view> hosts;
  const auto collect = [](void* into, MHD_ValueKind, const char* name, const char* value) {
    if (::strcasecmp(name, MHD_HTTP_HEADER_HOST) == 0)
      static_cast<std::vector<std::string_view>*>(into)->emplace_back(value == nullptr ? "" : value);
    return MHD_YES;
  };
  MHD_get_connection_values(connection, MHD_HEADER_KIND, collect, &hosts);
  if (hosts.size() != 1) return hosts.empty() && protocol == MHD_HTTP_VERSION_1_0;
  const std::string_view host = hosts.front().substr(0, hosts.front().find_last_not_of(" \t") + 1);
  return std::ranges::all_of(host, [](unsigned char c) {
    return std::isalnum(c) != 0 || std::strchr("-._~%!$&'()*+,;=:[]", c) != nullptr;
  });
}

// The library calls this after the headers, for each part of a body, and at the end of the request.
MHD_Result on_http_request(void* hub, MHD_Connection* connection, const char* path, const char* method,
                           const char* protocol, const char*, std::size_t* body_bytes, void** request_state) {
  if (std::exchange(*request_state, hub) == nullptr || std::exchange(*body_bytes, 0) > 0) return MHD_YES;
  HttpAnswer answer = has_valid_host(connection, protocol)
                          ? answer_to(*static_cast<Hub*>(hub), method, path)
                          : HttpAnswer{MHD_HTTP_BAD_REQUEST, "a request needs one valid Host header\n"};
  MHD_Response* response =
      MHD_create_response_from_buffer(answer.body.size(), answer.body.data(), MHD_RESPMEM_MUST_COPY);
  if (response == nullptr) return MHD_NO;
  MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, answer.type);
  // One request for each connection: an idle client then holds no place.
  MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
  if (answer.status == MHD_HTTP_METHOD_NOT_ALLOWED)
    MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
  const MHD_Result queued = MHD_queue_response(connection, answer.status, response);
  MHD_destroy_response(response);
  return queued;
}

// The library's own timeout restarts with each byte, so a slow client could keep its place for ever.
void on_http_connection(void* deadlines, MHD_Connection* connection, void**,
                        MHD_ConnectionNotificationCode code) {
  auto& by_connection = *static_cast<MetricsServer::Deadlines*>(deadlines);
  if (code == MHD_CONNECTION_NOTIFY_STARTED)
    by_connection[connection] = Clock::now() + http_client_within;
  else
    by_connection.erase(connection);
}

std::string real_address(int fd) {
  sockaddr_storage bound{};
  socklen_t size = sizeof bound;
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{};
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&bound), &size) != 0) return {};
  ::getnameinfo(reinterpret_cast<sockaddr*>(&bound), size, host.data(), host.size(), port.data(), port.size(),
                NI_NUMERICHOST | NI_NUMERICSERV);
  const std::string name = host.data();
  return (bound.ss_family == AF_INET6 ? '[' + name + ']' : name) + ':' + port.data();
}

}  // namespace

Result<SocketAddress> parse_http_address(const std::string& text) {
  const std::string whole = parse_count(text) ? "127.0.0.1:" + text : text;
  const std::size_t colon = std::min(whole.rfind(':'), whole.size());
  // Unlike other addresses, this one may have an IPv6 zone, and IPv6 without brackets.
  std::string host = whole.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::size_t percent = std::min(host.find('%'), host.size());
  const std::string zone = host.substr(std::min(percent + 1, host.size()));
  host.resize(percent);
  const bool v6 = host.find(':') != std::string::npos && !host.starts_with("tcp://");
  const auto endpoint = parse_endpoint((v6 ? '[' + host + ']' : host) + whole.substr(colon));
  const std::uint64_t scope = parse_count(zone).value_or(::if_nametoindex(zone.c_str()));
  if (!endpoint || !endpoint->address || endpoint->id ||
      (!zone.empty() && (!v6 || scope == 0 || scope > UINT32_MAX)))
    return Error{Errc::bad_config,
                 "http.listen must be a port, or an IP address and a port such as 127.0.0.1:9470, not '" +
                     printable(text) + "'"};
  SocketAddress address = to_socket(*endpoint->address);
  if (address.storage.ss_family == AF_INET6)
    reinterpret_cast<sockaddr_in6&>(address.storage).sin6_scope_id = static_cast<std::uint32_t>(scope);
  return address;
}

Result<std::unique_ptr<MetricsServer>> MetricsServer::start(const std::string& address, Hub& hub) {
  const auto found = parse_http_address(address);
  if (!found) return found.error();
  const std::string whole = printable(parse_count(address) ? "127.0.0.1:" + address : address);
  std::unique_ptr<MetricsServer> server{new MetricsServer};
  server->listener_ =
      FileHandle{::socket(found->storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP)};
  server->stop_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
  const int on = 1;
  ::setsockopt(server->listener_.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (!server->listener_ || !server->stop_ ||
      ::bind(server->listener_.get(), found->get(), found->size) != 0 ||
      ::listen(server->listener_.get(), http_clients_max) != 0) {
    return Error{Errc::bad_config, "cannot serve HTTP on " + whole + ": " + std::strerror(errno) +
                                       "; choose another address for http.listen"};
  }
  // This class accepts the connections, because the library spins when descriptors run out.
  server->daemon_ =
      MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET, 0, nullptr, nullptr, on_http_request, &hub,
                       MHD_OPTION_NOTIFY_CONNECTION, on_http_connection, &server->deadlines_,
                       MHD_OPTION_CONNECTION_MEMORY_LIMIT, http_client_bytes_max, MHD_OPTION_END);
  if (server->daemon_ == nullptr)
    return Error{Errc::bad_config, "cannot serve HTTP on " + whole + ": " + std::strerror(errno)};
  server->address_ = real_address(server->listener_.get());
  server->thread_ = std::thread{[raw = server.get()] { raw->run(); }};
  return server;
}

MetricsServer::~MetricsServer() {
  const std::uint64_t one = 1;
  if (stop_) static_cast<void>(!::write(stop_.get(), &one, sizeof one));
  if (thread_.joinable()) thread_.join();
  if (daemon_ != nullptr) MHD_stop_daemon(daemon_);
}

void MetricsServer::run() {
  const int events = MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
  while (true) {
    const int listener = deadlines_.size() < http_clients_max ? listener_.get() : -1;
    pollfd polled[3] = {{stop_.get(), POLLIN, 0}, {listener, POLLIN, 0}, {events, POLLIN, 0}};
    MHD_UNSIGNED_LONG_LONG wait_ms = 0;
    const bool has_work = MHD_get_timeout(daemon_, &wait_ms) == MHD_YES && wait_ms == 0;
    const int timeout = has_work ? 0 : deadlines_.empty() ? -1 : 1000;
    if (::poll(polled, 3, timeout) < 0 && errno != EINTR) return;
    if (polled[0].revents != 0) return;
    if (polled[1].revents != 0) accept_one();
    for (const auto& [connection, deadline] : deadlines_)
      if (deadline < Clock::now())
        ::shutdown(MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
                   SHUT_RDWR);
    MHD_run(daemon_);
  }
}

void MetricsServer::accept_one() {
  sockaddr_storage from{};
  socklen_t size = sizeof from;
  auto* const address = reinterpret_cast<sockaddr*>(&from);
  const int socket = ::accept4(listener_.get(), address, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (socket >= 0) {
    MHD_add_connection(daemon_, socket, address, size);  // owns the socket, also on failure
  } else if (errno == EMFILE || errno == ENFILE) {
    // It stays in the kernel's queue: look again a little later instead of spinning.
    pollfd stop{stop_.get(), POLLIN, 0};
    ::poll(&stop, 1, 100);
  }
}

}  // namespace boato
