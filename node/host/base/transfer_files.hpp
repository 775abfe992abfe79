// SPDX-License-Identifier: Apache-2.0
// Opens the files of backups and exports. A command does that with its user's rights, and the library with
// those of its process. All errors are bad_config.
#pragma once

#include <boato/result.hpp>

#include "node/host/base/durable_files.hpp"
#include "node/util/file_handle.hpp"

#include <functional>
#include <memory>
#include <string>

namespace boato {

enum class TransferKind : std::uint8_t { backup, queue, topic };
using ByteSink = std::function<Result<void>(std::string_view)>;

// A regular file, so it can be read several times.
struct InputFile {
  FileHandle handle;
  std::string name;

  // The path of a backup may be its folder.
  [[nodiscard]] static Result<InputFile> open(TransferKind kind, std::string path);
};

// A file that gets its name in commit(). It replaces only an empty file or one of its own format.
class OutputFile {
 public:
  // The path of a backup is its folder, which is created.
  [[nodiscard]] static Result<OutputFile> open(TransferKind kind, std::string path);

  [[nodiscard]] ByteSink sink() const;
  [[nodiscard]] std::string folder() const;
  // An incomplete file replaces no earlier one: ".incomplete" is added to its name. Returns that name, or
  // else an empty text.
  [[nodiscard]] Result<std::string> commit(bool is_complete);

 private:
  TransferKind kind_{};
  std::string path_;
  std::shared_ptr<NewFile> file_;
};

// An empty `folder` stands for that of temporary files.
[[nodiscard]] Result<FileHandle> open_unnamed_file(std::string folder);

}  // namespace boato
