// SPDX-License-Identifier: Apache-2.0
// `boato access`, and `boato invite` with --list or --withdraw. The authority's key never leaves this
// process.
#include <boato/access.hpp>

#include "node/cli/ask.hpp"
#include "node/cli/grant_arguments.hpp"
#include "node/cli/invitation_list.hpp"
#include "node/commands/commands.hpp"
#include "node/format/rule_json.hpp"
#include "node/host/api/identities.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/config/key_print.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <unistd.h>

#include <csignal>
#include <set>

namespace boato {
namespace {

WallTime access_time_now() {
  return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
}

Exit show_authority(const std::string& file, Report& report) {
  if (::access(file.c_str(), F_OK) != 0) {
    if (const auto written = write_key_file(file, fresh_key()); !written)
      return report.error(written.error());
    report.say("created " + printable(file) +
               ": keep it away from the nodes, and set access.authority to this id on each");
  }
  const auto key = read_key_file(file, "the authority's key file");
  if (!key) return report.error(key.error());
  const std::string id = to_text(peer_of(*key));
  report.out.line(report.json() ? to_line(Json{{"t", "authority"}, {"id", id}}) : id);
  return Exit::done;
}

Result<AccessRule> rule_from(const AccessArguments& access) {
  AccessRule rule{};
  rule.kind = access.action == "deny" ? AccessRule::Kind::deny : AccessRule::Kind::allow;
  if (access.action != "grant" && access.action != "renew") return rule;
  auto grant = grant_from(access);
  if (!grant) return grant.error();
  rule.kind = AccessRule::Kind::grant;
  rule.grant = std::move(*grant);
  return rule;
}

Result<Json> ask_access(Client& client, const char* field = nullptr, const std::string& value = {}) {
  Json request{{"do", "access"}};
  if (field != nullptr) request[field] = value;
  auto items = client.ask(request, std::chrono::seconds{15});
  if (!items) return items.error();
  return items->empty() ? Json::object() : std::move(items->front());
}

Result<Json> sign_and_apply(Client& client, const AccessArguments& access, AccessRule rule) {
  const auto found = ask_access(client, "find", access.peer);
  if (!found) return found.error();
  const std::string id = found->value("peer", "");
  if (!from_text(id, rule.peer)) return Error{Errc::internal, "the node's answer names no peer"};
  for (const Json& earlier : found->value("rules", Json::array()))
    rule.issued = std::max(rule.issued, WallTime{Duration{earlier.value("issued_us", std::int64_t{0})}});
  const auto statement = sign_rule(access.key_file, found->value("network", ""), rule);
  if (!statement) return statement.error();
  if (const auto applied = ask_access(client, "rule_b64", to_base64(*statement)); !applied)
    return applied.error();
  return ask_access(client, "find", id);
}

// A grant that has expired or was revoked stays as it is.
Result<Json> renew_grants(Client& client, const AccessArguments& access, WallTime expires) {
  const auto state = ask_access(client);
  if (!state) return state.error();
  for (const Json& old : state->value("rules", Json::array())) {
    const auto patterns = [&](const char* right) { return old.value(right, std::vector<std::string>{}); };
    const auto time = [&](const char* key) { return WallTime{Duration{old.value(key, std::int64_t{0})}}; };
    AccessRule rule{.peer = {},
                    .kind = AccessRule::Kind::grant,
                    .grant = {patterns("publish"), patterns("subscribe"), patterns("administer"), expires},
                    .issued = time("issued_us")};
    const bool is_revoked =
        rule.grant.publish.empty() && rule.grant.subscribe.empty() && rule.grant.administer.empty();
    if (is_revoked || time("expires_us") <= access_time_now() || time("expires_us") >= expires ||
        !from_text(old.value("peer", ""), rule.peer))
      continue;
    const auto statement = sign_rule(access.key_file, state->value("network", ""), rule);
    const auto applied =
        statement ? ask_access(client, "rule_b64", to_base64(*statement)) : statement.error();
    if (!applied) return applied;
  }
  return ask_access(client);
}

// `boato access ls` leaves out the peers that were allowed again.
void print_rules(const Json& state, bool listing, Report& report) {
  std::vector<std::vector<std::string>> rows{{"PEER", "NAME", "RULE", ""}};
  for (const Json& rule : state.value("rules", Json::array())) {
    if (listing && rule.value("rule", "") == "allow") continue;
    if (report.json()) report.out.line(to_line(rule));
    const std::string name = printable(rule.value("name", ""));
    rows.push_back(
        {rule.value("peer", ""), name.empty() ? "-" : name, rule.value("rule", ""), grant_words(rule)});
  }
  if (report.json()) return;
  if (listing)
    report.out.line(state.contains("authority")
                        ? "authority " + state.value("authority", "")
                        : "no authority: every member that is not denied has all rights");
  if (rows.size() > 1) report.out.write(table(rows));
}

// A host brings its grant into the overlay when it first links.
Result<std::vector<IssuedInvitation>> unused_invitations(Client& client, const std::string& key_file) {
  auto issued = read_invitations(key_file);
  const auto state = issued ? ask_access(client) : issued.error();
  if (!state) return state.error();
  std::set<std::string> ruled;
  for (const Json& rule : state->value("rules", Json::array()))
    if (rule.value("rule", "") != "allow") ruled.insert(rule.value("peer", ""));
  std::erase_if(*issued, [&](const IssuedInvitation& one) {
    return ruled.contains(to_text(one.grant.peer)) ||
           to_text(one.grant.issuer) != state->value("authority", "");
  });
  return issued;
}

void print_invitations(const std::vector<IssuedInvitation>& invitations, Report& report) {
  std::vector<std::vector<std::string>> rows{{"NAME", "PEER", "GRANT"}};
  for (const auto& [name, grant] : invitations) {
    const Json item = rule_json(grant, name);
    if (report.json()) report.out.line(to_line(item));
    rows.push_back({printable(name), to_text(grant.peer), grant_words(item)});
  }
  if (!report.json()) report.out.write(table(rows));
}

Result<PeerId> invitation_named(const std::vector<IssuedInvitation>& unused, const std::string& name) {
  Identities fitting;
  for (const IssuedInvitation& one : unused)
    if (one.name == name || to_text(one.grant.peer) == name)
      fitting[one.grant.peer] = "invited " + to_text(one.grant.issued);
  if (fitting.size() > 1) return ambiguous_name(name, fitting);
  if (fitting.empty())
    return Error{Errc::no_such, "there is no unused invitation for '" + printable(name) +
                                    "': 'boato access deny' shuts out a host that has joined"};
  return fitting.begin()->first;
}

}  // namespace

Exit run_invitations(const Arguments& arguments, const Config& config, Report& report) {
  AccessArguments access{.key_file = authority_key_of(arguments.access, config)};
  Signals signals{SIGINT, SIGTERM};
  const auto client = Client::open(config, false, signals);
  const auto unused = client ? unused_invitations(**client, access.key_file) : client.error();
  if (!unused) return report.error(unused.error());
  if (arguments.setup.list) print_invitations(*unused, report);
  std::set<PeerId> withdrawn;
  for (const std::string& name : arguments.setup.names) {
    const auto id = invitation_named(*unused, name);
    if (!id) return report.error(id.error());
    withdrawn.insert(*id);
  }
  for (const PeerId& id : withdrawn) {
    access.peer = to_text(id);
    const auto state = sign_and_apply(**client, access, {id, AccessRule::Kind::deny});
    if (!state) return report.error(state.error());
    print_rules(*state, false, report);
  }
  if (!withdrawn.empty())
    report.say("an invitation holds the network key: rotate that if a stranger may have it");
  return (*client)->leave(report);
}

Exit run_access(const Arguments& arguments, const Config& config, Report& report) {
  AccessArguments access = arguments.access;
  if (access.action == "authority") return show_authority(access.key_file, report);
  if (const std::string usual = authority_key_of(access, config);
      !config.file().empty() && ::access(usual.c_str(), F_OK) == 0)
    access.key_file = usual;
  if (access.key_file.empty() && (access.action == "grant" || access.action == "renew"))
    return report.error(
        Error{Errc::bad_config,
              "--authority-key is required, because no authority.key lies beside the configuration"});
  const auto rule = rule_from(access);
  if (!rule) return report.error(rule.error());
  Signals signals{SIGINT, SIGTERM};
  const auto opened = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!opened) return report.error(opened.error());
  Client& client = **opened;
  const bool listing = access.action == "ls";
  const auto state = listing                    ? ask_access(client)
                     : access.action == "renew" ? renew_grants(client, access, rule->grant.expires)
                     : access.key_file.empty()  ? ask_access(client, access.action.c_str(), access.peer)
                                                : sign_and_apply(client, access, *rule);
  const Exit left = client.leave(report);
  if (!state) return report.error(state.error());
  print_rules(*state, listing, report);
  return left;
}

}  // namespace boato
