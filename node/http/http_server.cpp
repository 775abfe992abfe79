// SPDX-License-Identifier: Apache-2.0
#include "node/http/http_server.hpp"

#include "node/util/system_fault.hpp"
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

std::string client_host(MHD_Connection* connection) {
  std::array<char, NI_MAXHOST> host{};
  const sockaddr* address =
      MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
  ::getnameinfo(address, address->sa_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in),
                host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  return host.data();
}

// `look_up` is getpeername or getsockname. The port has the same place in IPv4 and IPv6 addresses.
std::uint16_t connection_port(MHD_Connection* connection, int (*look_up)(int, sockaddr*, socklen_t*)) {
  sockaddr_in6 address{};
  socklen_t size = sizeof address;
  look_up(MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
          reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

std::map<std::string, std::string> query_arguments(MHD_Connection* connection) {
  using Arguments = std::map<std::string, std::string>;
  const auto collect = [](void* into, MHD_ValueKind, const char* name, const char* value) {
    static_cast<Arguments*>(into)->emplace(name, value == nullptr ? "" : value);
    return MHD_YES;
  };
  Arguments arguments;
  MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, collect, &arguments);
  return arguments;
}

std::optional<std::pair<std::string, std::string>> basic_login(MHD_Connection* connection) {
  using Text = std::unique_ptr<char, decltype(&MHD_free)>;
  char* given = nullptr;
  const Text name{MHD_basic_auth_get_username_password(connection, &given), MHD_free},
      password{given, MHD_free};
  if (!name || !password) return std::nullopt;
  return std::pair{std::string{name.get()}, std::string{password.get()}};
}

// The library calls this after the headers, for each part of a body, and at the end of the request.
MHD_Result on_http_request(void* routes, MHD_Connection* connection, const char* path, const char* method,
                           const char* protocol, const char*, std::size_t* body_bytes, void** request_state) {
  if (std::exchange(*request_state, routes) == nullptr || std::exchange(*body_bytes, 0) > 0) return MHD_YES;
  const char* host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_HOST);
  const HttpRequest request{method,
                            path,
                            host == nullptr ? "" : host,
                            query_arguments(connection),
                            client_host(connection),
                            connection_port(connection, ::getpeername),
                            connection_port(connection, ::getsockname),
                            basic_login(connection)};
  HttpAnswer answer = has_valid_host(connection, protocol)
                          ? static_cast<HttpRoutes*>(routes)->answer(request)
                          : HttpAnswer{MHD_HTTP_BAD_REQUEST, "a request needs one valid Host header\n"};
  MHD_Response* response =
      MHD_create_response_from_buffer(answer.body.size(), answer.body.data(), MHD_RESPMEM_MUST_COPY);
  if (response == nullptr) return MHD_NO;
  MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, answer.type);
  MHD_add_response_header(response, "Content-Security-Policy", "default-src 'self'; frame-ancestors 'none'");
  MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
  MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
  // One request for each connection: an idle client then holds no place.
  MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
  if (answer.status == MHD_HTTP_METHOD_NOT_ALLOWED)
    MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
  if (answer.status == MHD_HTTP_UNAUTHORIZED)
    MHD_add_response_header(response, MHD_HTTP_HEADER_WWW_AUTHENTICATE,
                            R"(Basic realm="boato", charset="UTF-8")");
  const MHD_Result queued = MHD_queue_response(connection, answer.status, response);
  MHD_destroy_response(response);
  return queued;
}

// The library's own timeout restarts with each byte, so a slow client could keep its place for ever.
void on_http_connection(void* deadlines, MHD_Connection* connection, void**,
                        MHD_ConnectionNotificationCode code) {
  auto& by_connection = *static_cast<HttpServer::Deadlines*>(deadlines);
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

Result<SocketAddress> parse_http_address(const std::string& text, std::string_view key) {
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
                 std::string{key} +
                     " must be a port, or an IP address and a port such as 127.0.0.1:9470, not '" +
                     printable(text) + "'"};
  SocketAddress address = to_socket(*endpoint->address);
  if (address.storage.ss_family == AF_INET6)
    reinterpret_cast<sockaddr_in6&>(address.storage).sin6_scope_id = static_cast<std::uint32_t>(scope);
  return address;
}

Result<std::unique_ptr<HttpServer>> HttpServer::start(const Config& config, std::string_view key, Hub& hub) {
  const std::string& address = config.text(key);
  const auto found = parse_http_address(address, key);
  if (!found) return found.error();
  const std::string whole = printable(parse_count(address) ? "127.0.0.1:" + address : address);
  std::unique_ptr<HttpServer> server{new HttpServer{
      hub, whole.starts_with("127.") || whole.starts_with("[::1]") || whole.starts_with("::1:"),
      key == "http.listen", config.text("http.users_file")}};
  if (const auto loaded = server->reload(); !loaded) return loaded.error();
  server->listener_ =
      FileHandle{::socket(found->storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP)};
  server->stop_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
  if (!server->listener_ || !server->stop_) return system_fault("cannot serve HTTP on " + whole);
  const int on = 1;
  ::setsockopt(server->listener_.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (::bind(server->listener_.get(), found->get(), found->size) != 0 ||
      ::listen(server->listener_.get(), http_clients_max) != 0) {
    Error error = system_fault("cannot serve HTTP on " + whole);
    error.detail += "; choose another address for " + std::string{key};
    return error;
  }
  // This class accepts the connections, because the library spins when descriptors run out.
  server->daemon_ = MHD_start_daemon(
      MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET, 0, nullptr, nullptr, on_http_request, &server->routes_,
      MHD_OPTION_NOTIFY_CONNECTION, on_http_connection, &server->deadlines_,
      MHD_OPTION_CONNECTION_MEMORY_LIMIT, http_client_bytes_max, MHD_OPTION_END);
  if (server->daemon_ == nullptr) return system_fault("cannot serve HTTP on " + whole);
  server->address_ = real_address(server->listener_.get());
  server->thread_ = std::thread{[raw = server.get()] { raw->run(); }};
  return server;
}

HttpServer::~HttpServer() {
  const std::uint64_t one = 1;
  if (stop_) static_cast<void>(!::write(stop_.get(), &one, sizeof one));
  if (thread_.joinable()) thread_.join();
  if (daemon_ != nullptr) MHD_stop_daemon(daemon_);
}

void HttpServer::run() {
  const int events = MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
  while (true) {
    const int listener = deadlines_.size() < http_clients_max ? listener_.get() : -1;
    pollfd polled[3] = {{stop_.get(), POLLIN, 0}, {listener, POLLIN, 0}, {events, POLLIN, 0}};
    MHD_UNSIGNED_LONG_LONG wait_ms = 0;
    const bool has_work = MHD_get_timeout(daemon_, &wait_ms) == MHD_YES && wait_ms == 0;
    const bool has_timers = routes_.tidy() || !deadlines_.empty();
    const int timeout = has_work ? 0 : has_timers ? 1000 : -1;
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

void HttpServer::accept_one() {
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
