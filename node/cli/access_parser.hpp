// SPDX-License-Identifier: Apache-2.0
// The command line of `boato access`, `init`, `invite` and `join`.
#pragma once

#include "node/cli/arguments.hpp"

#include <CLI/CLI.hpp>

#include <functional>

namespace boato {

inline void add_authority_key(CLI::App& app, AccessArguments& access) {
  app.add_option("--authority-key", access.key_file,
                 "the authority's key (default: authority.key beside the configuration)")
      ->type_name("FILE");
}

inline void add_expiry(CLI::App& app, AccessArguments& access) {
  app.add_option("--expires", access.expires, "a duration such as 30d, or a time (default 365d)")
      ->type_name("WHEN");
}

inline void add_patterns(CLI::App& app, const char* name, std::vector<std::string>& into, const char* what) {
  app.add_option(name, into, what)->type_name("PATTERN")->allow_extra_args(false);
}

inline void add_ticket_rights(CLI::App& app, AccessArguments& access) {
  add_patterns(app, "--publish", access.publish, "topics that the peer may publish to");
  add_patterns(app, "--subscribe", access.subscribe, "topics that it may subscribe to");
}

inline void add_rights(CLI::App& app, AccessArguments& access) {
  add_ticket_rights(app, access);
  add_patterns(app, "--administer", access.administer,
               "topics that it may declare, change and remove, and whose cursors it may delete");
  add_expiry(app, access);
}

inline void add_setup_options(CLI::App& init, CLI::App& invite, CLI::App& join, Arguments& arguments) {
  SetupArguments& setup = arguments.setup;
  init.add_option("--name", setup.names, "node name (default: the host's name)")->type_name("N")->expected(1);
  join.add_option("INVITATION", setup.invitation, "the file or the line from 'boato invite'; '-' is stdin")
      ->required();
  for (CLI::App* app : {&init, &join}) {
    app->add_option("--listen", setup.listen, "address to listen on (0.0.0.0:7470)")
        ->type_name("ADDR")
        ->allow_extra_args(false);
    app->add_option("--data-dir", setup.data_dir, "folder for the identity and the store")->type_name("DIR");
    CLI::Option* run = app->add_flag("--run", setup.run, "then run the node, like 'boato node'");
    app->add_flag("--system", setup.system, "set up the package's service, in /etc/boato and /var/lib/boato")
        ->excludes(run);
  }
  invite.add_option("NAME", setup.names, "the names of the new hosts");
  CLI::Option* list =
      invite.add_flag("--list", setup.list, "list the unused invitations instead")->excludes("NAME");
  CLI::Option* withdraw =
      invite.add_flag("--withdraw", setup.withdraw, "deny the unused invitations with these names or ids")
          ->excludes(list);
  add_rights(invite, arguments.access);
  add_authority_key(invite, arguments.access);
  invite
      .add_option("--seed", setup.seeds,
                  "address or URL to join through (default: this host and other nodes)")
      ->type_name("ADDR")
      ->allow_extra_args(false);
  invite.add_option("--add-seed", setup.added_seeds, "a further address or URL, beside the default ones")
      ->type_name("ADDR")
      ->allow_extra_args(false);
  invite.add_flag("--print", setup.print,
                  "print each invitation as a line, instead of writing NAME.invitation");
  invite.add_flag("--leaf", setup.leaf, "the host is a device that pays only for its own traffic");
  for (const char* other :
       {"--print", "--leaf", "--seed", "--add-seed", "--expires", "--publish", "--subscribe", "--administer"})
    invite.get_option(other)->excludes(list)->excludes(withdraw);
}

// `add_common` adds the options of the actions that need a peer.
inline void add_access_actions(CLI::App& command, AccessArguments& access,
                               const std::function<void(CLI::App*)>& add_common) {
  command.require_subcommand(1);
  const auto rule = [&](const char* name, const char* what) {
    CLI::App* app = command.add_subcommand(name, what);
    app->add_option("PEER", access.peer, "the peer's id or name, or the file of an issuer")->required();
    add_authority_key(*app, access);
    add_common(app);
    return app;
  };
  rule("deny", "close a peer's links everywhere, and refuse its events");
  rule("allow", "let a denied peer in again");
  CLI::App* grant = rule("grant", "replace a peer's grant; one without patterns revokes all rights");
  add_rights(*grant, access);
  CLI::App* renew = command.add_subcommand("renew", "extend every grant that has not expired");
  renew->add_option("PEER", access.peer, "extend only this peer's grant, even if it has expired");
  renew->add_flag("--expired", access.expired,
                  "also extend the expired grants that have not been erased yet");
  add_authority_key(*renew, access);
  add_expiry(*renew, access);
  add_common(renew);
  CLI::App* issuer =
      command.add_subcommand("issuer", "let the holder of a key file issue tickets for some patterns");
  issuer->add_option("FILE", access.issuer_file, "the issuer's key, which is created if it does not exist")
      ->required();
  add_ticket_rights(*issuer, access);
  add_authority_key(*issuer, access);
  add_expiry(*issuer, access);
  add_common(issuer);
  CLI::App* ticket = command.add_subcommand("ticket", "print a ticket that admits a JavaScript peer");
  ticket->add_option("ID", access.peer, "the id that the peer's ticket callback has got")->required();
  ticket->add_option("--issuer", access.issuer_file, "the file of 'boato access issuer'")
      ->type_name("FILE")
      ->required();
  add_ticket_rights(*ticket, access);
  ticket->add_option("--expires", access.expires, "a duration such as 1h, or a time (default 10m)")
      ->type_name("WHEN");
  add_common(command.add_subcommand("ls", "list the denials and grants"));
  command
      .add_subcommand("authority",
                      "print the id of an authority's key, which is created if the file does not exist")
      ->add_option("FILE", access.key_file, "the key file")
      ->required();
}

}  // namespace boato
