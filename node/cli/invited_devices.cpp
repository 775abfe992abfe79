// SPDX-License-Identifier: Apache-2.0
#include "node/cli/invited_devices.hpp"

#include "node/cli/host_setup.hpp"
#include "node/host/api/devices.hpp"
#include "node/host/base/durable_files.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/util/file_text.hpp"
#include "node/util/line_ends.hpp"
#include "node/util/text.hpp"

#include <sys/stat.h>

#include <csignal>
#include <sstream>

namespace boato {
namespace {

constexpr const char* invited_devices_suffix = ".devices";
constexpr const char* invited_device_format = "boato-invited-device-1";

}  // namespace

std::string record_invited_device(const std::string& authority_key, const Invitation& invitation,
                                  const Report& report) {
  const auto grant = read_signed_rule(invitation.grant);
  auto key = read_key_file(authority_key, "the authority's key file");
  if (!key) {
    report.say("warning: 'boato devices' will not list it: " + key.error().detail);
    return {};
  }
  std::string statement = sign_invited_device(*key, invitation.network, {grant->peer, invitation.name},
                                              fingerprint(invitation.network_key), grant->grant.expires);
  ::explicit_bzero(key->data(), key->size());
  const std::string path = authority_key + invited_devices_suffix;
  const bool is_new = ::access(path.c_str(), F_OK) != 0;
  const FileHandle file{::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644)};
  const std::string line =
      std::string{invited_device_format} + ' ' + invitation.name + ' ' + to_base64(statement) + '\n';
  if (file && write_all(file.get(), line) && ::fdatasync(file.get()) == 0 &&
      (!is_new || (::fchmod(file.get(), 0644) == 0 && sync_parent(path))))
    return statement;
  report.say("warning: 'boato devices import' will not know it: cannot write " + path + ": " +
             std::strerror(errno));
  return statement;
}

Result<InvitedDevices> read_invited_devices(const std::string& authority_key, const std::string& name) {
  const std::string path = authority_key + invited_devices_suffix;
  InvitedDevices read;
  if (::access(path.c_str(), F_OK) != 0) return read;
  const auto content = read_file(path, std::size_t{256} << 20);
  if (!content) return content.error();
  std::istringstream lines{with_line_feeds(*content)};
  std::size_t number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    std::string format, invited, encoded;
    std::istringstream{line} >> format >> invited >> encoded;
    if (!name.empty() && invited != name) continue;
    if (auto statement = from_base64(encoded);
        format == invited_device_format && statement && !encoded.empty())
      read.statements.push_back(std::move(*statement));
    else if (read.damage.empty())
      read.damage = path + ':' + std::to_string(number) + ": the line is damaged, or of a later release";
  }
  return read;
}

Result<std::uint64_t> send_invited_devices(Client& client, std::span<const std::string> statements) {
  constexpr std::size_t request_statements_max = 200;
  Result<std::uint64_t> added = std::uint64_t{0};
  while (!statements.empty()) {
    Json encoded = Json::array();
    for (; !statements.empty() && encoded.size() < request_statements_max; statements = statements.subspan(1))
      encoded.push_back(to_base64(statements.front()));
    const auto items =
        client.ask(Json{{"do", "devices"}, {"invited", std::move(encoded)}}, std::chrono::minutes{1});
    // A line of another authority must not keep out the later ones.
    if (!items && items.error().code != Errc::not_allowed) return items.error();
    if (!items) added = items.error();
    if (added && !items->empty()) *added += items->front().value("added", std::uint64_t{0});
  }
  return added;
}

void announce_invited_devices(const Config& config, std::span<const std::string> statements,
                              const Report& report) {
  if (statements.empty()) return;
  Signals signals{SIGINT, SIGTERM};
  const auto client = Client::open_local(config, signals);
  const auto sent = client ? send_invited_devices(**client, statements) : client.error();
  if (sent) return;
  report.say(
      "'boato devices' lists an invited device after 'boato devices import', or after the start of a node "
      "that has the authority's key beside its configuration" +
      (client ? "; this host's node has answered: " + printable(sent.error().detail) : ""));
}

Result<void> import_invited_devices(Peer& peer, const Config& config) {
  if (config.file().empty()) return {};
  const auto read = read_invited_devices(authority_key_beside(config.file()));
  if (!read) return read.error();
  if (const auto added = add_invited_devices(peer, read->statements); !added) return added.error();
  if (!read->damage.empty()) return Error{Errc::bad_config, read->damage};
  return {};
}

}  // namespace boato
