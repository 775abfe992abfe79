// SPDX-License-Identifier: Apache-2.0
// `boato access`, and `boato invite` with --list or --withdraw. The authority's key never leaves this
// process.
#include <boato/access.hpp>

#include "node/cli/ask.hpp"
#include "node/cli/grant_arguments.hpp"
#include "node/cli/invitation_list.hpp"
#include "node/cli/invited_devices.hpp"
#include "node/commands/commands.hpp"
#include "node/commands/ticket_commands.hpp"
#include "node/format/rule_json.hpp"
#include "node/host/api/identities.hpp"
#include "node/host/api/issuer_file.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/config/key_print.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <set>
#include <utility>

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

bool signs_grant(const AccessArguments& access) {
  return access.action == "grant" || access.action == "renew" || access.action == "issuer";
}

Result<AccessRule> rule_from(const AccessArguments& access) {
  AccessRule rule{};
  rule.kind = access.action == "deny" ? AccessRule::Kind::deny : AccessRule::Kind::allow;
  if (!signs_grant(access)) return rule;
  auto grant = grant_from(access);
  if (!grant) return grant.error();
  rule.kind = AccessRule::Kind::grant;
  rule.grant = std::move(*grant);
  rule.grant.issues_tickets = access.action == "issuer";
  return rule;
}

Result<Json> ask_access(Client& client, const char* field = nullptr, const std::string& value = {}) {
  Json request{{"do", "access"}};
  if (field != nullptr) request[field] = value;
  // A list of all rules can have tens of megabytes.
  auto items = client.ask(request, std::chrono::seconds{field == nullptr ? 120 : 15});
  if (!items) return items.error();
  return items->empty() ? Json::object() : std::move(items->front());
}

// The device list lacks the hosts that an older release has invited, until they connect.
Result<Json> find_peer_or_invited(Client& client, const AccessArguments& access) {
  // The device may have been invited where no node ran. A node of an older release refuses the request.
  if (const auto invited = read_invited_devices(access.key_file, access.peer))
    std::ignore = send_invited_devices(client, invited->statements);
  auto found = ask_access(client, "find", access.peer);
  if (found || found.error().code != Errc::no_such) return found;
  Identities fitting;
  if (const auto issued = read_invitations(access.key_file))
    for (const IssuedInvitation& one : *issued)
      if (one.name == access.peer) fitting[one.grant.peer] = "invited " + to_text(one.grant.issued);
  if (fitting.size() > 1) return ambiguous_name(access.peer, fitting);
  if (fitting.empty()) return found;
  return ask_access(client, "find", to_text(fitting.begin()->first));
}

// `state` is an earlier answer of the node. A node of release 0.4.0 takes one rule in a request.
bool takes_many_rules(const Json& state) { return state.contains("rules_max"); }

Result<Json> apply_statements(Client& client, const Json& state, const std::string& statements) {
  return ask_access(client, takes_many_rules(state) ? "rules_b64" : "rule_b64", to_base64(statements));
}

Result<Json> ask_for_all_rules(Client& client) {
  auto state = ask_access(client);
  if (state && state->value("partial", false))
    return Error{Errc::not_allowed, "a leaf holds only the rules that it needs: run this at another node"};
  return state;
}

// The overlay has not seen the grant of an unused invitation. It must learn how long that lasts, or it would
// erase the successor too early.
Result<void> present_invitation(Client& client, const Json& found, const std::string& key_file,
                                const PeerId& peer) {
  const auto issued = read_invitations(key_file);
  if (!issued) return issued.error();
  const auto own = std::ranges::find_if(*issued, [&](const IssuedInvitation& one) {
    return one.grant.peer == peer && to_text(one.grant.issuer) == found.value("authority", "");
  });
  if (own == issued->end()) return {};
  const auto applied = apply_statements(client, found, own->signed_grant);
  return applied || applied.error().code == Errc::conflict ? Result<void>{} : applied.error();
}

Result<Json> sign_and_apply(Client& client, const AccessArguments& access, AccessRule rule) {
  const auto found = find_peer_or_invited(client, access);
  if (!found) return found.error();
  const std::string id = found->value("peer", "");
  if (!from_text(id, rule.peer)) return Error{Errc::internal, "the node's answer names no peer"};
  bool is_first_grant = rule.kind == AccessRule::Kind::grant;
  for (const Json& earlier : found->value("rules", Json::array())) {
    rule.issued = std::max(rule.issued, WallTime{Duration{earlier.value("issued_us", std::int64_t{0})}});
    is_first_grant = is_first_grant && earlier.value("rule", "") != "grant";
  }
  const auto statement = sign_rule(access.key_file, found->value("network", ""), rule);
  if (!statement) return statement.error();
  if (const auto applied = apply_statements(client, *found, *statement); !applied) return applied.error();
  if (is_first_grant)
    if (const auto shown = present_invitation(client, *found, access.key_file, rule.peer); !shown)
      return Error{shown.error().code,
                   "the grant is in force, but an unused invitation may outlast it: " + shown.error().detail};
  return ask_access(client, "find", id);
}

Result<Json> name_issuer(Client& client, AccessArguments access, const AccessRule& rule, Report& report) {
  // Any id will do, because the answer names the network and its authority.
  const auto state = ask_access(client, "find", to_text(PeerId{}));
  const auto issuer = state ? prepare_issuer(access, *state, report) : state.error();
  if (!issuer) return issuer.error();
  access.peer = to_text(*issuer);
  return sign_and_apply(client, access, rule);
}

