// SPDX-License-Identifier: Apache-2.0
#include "node/server/control_server.hpp"

#include "node/server/control_path.hpp"
#include "node/server/serve.hpp"
#include "node/util/json.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>

namespace boato {
namespace {

// Removes the socket that a killed node has left. Any other file, and a socket in use, is an error.
Result<void> clear_socket_path(const std::string& path, const sockaddr_un& address, const std::string& name) {
  struct stat facts {};
  if (::lstat(path.c_str(), &facts) != 0) return {};
  if (!S_ISSOCK(facts.st_mode))
    return Error{Errc::bad_config, "cannot create the control socket " + path +
                                       ": it exists and is not a socket; remove it, or choose another path"};
  const FileHandle probe{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  if (probe && (::connect(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ||
                errno == EAGAIN))
    return Error{Errc::conflict, "a node named " + name + " is already running (" + path +
                                     " answers); give this one another --name"};
  if (errno != ENOENT && (errno != ECONNREFUSED || ::unlink(path.c_str()) != 0))
    return Error{Errc::bad_config, "cannot replace the socket " + path + ": " + std::strerror(errno)};
  return {};
}

constexpr const char* no_descriptors = "the node has run out of file descriptors (ulimit -n)";

void turn_away(const FileHandle& client, const std::string& reason) {
  pollfd request{client.get(), POLLIN, 0};
  ::poll(&request, 1, 100);  // a client whose request cannot be sent would not read the reason
  const Json error{{"t", "error"}, {"code", "would_block"}, {"detail", reason + "; try again later"}};
  const std::string line = to_line(Json{{"id", 0}, {"done", true}, {"item", error}}) + '\n';
  static_cast<void>(::send(client.get(), line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
}

}  // namespace

Result<std::unique_ptr<ControlServer>> ControlServer::start(const std::string& name, Hub& hub) {
  std::unique_ptr<ControlServer> server{new ControlServer{hub}};
  const auto path = control_path(name, true);
  if (!path) return path.error();
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path->size() >= sizeof address.sun_path) {
    return Error{Errc::bad_config, "the path of the control socket is too long (" + *path +
                                       "); set BOATO_SOCKET or XDG_RUNTIME_DIR to a shorter one"};
  }
  std::memcpy(address.sun_path, path->data(), path->size());
  if (const auto cleared = clear_socket_path(*path, address, name); !cleared) return cleared.error();
  server->listener_ = FileHandle{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  server->stop_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
  server->spare_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
  if (!server->listener_ || !server->stop_ ||
      ::bind(server->listener_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    return Error{Errc::bad_config, "cannot create the control socket " + *path + ": " + std::strerror(errno)};
  }
  server->path_ = *path;
  ::lstat(path->c_str(), &server->socket_file_);
  if (::chmod(path->c_str(), 0600) != 0 || ::listen(server->listener_.get(), 2 * clients_max) != 0) {
    return Error{Errc::bad_config, "cannot open the control socket " + *path + ": " + std::strerror(errno)};
  }
  server->acceptor_ = std::thread{[raw = server.get()] { raw->accept_clients(); }};
  return server;
}

ControlServer::~ControlServer() {
  const std::uint64_t one = 1;
  if (stop_) static_cast<void>(!::write(stop_.get(), &one, sizeof one));
  if (acceptor_.joinable()) acceptor_.join();
  for (Client& client : clients_) client.thread.join();
  remove_socket();
}

void ControlServer::remove_socket() const {
  struct stat facts {};
  if (::lstat(path_.c_str(), &facts) == 0 && facts.st_dev == socket_file_.st_dev &&
      facts.st_ino == socket_file_.st_ino)
    ::unlink(path_.c_str());
}

// Frees a descriptor for long enough to tell one waiting client why it is not served.
void ControlServer::refuse_for_descriptors() {
  spare_.close();
  FileHandle client{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)};
  pollfd stop{stop_.get(), POLLIN, 0};
  if (client)
    turn_away(client, no_descriptors);
  else
    ::poll(&stop, 1, 100);  // the connection stays in the queue: rest instead of spinning
  client.close();
  spare_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
}

void ControlServer::accept_clients() {
  while (true) {
    pollfd polled[2] = {{listener_.get(), POLLIN, 0}, {stop_.get(), POLLIN, 0}};
    if (::poll(polled, 2, -1) < 0 && errno != EINTR) return;
    if (polled[1].revents != 0) return;
    reap();
    FileHandle client{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)};
    if (!client) {
      if (errno == EMFILE || errno == ENFILE) refuse_for_descriptors();
      continue;
    }
    if (!same_user(client.get())) continue;
    if (!FileHandle{::eventfd(0, EFD_CLOEXEC)}) {  // the session needs a descriptor too
      turn_away(client, no_descriptors);
      continue;
    }
    if (clients_.size() >= clients_max + std::min(hub_.requesters().load(), requesters_max)) {
      turn_away(client, "the node has reached its limit of 64 clients");
      continue;
    }
    Client& added = clients_.emplace_back();
    try {
      added.thread = std::thread{[this, &added, fd = client.get()] {
        serve(FileHandle{fd}, hub_, stop_.get());
        added.ended = true;
      }};
      static_cast<void>(client.release());
    } catch (const std::system_error&) {
      clients_.pop_back();
      turn_away(client, "the node cannot start another thread (ulimit -u, ulimit -v)");
    }
  }
}

void ControlServer::reap() {
  for (auto client = clients_.begin(); client != clients_.end();) {
    if (!client->ended) {
      ++client;
      continue;
    }
    client->thread.join();
    client = clients_.erase(client);
  }
}

}  // namespace boato
