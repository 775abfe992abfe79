// SPDX-License-Identifier: Apache-2.0
// The command line of `boato backup` and `boato restore`.
#pragma once

#include "node/cli/arguments.hpp"

#include <CLI/CLI.hpp>

namespace boato {

inline void add_backup_options(CLI::App& backup, CLI::App& restore, Arguments& arguments) {
  BackupArguments& given = arguments.backup;
  backup.add_option("DIR", arguments.topic.file, "the folder of the backup; '-' is a pipe")->required();
  backup.add_flag("--verify", given.verify, "check an existing backup instead; it needs no node");
  backup.add_flag("--list", given.list, "check an existing backup, and print its contents");
  restore.add_option("DIR", arguments.topic.file, "the folder or file of the backup; '-' is stdin")
      ->required();
  restore.add_option("--topic", given.topics, "select these topics (default: everything)")
      ->type_name("PATTERN")
      ->allow_extra_args(false);
  restore.add_option("--queue", given.queues, "select these queues")
      ->type_name("PATTERN")
      ->allow_extra_args(false);
  restore.add_option("--place", given.place, "replaces placements that no node matches; TRUE is any node")
      ->type_name("PREDICATE");
}

}  // namespace boato
