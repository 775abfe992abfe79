// SPDX-License-Identifier: Apache-2.0
#include "node/cli/guest_state.hpp"

#include "node/host/base/durable_files.hpp"
#include "node/host/config/received_keys.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>

namespace boato {
namespace {

constexpr int guest_folders_max = 64;

// The XDG specification says to ignore relative paths. Empty: there is no such folder.
std::string state_home() {
  const char* state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && *state == '/') return state;
  const char* home = std::getenv("HOME");
  return home != nullptr && *home == '/' ? std::string{home} + "/.local/state" : std::string{};
}

}  // namespace

std::optional<GuestState> GuestState::claim() {
  const std::string home = state_home();
  for (int n = 0; n < guest_folders_max && !home.empty(); ++n) {
    auto folder = DataFolder::open(home + "/boato/guest-" + std::to_string(n));
    if (!folder) continue;
    GuestState state{std::move(*folder)};
    if (state.begin_run()) return state;
  }
  return std::nullopt;
}

// The host's name and the folder's inode.
std::string GuestState::location() const {
  std::array<char, 256> host{};
  struct stat info {};
  if (::gethostname(host.data(), host.size() - 1) != 0 || ::stat(folder_.path().c_str(), &info) != 0)
    return {};
  return std::string{host.data()} + ' ' + std::to_string(info.st_ino);
}

// Removes the marker, and the key unless the marker was valid. False: the folder cannot be changed.
bool GuestState::begin_run() const {
  std::string marker;
  std::ifstream file{marker_path()};
  std::getline(file, marker);
  std::error_code error;
  std::filesystem::remove(marker_path(), error);
  if (!error && (marker.empty() || marker != location())) std::filesystem::remove_all(data_dir(), error);
  return !error;
}

// A failed write only costs the next run its key.
// A guest that stores keys of its own replaces the link, and not the node's file.
void GuestState::share_received_keys(const std::string& node_folder) const {
  std::error_code ignored;
  const std::string own = received_keys_path(data_dir());
  const std::string shared = std::filesystem::absolute(received_keys_path(node_folder), ignored);
  const bool shares = !node_folder.empty() && ::access(shared.c_str(), R_OK) == 0 && make_folder(data_dir());
  if (shares || std::filesystem::is_symlink(own, ignored)) std::filesystem::remove(own, ignored);
  if (shares) std::filesystem::create_symlink(shared, own, ignored);
}

void GuestState::mark_clean() const { std::ofstream{marker_path()} << location() << '\n'; }

}  // namespace boato
