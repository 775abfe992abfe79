// SPDX-License-Identifier: Apache-2.0
// The file of a backup, restore, export or import. The command opens it, so the node needs no right to it.
// The path "-" is stdin or stdout.
#pragma once

#include "node/cli/client.hpp"
#include "node/host/base/transfer_files.hpp"

namespace boato {

// A pipe is copied to a temporary file, because all of it is checked before its use. Errors: bad_config.
[[nodiscard]] Result<InputFile> open_transfer_input(TransferKind kind, const std::string& path);

class TransferFile {
 public:
  // Errors: bad_config.
  [[nodiscard]] Result<void> open_input(TransferKind kind, const std::string& path);
  [[nodiscard]] Result<void> open_output(TransferKind kind, const std::string& path);

  // Runs a `transfer` request on the file, and returns its last item. `on_item` gets the earlier ones.
  // Errors: those of the request and of the file; closed, also after a signal, which stays pending.
  [[nodiscard]] Result<Json> transfer(Client& client, const Signals& signals, Json request,
                                      const std::function<void(const Json&)>& on_item);
  // See OutputFile::commit.
  [[nodiscard]] Result<std::string> commit(bool is_complete) {
    return output_ ? output_->commit(is_complete) : std::string{};
  }

 private:
  [[nodiscard]] Result<void> copy_some(const Signals& signals);

  std::string name_;
  std::vector<FileHandle> for_node_;
  FileHandle from_node_;  // until its end
  std::optional<OutputFile> output_;
};

}  // namespace boato
