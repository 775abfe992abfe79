// SPDX-License-Identifier: Apache-2.0
// Writes the files with which a node starts: its configuration, its keys and its grant.
#pragma once

#include "node/cli/arguments.hpp"
#include "node/cli/invitation.hpp"

#include <sys/types.h>

#include <filesystem>
#include <optional>

namespace boato {

// Where `boato init` keeps the authority's key: beside the configuration.
[[nodiscard]] std::string authority_key_beside(const std::string& config_file);

class HostSetup {
 public:
  // Chooses the paths, and checks that it would overwrite nothing. A new `invitation` may replace the setup
  // of a device, which keeps its outbox. Errors: bad_config, conflict.
  [[nodiscard]] static Result<HostSetup> plan(const Arguments& arguments,
                                              const Invitation* invitation = nullptr);

  [[nodiscard]] std::string config_file() const { return config_; }
  [[nodiscard]] bool keeps_outbox() const { return keeps_outbox_; }
  [[nodiscard]] Result<void> make_folder() const;
  // The configuration comes last. After a failure, no file of this call is left. Errors: bad_config.
  [[nodiscard]] Result<void> write(const Invitation& invitation) const;

 private:
  struct Owner {
    uid_t user = 0;
    gid_t group = 0;
  };

  [[nodiscard]] std::filesystem::path key_file() const { return config_.parent_path() / "network.key"; }
  [[nodiscard]] Result<void> choose_paths(const Arguments& arguments);
  [[nodiscard]] Result<void> check_unused() const;
  [[nodiscard]] bool renews_device(const Invitation& invitation) const;
  [[nodiscard]] Result<void> set_aside_settings() const;
  [[nodiscard]] Result<void> write_files(const Invitation& invitation) const;
  [[nodiscard]] std::string config_text(const Invitation& invitation) const;

  std::filesystem::path config_, data_;
  std::vector<std::string> listen_;
  std::optional<Owner> service_;  // the user of the system node
  bool keeps_outbox_ = false;
};

}  // namespace boato
