// SPDX-License-Identifier: Apache-2.0
#include "node/cli/host_setup.hpp"

#include "node/host/base/addresses.hpp"
#include "node/host/base/durable_files.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/storage/device_store.hpp"
#include "node/util/file_text.hpp"
#include "node/util/json.hpp"
#include "node/util/line_ends.hpp"
#include "node/util/text.hpp"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sstream>

namespace boato {
namespace {

namespace fs = std::filesystem;

// An XDG folder, or its default below the home folder. Empty if neither is known.
fs::path user_folder(const char* variable, const char* below_home) {
  if (const char* folder = std::getenv(variable); folder != nullptr && *folder != 0) return folder;
  const char* home = std::getenv("HOME");
  return home != nullptr && *home != 0 ? fs::path{home} / below_home : fs::path{};
}

bool is_present(const fs::path& path) {
  std::error_code unknown;
  return fs::exists(fs::symlink_status(path, unknown));
}

// The package's file has only comments and empty tables.
bool has_settings(const fs::path& config) {
  if (!is_present(config)) return false;
  std::istringstream lines{with_line_feeds(text_of_file(config).value_or("unreadable"))};
  for (std::string line; std::getline(lines, line);) {
    line.resize(std::min(line.find('#'), line.size()));
    const std::size_t first = line.find_first_not_of(" \t\r");
    if (first != std::string::npos && (line[first] != '[' || line.find("topics") != std::string::npos))
      return true;
  }
  return false;
}

Error setup_failure(const fs::path& path) {
  return {Errc::bad_config, "cannot write " + printable(path.string()) + ": " + std::strerror(errno)};
}

}  // namespace

std::string authority_key_beside(const std::string& config_file) {
  return fs::path{config_file}.parent_path() / "authority.key";
}

Result<HostSetup> HostSetup::plan(const Arguments& arguments, const Invitation* invitation) {
  HostSetup setup;
  setup.listen_ =
      arguments.setup.listen.empty() ? std::vector<std::string>{"0.0.0.0:7470"} : arguments.setup.listen;
  for (const std::string& address : setup.listen_)
    if (const auto endpoint = parse_endpoint(address); !endpoint)
      return Error{Errc::bad_config, "--listen: " + endpoint.error().detail};
  if (const auto chosen = setup.choose_paths(arguments); !chosen) return chosen.error();
  // The store of a running node cannot be examined.
  if (invitation != nullptr && !invitation->stores && is_present(setup.data_ / "store"))
    if (const auto folder = DataFolder::open(setup.data_); !folder)
      return Error{Errc::conflict, folder.error().detail + "; stop the device's node before it joins again"};
  setup.keeps_outbox_ = invitation != nullptr && setup.renews_device(*invitation);
  if (const auto unused = setup.check_unused(); !unused && !setup.keeps_outbox_) return unused.error();
  return setup;
}

Result<void> HostSetup::choose_paths(const Arguments& arguments) {
  const char* variable = std::getenv("BOATO_CONFIG");
  config_ = arguments.sources.file.empty() && variable != nullptr ? variable : arguments.sources.file;
  data_ = arguments.setup.data_dir;
  fs::path usual_data = config_.parent_path() / "data";
  if (arguments.setup.system) {
    const passwd* user = ::getpwnam("boato");
    if (user == nullptr || ::geteuid() != 0)
      return Error{Errc::bad_config, "--system needs root, and the user boato that the package creates"};
    service_ = Owner{user->pw_uid, user->pw_gid};
    if (config_.empty()) config_ = "/etc/boato/boato.toml";
    usual_data = "/var/lib/boato";
  } else if (config_.empty()) {
    const fs::path settings = user_folder("XDG_CONFIG_HOME", ".config"),
                   state = user_folder("XDG_STATE_HOME", ".local/state");
    if (settings.empty() || state.empty())
      return Error{Errc::bad_config, "HOME is not set: name the file with --config"};
    config_ = settings / "boato/boato.toml";
    usual_data = state / "boato/node";
  }
  std::error_code unknown;
  config_ = fs::absolute(config_, unknown);
  data_ = fs::absolute(data_.empty() ? usual_data : data_, unknown);
  if (unknown || !is_text(config_.string()) || !is_text(data_.string()))
    return Error{Errc::bad_config, "the paths of the configuration and the data folder must be valid UTF-8"};
  return {};
}

Result<void> HostSetup::check_unused() const {
  const auto in_use = [](const fs::path& path) {
    return Error{Errc::conflict, printable(path.string()) +
                                     " exists, so this host is set up already: remove it, or "
                                     "choose other paths with --config and --data-dir"};
  };
  if (has_settings(config_)) return in_use(config_);
  for (const fs::path& path : {key_file(), data_ / "identity", data_ / "access"})
    if (is_present(path)) return in_use(path);
  return {};
}

// The same invitation is accepted again only if its setup was interrupted.
bool HostSetup::renews_device(const Invitation& invitation) const {
  const auto identity = read_key_file(data_ / "identity", "the identity file");
  return !invitation.stores && !(identity && *identity == invitation.identity && has_settings(config_)) &&
         holds_only_outboxes(data_ / "store");
}

Result<void> HostSetup::set_aside_settings() const {
  for (const fs::path& path : {config_, key_file()}) {
    std::string kept = path.string() + ".old";
    for (int n = 2; is_present(kept); ++n) kept = path.string() + ".old" + std::to_string(n);
    if (is_present(path) && ::rename(path.c_str(), kept.c_str()) != 0) return setup_failure(path);
  }
  return {};
}

Result<void> HostSetup::make_folder() const {
  if (!boato::make_folder(config_.parent_path())) return setup_failure(config_.parent_path());
  // The members of the group boato read the configuration to find their node.
  if (service_ && ::chmod(config_.parent_path().c_str(), 0755) != 0)
    return setup_failure(config_.parent_path());
  return {};
}

// A JSON string or list is a TOML value too.
std::string HostSetup::config_text(const Invitation& invitation) const {
  const auto line = [](const char* key, const Json& value) { return key + (" = " + to_line(value)) + '\n'; };
  return "# The configuration of boato on this host. 'boato config default' lists all keys.\n\n[node]\n" +
         line("name", invitation.name) + line("data_dir", data_.string()) +
         line("storage", invitation.stores) + (invitation.is_leaf ? line("leaf", true) : "") +
         "\n[network]\n" + line("name", invitation.network) + line("key_file", key_file().string()) +
         line("listen", listen_) + line("join", invitation.seeds) + "\n[access]\n" +
         line("authority", invitation.authority);
}

Result<void> HostSetup::write_files(const Invitation& invitation) const {
  if (auto made = make_folder(); !made) return made;
  const auto folder = DataFolder::open(data_);
  if (!folder) return folder.error();
  if (keeps_outbox_) {
    if (auto moved = set_aside_settings(); !moved) return moved;
    if (auto replaced = folder->replace_identity(invitation.identity); !replaced) return replaced;
  }
  if (auto written = write_key_file(key_file(), invitation.network_key); !written) return written;
  if (const auto identity = folder->identity(invitation.identity); !identity) return identity.error();
  ::unlink((data_ / "access.journal").c_str());
  if (auto written = replace_file(data_ / "access", "boato-access-1\n" + invitation.grant); !written)
    return written;
  for (const fs::path& path : {key_file(), data_, data_ / "lock", data_ / "identity", data_ / "access"})
    if (service_ && ::lchown(path.c_str(), service_->user, service_->group) != 0) return setup_failure(path);
  NewFile config{config_};
  config.write(config_text(invitation));
  if (!config.replace() || ::chmod(config_.c_str(), 0644) != 0) return setup_failure(config_);
  return {};
}

Result<void> HostSetup::write(const Invitation& invitation) const {
  auto written = write_files(invitation);
  if (!written && !keeps_outbox_)
    for (const fs::path& path : {key_file(), data_ / "identity", data_ / "access"}) ::unlink(path.c_str());
  return written;
}

}  // namespace boato
