// SPDX-License-Identifier: Apache-2.0
#include "node/server/socket/control_server.hpp"

#include "node/server/base/socket_user.hpp"
#include "node/server/socket/control_path.hpp"
#include "node/util/json.hpp"
#include "node/util/printable.hpp"
#include "node/util/system_fault.hpp"
#include "node/util/units.hpp"

#include <grp.h>

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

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

Result<void> give_to_group(const std::string& path, const std::string& name) {
  const group* found = ::getgrnam(name.c_str());
  const std::optional<std::uint64_t> id = found != nullptr ? found->gr_gid : parse_count(name);
  if (!id) return Error{Errc::bad_config, "node.socket_group: there is no group " + printable(name)};
  if (::lchown(path.c_str(), static_cast<uid_t>(-1), static_cast<gid_t>(*id)) == 0) return {};
  return Error{Errc::bad_config,
               "node.socket_group: the node's user must be a member of the group " + printable(name)};
}

constexpr const char* no_descriptors = "the node has run out of file descriptors (ulimit -n)";

bool has_descriptors_for_a_client() {
  std::array<FileHandle, ClientScheduler::descriptors_per_client> probes;
  return std::ranges::all_of(probes, [](FileHandle& probe) {
    return static_cast<bool>(probe = FileHandle{::eventfd(0, EFD_CLOEXEC)});
  });
}

void turn_away(const FileHandle& client, const std::string& reason) {
  pollfd request{client.get(), POLLIN, 0};
  ::poll(&request, 1, 100);  // a client whose request cannot be sent would not read the reason
  const Json error{{"t", "error"}, {"code", "would_block"}, {"detail", reason + "; try again later"}};
  const std::string line = to_line(Json{{"id", 0}, {"done", true}, {"item", error}}) + '\n';
  static_cast<void>(::send(client.get(), line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
}

}  // namespace

Result<std::unique_ptr<ControlServer>> ControlServer::start(const Config& config, Hub& hub) {
  const std::string& name = hub.peer().name();
  std::unique_ptr<ControlServer> server{new ControlServer};
  const auto path = control_path(config, name);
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
  server->spare_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
  if (!server->listener_ ||
      ::bind(server->listener_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    return system_fault("cannot create the control socket " + *path);
  }
  server->path_ = *path;
  ::lstat(path->c_str(), &server->socket_file_);
  server->shared_ = !config.text("node.socket_group").empty();
  if (server->shared_)
    if (const auto given = give_to_group(*path, config.text("node.socket_group")); !given)
      return given.error();
  if (::chmod(path->c_str(), server->shared_ ? 0660 : 0600) != 0 ||
      ::listen(server->listener_.get(), clients_max) != 0) {
    return Error{Errc::bad_config, "cannot open the control socket " + *path + ": " + std::strerror(errno)};
  }
  auto loop = Loop::make();
  if (!loop) return Error{Errc::bad_config, no_descriptors};
  server->scheduler_ = std::make_unique<ClientScheduler>(
      hub, std::move(loop), server->listener_.get(),
      [raw = server.get()](ClientScheduler& scheduler) { raw->accept_client(scheduler); });
  return server;
}

ControlServer::~ControlServer() {
  scheduler_.reset();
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
  if (client)
    turn_away(client, no_descriptors);
  else
    ::poll(nullptr, 0, 10);  // the connection stays in the queue: rest instead of spinning
  client.close();
  spare_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
}

void ControlServer::accept_client(ClientScheduler& scheduler) {
  FileHandle client{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)};
  if (!client && (errno == EMFILE || errno == ENFILE)) return refuse_for_descriptors();
  if (!client || !(shared_ || same_user_or_root(client.get()))) return;
  const bool full = scheduler.clients() >= clients_max;
  if (!full && has_descriptors_for_a_client()) return scheduler.add(std::move(client));
  scheduler.run_on_worker([refused = std::make_shared<FileHandle>(std::move(client)), full] {
    turn_away(*refused, full ? "the node has reached its limit of 2048 clients" : no_descriptors);
  });
}

}  // namespace boato
