// SPDX-License-Identifier: Apache-2.0
#include "node/commands/ticket_commands.hpp"

#include "node/cli/grant_arguments.hpp"
#include "node/host/api/issuer_file.hpp"
#include "node/util/printable.hpp"

namespace boato {

Exit print_ticket(AccessArguments access, Report& report) {
  PeerId holder;
  if (!from_text(access.peer, holder))
    return report.error(
        Error{Errc::bad_config,
              "'" + printable(access.peer) + "' is not a peer's id: the ticket callback gets that id"});
  if (access.expires.empty()) access.expires = "10m";
  const auto grant = grant_from(access);
  const auto ticket = grant ? issue_ticket(access.issuer_file, holder, *grant) : grant.error();
  if (!ticket) return report.error(ticket.error());
  report.out.line(report.json() ? to_line(Json{{"t", "ticket"}, {"ticket", *ticket}}) : *ticket);
  return Exit::done;
}

Result<PeerId> prepare_issuer(const AccessArguments& access, const Json& state, Report& report) {
  PeerId authority;
  if (!from_text(state.value("authority", ""), authority))
    return Error{Errc::not_allowed, "tickets need an overlay with an authority (access.authority)"};
  if (access.publish.empty() && access.subscribe.empty())
    return Error{Errc::bad_config,
                 "an issuer needs --publish or --subscribe; 'access deny' ends its tickets"};
  const auto issuer = open_issuer_file(access.issuer_file, authority, state.value("network", ""));
  if (!issuer) return issuer.error();
  if (issuer->is_new)
    report.say("created " + printable(access.issuer_file) +
               ": it is a secret of the server that issues tickets, and never goes into a page");
  return issuer->id;
}

}  // namespace boato
