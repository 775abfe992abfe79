// SPDX-License-Identifier: Apache-2.0
// The command line of `boato access`.
#pragma once

#include "node/cli/arguments.hpp"

#include <CLI/CLI.hpp>

#include <functional>

namespace boato {

// `add_common` adds the options of the actions that need a peer.
inline void add_access_actions(CLI::App& command, AccessArguments& access,
                               const std::function<void(CLI::App*)>& add_common) {
  command.require_subcommand(1);
  const auto rule = [&](const char* name, const char* what) {
    CLI::App* app = command.add_subcommand(name, what);
    app->add_option("PEER", access.peer, "the peer's id or name")->required();
    app->add_option("--authority-key", access.key_file,
                    "sign the rule with this key of the overlay's authority")
        ->type_name("FILE");
    add_common(app);
    return app;
  };
  rule("deny", "close a peer's links everywhere, and refuse its events");
  rule("allow", "let a denied peer in again");
  CLI::App* grant = rule("grant", "replace a peer's grant; one without patterns revokes all rights");
  grant->get_option("--authority-key")->required();
  const auto patterns = [&](const char* name, std::vector<std::string>& into, const char* what) {
    grant->add_option(name, into, what)->type_name("PATTERN")->allow_extra_args(false);
  };
  patterns("--publish", access.publish, "topics that the peer may publish to");
  patterns("--subscribe", access.subscribe, "topics that it may subscribe to");
  patterns("--administer", access.administer,
           "topics that it may declare, change and remove, and whose cursors it may delete");
  CLI::App* renew = command.add_subcommand("renew", "extend every grant that has not expired");
  renew->add_option("--authority-key", access.key_file, "the authority's key file")
      ->type_name("FILE")
      ->required();
  add_common(renew);
  for (CLI::App* app : {grant, renew})
    app->add_option("--expires", access.expires, "a duration such as 30d, or a time (default 365d)")
        ->type_name("WHEN");
  add_common(command.add_subcommand("ls", "list the denials and grants"));
  command
      .add_subcommand("authority",
                      "print the id of an authority's key, which is created if the file does not exist")
      ->add_option("FILE", access.key_file, "the key file")
      ->required();
}

}  // namespace boato
