// SPDX-License-Identifier: Apache-2.0
// `boato init`, `boato invite` and `boato join`. None of them needs a running node.
#include <boato/access.hpp>

#include "node/cli/grant_arguments.hpp"
#include "node/cli/host_setup.hpp"
#include "node/cli/invitation_list.hpp"
#include "node/cli/invitation_seeds.hpp"
#include "node/cli/invited_devices.hpp"
#include "node/commands/commands.hpp"
#include "node/host/api/identities.hpp"
#include "node/host/base/durable_files.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/config/received_keys.hpp"
#include "node/host/config/secrets.hpp"
#include "node/server/socket/control_path.hpp"
#include "node/util/file_text.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/text.hpp"

#include <unistd.h>

#include <set>

namespace boato {
namespace {

constexpr std::size_t invitation_bytes_max = std::size_t{64} << 10;

Result<void> check_host_name(const std::string& name) {
  if (is_node_name(name)) return {};
  return Error{Errc::bad_config,
               "'" + printable(name) + "' is no node name: use at most 64 letters, digits, '.', '_' or '-'"};
}

// Gives the invitation a new identity and its grant.
Result<void> admit_host(Invitation& invitation, const AccessArguments& access,
                        const std::string& authority_key) {
  auto grant = grant_from(access);
  if (!grant) return grant.error();
  if (grant->publish.empty() && grant->subscribe.empty() && grant->administer.empty())
    grant->publish = grant->subscribe = grant->administer = {"#"};
  invitation.identity = fresh_key();
  invitation.stores = !invitation.is_leaf && std::ranges::count(grant->subscribe, "#") > 0;
  auto statement = sign_rule(authority_key, invitation.network,
                             {peer_of(invitation.identity), AccessRule::Kind::grant, *grant});
  if (!statement) return statement.error();
  invitation.grant = std::move(*statement);
  return {};
}

// The key that the node uses, which may have come over a link. The new host needs no previous key.
Result<void> read_current_key(const Config& config, Key32& key) {
  const auto keys = Secrets::make();
  if (!keys) return keys.error();
  if (auto read = (*keys)->read_network_keys(config.text("network.key_file")); !read) return read;
  const std::string& folder = config.text("node.data_dir");
  const auto received = ReceivedKeys::read(::access(folder.c_str(), X_OK) == 0 ? folder : "");
  if (!received) return received.error();
  (*received)->apply_to((*keys)->link);
  key = *(*keys)->link.network_key;
  return {};
}

void warn_of_unused_key(const Key32& key, const std::vector<Json>& nodes, Report& report) {
  const auto uses_key = [print = fingerprint(key)](const Json& node) {
    const auto prints = node.value("key_prints", std::vector<std::string>{});
    return !prints.empty() && prints.front() == print;
  };
  if (!nodes.empty() && std::ranges::none_of(nodes, uses_key))
    report.say("warning: no running node uses the invitation's network key " + fingerprint(key) +
               ": send HUP to this host's node, or invite as a user who can read its data folder");
}

// What all invitations of this overlay have in common.
Result<Invitation> common_invitation(const Arguments& arguments, const Config& config,
                                     const std::string& authority_key, Report& report) {
  Invitation common;
  common.network = config.text("network.name");
  common.authority = config.text("access.authority");
  if (common.authority.empty() || common.authority == "none" || config.text("network.key_file").empty())
    return Error{Errc::bad_config, "this host has no network key or no authority: run 'boato init' first"};
  const auto authority = read_key_file(authority_key, "the authority's key file");
  if (!authority) return authority.error();
  if (to_text(peer_of(*authority)) != common.authority)
    return Error{Errc::bad_config, printable(authority_key) + " is not the key of access.authority"};
  if (const auto read = read_current_key(config, common.network_key); !read) return read.error();
  const std::vector<Json> nodes = running_nodes(config);
  warn_of_unused_key(common.network_key, nodes, report);
  auto seeds = seeds_for_invitation(arguments.setup, config, nodes);
  if (!seeds) return seeds.error();
  common.seeds = std::move(*seeds);
  return common;
}

Result<void> hand_out_invitation(const Invitation& invitation, bool print, Report& report) {
  const std::string file = invitation.name + ".invitation", id = to_text(peer_of(invitation.identity));
  Json item{{"t", "invitation"}, {"name", invitation.name}, {"id", id}, {"seeds", invitation.seeds}};
  item[print ? "line" : "file"] = print ? to_text(invitation) : file;
  if (!print) {
    NewFile written{file};
    written.write(to_text(invitation) + '\n');
    if (!written.create())
      return Error{Errc::bad_config, "cannot write " + file + ": " + std::strerror(errno)};
  }
  report.out.line(report.json() ? to_line(item) : print ? to_text(invitation) : file);
  report.say(invitation.name + " is " + id + ", and joins through " +
             printable(join_texts(invitation.seeds, ", ")));
  return {};
}

Exit finish_setup(const Arguments& arguments, const HostSetup& setup, const Invitation& invitation,
                  Report& report) {
  const std::string file = setup.config_file(), id = to_text(peer_of(invitation.identity));
  if (report.json())
    report.out.line(to_line(Json{{"t", "setup"}, {"name", invitation.name}, {"id", id}, {"config", file}}));
  report.say("wrote " + printable(file) + " for the node " + invitation.name);
  if (!arguments.setup.run) {
    const std::string option =
        arguments.sources.file.empty() ? "" : " --config " + printable(arguments.sources.file);
    report.say("start it with: " +
               (arguments.setup.system ? "systemctl enable --now boato" : "boato" + option + " node"));
    return Exit::done;
  }
  Arguments node = arguments;
  node.sources.file = file;
  const auto config = Config::load(node.sources);
  return config ? run_node(node, *config, report) : report.error(config.error());
}

}  // namespace

Exit run_init(const Arguments& arguments, Report& report) {
  Invitation own;
  std::array<char, 65> host{};
  ::gethostname(host.data(), host.size() - 1);
  own.name = arguments.setup.names.empty() ? host.data() : arguments.setup.names.front();
  own.network = "default";
  own.network_key = fresh_key();
  if (const auto valid = check_host_name(own.name); !valid) return report.error(valid.error());
  const auto setup = HostSetup::plan(arguments);
  if (!setup) return report.error(setup.error());
  if (const auto made = setup->make_folder(); !made) return report.error(made.error());

  const std::string key_file = authority_key_beside(setup->config_file());
  const Key32 authority = fresh_key();
  own.authority = to_text(peer_of(authority));
  if (const auto written = write_key_file(key_file, authority); !written)
    return report.error(written.error());
  auto written = admit_host(own, {}, key_file);
  if (written) written = setup->write(own);
  if (!written) {
    ::unlink(key_file.c_str());
    return report.error(written.error());
  }
  report.say("created " + printable(key_file) + ": it signs invitations and grants, and no node needs it");
  return finish_setup(arguments, *setup, own, report);
}

Exit run_invite(const Arguments& arguments, const Config& config, Report& report) {
  if (arguments.setup.names.empty() && !arguments.setup.list)
    return report.error(Error{Errc::bad_config, "NAME is required"});
  if (arguments.setup.list || arguments.setup.withdraw) return run_invitations(arguments, config, report);
  const std::string key_file = authority_key_of(arguments.access, config);
  auto invitation = common_invitation(arguments, config, key_file, report);
  if (!invitation) return report.error(invitation.error());
  std::set<std::string> names{config.text("node.name")};
  for (const std::string& name : arguments.setup.names) {
    if (const auto valid = check_host_name(name); !valid) return report.error(valid.error());
    if (!names.insert(name).second)
      return report.error(Error{Errc::conflict, "two hosts would have the name " + name});
    if (!arguments.setup.print && ::access((name + ".invitation").c_str(), F_OK) == 0)
      return report.error(Error{Errc::conflict, name + ".invitation exists: use it, or remove it first"});
  }
  std::vector<std::string> devices;
  for (const std::string& name : arguments.setup.names) {
    invitation->name = name;
    invitation->is_leaf = arguments.setup.leaf;
    auto done = admit_host(*invitation, arguments.access, key_file);
    if (done) done = hand_out_invitation(*invitation, arguments.setup.print, report);
    if (!done) announce_invited_devices(config, devices, report);
    if (!done) return report.error(done.error());
    if (const auto recorded = record_invitation(key_file, *invitation, name == arguments.setup.names.back());
        !recorded)
      report.say("warning: 'boato invite --list' will not show it: " + recorded.error().detail);
    if (invitation->is_leaf) devices.push_back(record_invited_device(key_file, *invitation, report));
  }
  announce_invited_devices(config, devices, report);
  const AccessArguments& rights = arguments.access;
  if (rights.publish.empty() && rights.subscribe.empty() && rights.administer.empty())
    report.say("no rights were named, so the invitation gives all rights");
  report.say("an invitation is a secret for one host: run 'boato join' with it there, and then delete it");
  return Exit::done;
}

Exit run_join(const Arguments& arguments, Report& report) {
  const std::string& given = arguments.setup.invitation;
  const bool is_line = given.starts_with(Invitation::prefix) && given.find(':') != std::string::npos;
  const Result<std::string> text = given == "-" ? text_from(STDIN_FILENO, invitation_bytes_max).value_or("")
                                   : is_line    ? given
                                                : read_file(given, invitation_bytes_max);
  if (!text) return report.error(text.error());
  const auto invitation = parse_invitation(*text);
  if (!invitation) return report.error(invitation.error());
  if (const auto rule = read_signed_rule(invitation->grant);
      rule && rule->grant.expires <= std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()))
    return report.error(Error{Errc::not_allowed, "the invitation expired at " + to_text(rule->grant.expires) +
                                                     ": get a new one with 'boato invite'"});
  const auto setup = HostSetup::plan(arguments, &*invitation);
  if (!setup) return report.error(setup.error());
  if (const auto written = setup->write(*invitation); !written) return report.error(written.error());
  if (setup->keeps_outbox())
    report.say("kept the outbox, which the node sends under its new identity; the former files beside " +
               printable(setup->config_file()) + " have the suffix .old");
  return finish_setup(arguments, *setup, *invitation, report);
}

}  // namespace boato
