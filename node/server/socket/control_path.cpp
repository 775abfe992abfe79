// SPDX-License-Identifier: Apache-2.0
#include "node/server/socket/control_path.hpp"

#include "node/server/base/socket_user.hpp"
#include "node/util/system_fault.hpp"
#include "node/util/text.hpp"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>

namespace boato {
namespace {

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

bool address_of(const std::string& path, sockaddr_un& address) {
  address = {};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return false;
  std::memcpy(address.sun_path, path.data(), path.size());
  return true;
}

bool owns_alone(uid_t user, const std::string& folder) {
  struct stat facts {};
  return ::stat(folder.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode) && facts.st_uid == user &&
         (facts.st_mode & 022) == 0;
}

// Another user's node is trusted only in a folder where no third user could have put a socket.
FileHandle connect_socket(const std::string& path) {
  sockaddr_un address{};
  if (!address_of(path, address)) return {};
  FileHandle handle{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  if (!handle || ::connect(handle.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return {};
  const std::optional<uid_t> user = user_at(handle.get());
  const bool trusted =
      user && (*user == ::geteuid() || owns_alone(*user, std::filesystem::path{path}.parent_path() / "."));
  return trusted ? std::move(handle) : FileHandle{};
}

// The last one serves a container whose root is read-only.
std::vector<std::string> own_folders() {
  if (const std::string runtime = variable("XDG_RUNTIME_DIR"); !runtime.empty()) return {runtime + "/boato"};
  const std::string temporary = variable("TMPDIR"), name = "/boato-" + std::to_string(::geteuid());
  return {(temporary.empty() ? "/tmp" : temporary) + name, "/dev/shm" + name};
}

// The folder's owner can replace the sockets in it, so the owner must be this user.
Result<void> check_own_folder(const std::string& folder) {
  struct stat facts {};
  if (::lstat(folder.c_str(), &facts) != 0) return system_fault(folder);
  if (!S_ISDIR(facts.st_mode) || facts.st_uid != ::geteuid())
    return Error{Errc::bad_config,
                 folder + " is not a folder of this user; set XDG_RUNTIME_DIR to one that is"};
  if ((facts.st_mode & 077) != 0)
    return Error{Errc::bad_config, folder + " is accessible to other users: chmod 700 " + folder};
  return {};
}

// False, with errno: the folder cannot be created, or is on a read-only volume.
bool make_folder_for_sockets(const std::string& folder, mode_t mode) {
  if (::mkdir(folder.c_str(), mode) == 0) return ::chmod(folder.c_str(), mode) == 0;
  return errno == EEXIST && (::access(folder.c_str(), W_OK) == 0 || errno != EROFS);
}

void add_sockets(const std::string& folder, const std::string& name, std::vector<std::string>& paths) {
  if (!name.empty()) return paths.push_back(folder + '/' + name + ".sock");
  const auto before = static_cast<std::ptrdiff_t>(paths.size());
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator{folder, failed})
    if (entry.path().extension() == ".sock") paths.push_back(entry.path());
  std::sort(paths.begin() + before, paths.end());
}

std::vector<std::string> control_sockets(const Config& config) {
  if (const std::string path = variable("BOATO_SOCKET"); !path.empty()) return {path};
  std::vector<std::string> paths;
  for (const std::string& folder : own_folders())
    if (check_own_folder(folder)) add_sockets(folder, config.text("node.name"), paths);
  add_sockets(config.text("node.system_dir"), config.text("node.name"), paths);
  return paths;
}

}  // namespace

bool is_node_name(std::string_view name) {
  const bool letters = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
  return letters && !name.empty() && name.size() <= 64 && name.front() != '.';
}

Result<std::string> control_path(const Config& config, std::string_view name) {
  if (const std::string path = variable("BOATO_SOCKET"); !path.empty()) return path;
  const std::string file = '/' + std::string{name} + ".sock";
  if (!config.text("node.socket_group").empty()) {
    const std::string& folder = config.text("node.system_dir");
    if (make_folder_for_sockets(folder, 0755) || !is_volume_unwritable(errno)) {
      if (owns_alone(::geteuid(), folder)) return folder + file;
      return Error{Errc::bad_config,
                   "node.system_dir: " + folder + " must be a folder that only this user can write to"};
    }
  }
  std::optional<Error> first_fault;
  for (const std::string& folder : own_folders()) {
    if (make_folder_for_sockets(folder, 0700)) {
      if (const auto own = check_own_folder(folder); !own) return own.error();
      return folder + file;
    }
    if (!first_fault) first_fault = system_fault("cannot use the folder for control sockets, " + folder);
    if (!is_volume_unwritable(cause_of(*first_fault))) break;
  }
  return *first_fault;
}

Result<FileHandle> connect_control(const Config& config) {
  const std::string& name = config.text("node.name");
  std::string forbidden;
  for (const std::string& path : control_sockets(config)) {
    if (FileHandle handle = connect_socket(path)) return handle;
    if (::access(path.c_str(), W_OK) != 0 && errno == EACCES) forbidden = path;
  }
  if (!forbidden.empty())
    return Error{Errc::closed, "this user may not use the node at " + printable(forbidden) +
                                   ": add the user to that socket's group and log in again"};
  return Error{
      Errc::closed,
      (name.empty() ? "no node of this user" : "no node named " + printable(name)) +
          " answers on this host: start one with 'boato node', or join an overlay with --join HOST:PORT"};
}

NodeFinder::NodeFinder(const Config& config, bool unnamed)
    : config_{config}, known_{control_sockets(config)}, unnamed_{unnamed} {
  const auto first = std::ranges::find_if(
      known_, [](const std::string& path) { return static_cast<bool>(connect_socket(path)); });
  if (first != known_.end()) path_ = *first;
}

FileHandle NodeFinder::connect() const {
  for (const std::string& path : control_sockets(config_))
    if (path == path_ || (unnamed_ && std::ranges::count(known_, path) == 0))
      if (FileHandle handle = connect_socket(path)) return handle;
  return {};
}

}  // namespace boato