// Empty if the listed rule is no grant, was revoked, or lasts long enough.
std::optional<AccessRule> renewal_of(const Json& old, WallTime expires, bool includes_expired) {
  const auto patterns = [&](const char* right) { return old.value(right, std::vector<std::string>{}); };
  const auto time = [&](const char* key) { return WallTime{Duration{old.value(key, std::int64_t{0})}}; };
  AccessRule rule{.peer = {},
                  .kind = AccessRule::Kind::grant,
                  .grant = {patterns("publish"), patterns("subscribe"), patterns("administer"), expires,
                            old.value("issues_tickets", false)},
                  .issued = time("issued_us")};
  const bool is_revoked =
      rule.grant.publish.empty() && rule.grant.subscribe.empty() && rule.grant.administer.empty();
  if (is_revoked || (time("expires_us") <= access_time_now() && !includes_expired) ||
      time("expires_us") >= expires || !from_text(old.value("peer", ""), rule.peer))
    return std::nullopt;
  return rule;
}

Result<Json> renew_grants(Client& client, const AccessArguments& access, WallTime expires) {
  const bool is_named = !access.peer.empty();
  const auto list = [&] {
    return is_named ? ask_access(client, "find", access.peer) : ask_for_all_rules(client);
  };
  const auto state = list();
  if (!state) return state.error();
  const Json& rules = state->at("rules");
  const auto has_rights = [](const Json& rule) {
    return renewal_of(rule, WallTime::max(), true).has_value();
  };
  if (is_named && std::ranges::none_of(rules, has_rights))
    return Error{Errc::no_such, "'" + printable(access.peer) +
                                    "' has no grant, or it was revoked or erased: use 'boato access grant'"};
  const std::size_t batch_bytes = takes_many_rules(*state) ? std::size_t{128} << 10 : 1;
  std::string batch;
  for (std::size_t i = 0; i < rules.size(); ++i) {
    if (const auto rule = renewal_of(rules[i], expires, is_named || access.expired)) {
      const auto statement = sign_rule(access.key_file, state->value("network", ""), *rule);
      if (!statement) return statement.error();
      batch += *statement;
    }
    if (batch.empty() || (batch.size() < batch_bytes && i + 1 < rules.size())) continue;
    if (auto applied = apply_statements(client, *state, std::exchange(batch, {})); !applied) return applied;
  }
  return list();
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
  if (listing && state.value("partial", false))
    report.say("this leaf holds only the rules of the peers that it deals with: other nodes list all");
  if (report.json()) return;
  if (listing)
    report.out.line(state.contains("authority")
                        ? "authority " + state.value("authority", "")
                        : "no authority: every member that is not denied has all rights");
  if (rows.size() > 1) report.out.write(table(rows));
}

// A host brings its grant into the overlay when it first links. Once that is erased, nothing tells of its
// use.
Result<std::vector<IssuedInvitation>> unused_invitations(Client& client, const std::string& key_file) {
  auto issued = read_invitations(key_file);
  const auto state = issued ? ask_for_all_rules(client) : issued.error();
  if (!state) return state.error();
  std::set<std::string> ruled;
  for (const Json& rule : state->value("rules", Json::array()))
    if (rule.value("rule", "") != "allow") ruled.insert(rule.value("peer", ""));
  const WallTime erased_before{Duration{state->value("erased_before_us", std::int64_t{0})}};
  std::erase_if(*issued, [&](const IssuedInvitation& one) {
    return ruled.contains(to_text(one.grant.peer)) || one.grant.grant.expires < erased_before ||
           to_text(one.grant.issuer) != state->value("authority", "");
  });
  return issued;
}

void print_invitations(const std::vector<IssuedInvitation>& invitations, Report& report) {
  std::vector<std::vector<std::string>> rows{{"NAME", "PEER", "GRANT"}};
  for (const IssuedInvitation& one : invitations) {
    const Json item = rule_json(one.grant, one.name);
    if (report.json()) report.out.line(to_line(item));
    rows.push_back({printable(one.name), to_text(one.grant.peer), grant_words(item)});
  }
  if (!report.json()) report.out.write(table(rows));
}

// Another copy of the authority's key may have invited the device.
Identities unseen_devices_named(Client& client, const std::string& name) {
  const auto items =
      client.ask(Json{{"do", "devices"}, {"name", name}, {"state", "invited"}}, std::chrono::seconds{15});
  Identities fitting;
  if (!items || items->empty()) return fitting;
  for (const Json& device : items->front().at("devices"))
    if (PeerId id;
        from_text(device.value("id", ""), id) && (device.value("name", "") == name || to_text(id) == name))
      fitting[id] = "invited";
  return fitting;
}

Result<PeerId> invitation_named(Client& client, const std::vector<IssuedInvitation>& unused,
                                const std::string& name) {
  Identities fitting = unseen_devices_named(client, name);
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
    const auto id = invitation_named(**client, *unused, name);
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
  if (access.action == "ticket") return print_ticket(access, report);
  if (const auto issuer = access.peer.empty() ? std::nullopt : issuer_in_file(access.peer))
    access.peer = to_text(*issuer);
  if (const std::string usual = authority_key_of(access, config);
      !config.file().empty() && ::access(usual.c_str(), F_OK) == 0)
    access.key_file = usual;
  if (access.key_file.empty() && signs_grant(access))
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
  const auto state = listing                     ? ask_access(client)
                     : access.action == "renew"  ? renew_grants(client, access, rule->grant.expires)
                     : access.action == "issuer" ? name_issuer(client, access, *rule, report)
                     : access.key_file.empty()   ? ask_access(client, access.action.c_str(), access.peer)
                                                 : sign_and_apply(client, access, *rule);
  const Exit left = client.leave(report);
  if (!state) return report.error(state.error());
  print_rules(*state, listing, report);
  return left;
}

}  // namespace boato
