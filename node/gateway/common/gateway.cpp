// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/gateway.hpp"

#include "node/util/printable.hpp"
#include "node/util/system_fault.hpp"

#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <future>

namespace boato::gateway {
namespace {

using AddressInfo = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

// A port alone means 127.0.0.1. Null if the text is no address.
AddressInfo resolve_listen_address(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  std::string host = colon == std::string::npos ? "127.0.0.1" : text.substr(0, colon);
  const std::string port = text.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host == "localhost") host = "127.0.0.1";
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (parse_count(port).value_or(UINT64_MAX) > UINT16_MAX ||
      ::getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0)
    found = nullptr;
  return {found, ::freeaddrinfo};
}

}  // namespace

Gateway::Gateway(std::string protocol, Peer& peer, Settings settings, LogLine log, std::unique_ptr<Loop> loop)
    : settings_{std::move(settings)},
      loop_{std::move(loop)},
      context_{peer, *loop_, settings_, std::move(log)} {
  shared_.protocol = std::move(protocol);
  context_.find_user = [this](const std::string& name) { return shared_.credentials.find(name); };
  shared_.on_ended = [this](const Connection& ended) { connections_.erase(&ended); };
}

Result<std::unique_ptr<Gateway>> Gateway::bind(std::string protocol, Peer& peer, Settings settings,
                                               LogLine log) {
  auto loop = Loop::make();
  if (!loop) return Error{Errc::bad_config, "the node has run out of file descriptors (ulimit -n)"};
  std::unique_ptr<Gateway> gateway{
      new Gateway{std::move(protocol), peer, std::move(settings), std::move(log), std::move(loop)}};
  if (const auto loaded = gateway->reload_users(); !loaded) return loaded.error();
  if (const auto loaded = gateway->reload_certificates(); !loaded) return loaded.error();
  for (const char* key : listener_keys)
    if (const auto bound = gateway->listen(key); !bound) return bound.error();
  return gateway;
}

Gateway::~Gateway() {
  stop();
  loop_.reset();  // its tasks may refer to the other members
}

Result<void> Gateway::listen(const std::string& key) {
  const std::string name = shared_.protocol + '.' + key, text = settings_.text(name);
  if (text.empty()) return {};
  const std::string setting = name + " = '" + printable(text) + "'";
  const auto refuse = [&](const std::string& why) { return Error{Errc::bad_config, setting + ": " + why}; };
  const AddressInfo address = resolve_listen_address(text);
  if (!address) return refuse("it must be a port, or an IP address and a port");
  if (uses_tls(key) && !shared_.tls)
    return refuse("TLS needs gateway.tls_cert_file and gateway.tls_key_file");
  FileHandle socket{::socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  if (!socket) return system_fault(setting);
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (::bind(socket.get(), address->ai_addr, address->ai_addrlen) != 0) return system_fault(setting);
  const std::string bound = socket_address(socket.get(), false);
  if (!bound.starts_with("127.") && !bound.starts_with("[::1]") && !settings_.flag("gateway.open")) {
    if (!shared_.credentials.needs_login() && !(uses_tls(key) && requires_certificate(settings_)))
      return refuse("anyone could connect: set gateway.users_file, or gateway.open = true");
    if (!uses_tls(key))
      return refuse("passwords would travel in clear text: use " + shared_.protocol +
                    (uses_websocket(key) ? ".wss_listen" : ".tls_listen") + ", or set gateway.open = true");
  }
  if (::listen(socket.get(), SOMAXCONN) != 0) return system_fault(setting);
  context_.addresses[key] = bound;
  listeners_.push_back({key, std::move(socket)});
  return {};
}

Result<void> Gateway::serve(ServiceFactory factory) {
  const std::lock_guard lock{calls_};
  auto service = factory(context_);
  if (!service) return service.error();
  service_ = std::move(*service);
  for (Listener& listener : listeners_)
    listener.watch = loop_->watch(listener.socket.get(), [this, &listener] { accept(listener); });
  seconds_ = loop_->every(std::chrono::seconds{1}, [this] { on_second(); });
  loop_->start();
  running_ = true;
  return {};
}

void Gateway::accept(Listener& listener) {
  constexpr int accepts_per_turn = 64;
  const std::uint64_t connections_max = settings_.number(shared_.protocol + ".connections_max");
  for (int turn = 0; turn < accepts_per_turn; ++turn) {
    FileHandle socket{::accept4(listener.socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
    if (!socket && (errno == EMFILE || errno == ENFILE)) {
      context_.log("warn", "limit.hit", "the node has run out of file descriptors (ulimit -n)");
      Loop::set_events(listener.watch, 0);  // until the next second
    }
    if (!socket) return;
    if (connections_.size() >= connections_max) {
      context_.log("warn", "limit.hit",
                   "a client was refused because of " + shared_.protocol + ".connections_max");
      continue;
    }
    const int on = 1;
    ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    ::setsockopt(socket.get(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    std::string address = socket_address(socket.get(), true);
    const auto connection = std::make_shared<Connection>(
        shared_, Stream{std::move(socket), uses_tls(listener.key) ? shared_.tls : nullptr},
        std::move(address));
    ++context_.counts.connections;
    connections_.emplace(connection.get(), connection);
    connection->start(service_->accept(connection, listener.key));
  }
}

std::vector<std::shared_ptr<Connection>> Gateway::all_connections() const {
  std::vector<std::shared_ptr<Connection>> all;
  all.reserve(connections_.size());
  for (const auto& [key, connection] : connections_) all.push_back(connection);
  return all;
}

// Congestion keeps output near the memory limit. Only unfinished input can take it much further.
void Gateway::on_second() {
  for (const Listener& listener : listeners_) Loop::set_events(listener.watch, UV_READABLE);
  std::vector<std::shared_ptr<Connection>> all = all_connections();
  for (const auto& connection : all) connection->on_second();
  if (shared_.memory / 2 <= shared_.memory_max) return;
  std::ranges::sort(all, std::greater{}, &Connection::buffered);
  for (const auto& connection : all) {
    if (shared_.memory <= shared_.memory_max) break;
    connection->close("it holds the most memory, and the clients together exceed gateway.memory_max");
    connection->end();
  }
}

void Gateway::call(const Loop::Task& task) {
  const std::lock_guard lock{calls_};
  if (!running_) return task();
  std::promise<void> done;
  loop_->inbox()->post([&] {
    task();
    done.set_value();
  });
  done.get_future().wait();
}

void Gateway::stop() {
  call([this] {
    listeners_.clear();
    seconds_.reset();
    for (const auto& connection : all_connections()) connection->stop();
    if (service_) service_->on_stop();
  });
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{2};
  for (bool idle = false; std::chrono::steady_clock::now() < deadline;
       std::this_thread::sleep_for(std::chrono::milliseconds{5})) {
    call([&] { idle = !service_ || service_->idle(); });
    if (idle) break;
  }
  const std::lock_guard lock{calls_};
  loop_->stop();  // its coroutines refer to the service, so they end first
  service_.reset();
  shared_.credentials.stop();
  running_ = false;
}

Result<void> Gateway::reload_users() {
  const std::string path = settings_.text("gateway.users_file");
  if (path.empty()) return {};
  auto users = read_users(path, "gateway.users_file", serves_mqtt_without_amqp(settings_));
  if (!users) return users.error();
  for (const auto& [name, user] : *users)
    for (const std::string& warning : user->warnings) context_.log("warn", "users.pattern", warning);
  call([&] {
    shared_.credentials.set_users(std::move(*users));
    for (const auto& [key, connection] : connections_) connection->on_users_changed();
  });
  return {};
}

Result<void> Gateway::reload_certificates() {
  const auto tls = load_tls(settings_);
  if (!tls) return tls.error();
  call([&] {
    shared_.tls = *tls;
    for (const auto& [key, connection] : connections_) connection->on_certificates_changed();
  });
  return {};
}

GatewayStatus Gateway::status() {
  GatewayStatus status;
  call([&] {
    status = {shared_.protocol, context_.addresses, context_.counts, 0, shared_.memory, {}};
    status.certificate_expires_us = transport::certificate_expires_us(shared_.tls);
    status.revocations = transport::revocations_validity(shared_.tls);
    std::vector<std::shared_ptr<Connection>> all = all_connections();
    std::erase_if(all, [](const auto& connection) { return connection->closed(); });
    status.open = all.size();
    const std::string key = shared_.protocol + ".connections_max";
    if (service_) status.limits = service_->limits();
    status.limits.push_back({"connections (" + key + ')', status.open, settings_.number(key)});
    status.limits.push_back({"bytes for " + shared_.protocol + " clients (gateway.memory_max)",
                             shared_.memory, shared_.memory_max});
    std::ranges::sort(all, std::greater{}, &Connection::buffered);
    all.resize(std::min(all.size(), GatewayStatus::clients_max));
    for (const auto& connection : all) status.clients.push_back(connection->info());
  });
  return status;
}

}  // namespace boato::gateway
