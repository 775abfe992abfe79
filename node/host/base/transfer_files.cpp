// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/transfer_files.hpp"

#include "node/host/base/transfer_formats.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <span>

namespace boato {
namespace {

constexpr const char* backup_in_folder = "/overlay.backup";

Error transfer_file_error(const std::string& path, const char* what, int error) {
  return {Errc::bad_config, path + ' ' + what + ": " + std::strerror(error)};
}

Result<void> check_transfer_path(const std::string& path) {
  if (!path.empty() && path.find('\0') == std::string::npos) return {};
  return Error{Errc::bad_config, "a file name must not be empty or contain NUL"};
}

// Returns the path after symbolic links.
Result<std::string> replaceable_file(TransferKind kind, const std::string& path) {
  std::error_code error;
  if (!std::filesystem::exists(std::filesystem::symlink_status(path, error))) return path;
  const std::string target = std::filesystem::canonical(path, error);
  if (error || !std::filesystem::is_regular_file(target, error))
    return Error{Errc::bad_config,
                 path + " exists and is not a regular file: choose another name, or '-' for a pipe"};
  const bool is_topic = kind == TransferKind::topic;
  using Magics = std::span<const std::string_view>;
  const Magics magics = is_topic ? Magics{topic_export_magics} : Magics{backup_magics};
  std::string first(magics.front().size(), '\0');
  std::ifstream in{target, std::ios::binary};
  if (!in.is_open() || in.read(first.data(), std::ssize(first)).bad())
    return transfer_file_error(path, "exists and cannot be read", errno);
  if (in.gcount() == 0 || std::ranges::count(magics, first) > 0) return target;
  return Error{Errc::bad_config, path + " exists and is not " +
                                     (is_topic ? "a topic export" : "a backup or a queue export") +
                                     ": remove it first, or choose another name"};
}

}  // namespace

Result<InputFile> InputFile::open(TransferKind kind, std::string path) {
  if (const auto valid = check_transfer_path(path); !valid) return valid.error();
  std::error_code error;
  if (kind == TransferKind::backup && std::filesystem::is_directory(path, error)) path += backup_in_folder;
  if (!std::filesystem::is_regular_file(path, error))
    return Error{Errc::bad_config,
                 path + " cannot be read: " + (error ? error.message() : "it is not a regular file")};
  FileHandle file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!file) return transfer_file_error(path, "cannot be read", errno);
  return InputFile{std::move(file), std::move(path)};
}

Result<OutputFile> OutputFile::open(TransferKind kind, std::string path) {
  if (const auto valid = check_transfer_path(path); !valid) return valid.error();
  if (kind == TransferKind::backup) {
    if (!make_folder(path)) return transfer_file_error(path, "cannot be created", errno);
    path += backup_in_folder;
  }
  const auto target = replaceable_file(kind, path);
  if (!target) return target.error();
  OutputFile output;
  output.kind_ = kind;
  output.path_ = *target;
  output.file_ = std::make_shared<NewFile>(*target);
  if (const int error = output.file_->error(); error != 0)
    return transfer_file_error(path, "cannot be written", error);
  return output;
}

ByteSink OutputFile::sink() const {
  return [file = file_, path = path_](std::string_view some) -> Result<void> {
    file->write(some);
    if (file->error() == 0) return {};
    return transfer_file_error(path, "cannot be written", file->error());
  };
}

std::string OutputFile::folder() const { return "." / std::filesystem::path{path_}.parent_path(); }

Result<std::string> OutputFile::commit(bool is_complete) {
  constexpr const char* suffix = ".incomplete";
  std::error_code error;
  const bool gives_way = !is_complete && std::filesystem::file_size(path_, error) > 0 &&
                         error != std::errc::no_such_file_or_directory;
  if (gives_way) {
    if (auto usable = replaceable_file(kind_, path_ += suffix); !usable) return usable;
    file_->add_to_name(suffix);
  }
  if (!file_->replace()) return transfer_file_error(path_, "cannot be written", errno);
  return gives_way ? path_ : std::string{};
}

Result<FileHandle> open_unnamed_file(std::string folder) {
  const char* chosen = std::getenv("TMPDIR");
  if (folder.empty()) folder = chosen != nullptr && *chosen != '\0' ? chosen : "/tmp";
  std::string path = folder + "/.boato-spool-XXXXXX";
  FileHandle file{::mkostemp(path.data(), O_CLOEXEC)};
  if (!file) return transfer_file_error(folder, "cannot take a temporary file", errno);
  ::unlink(path.c_str());
  return file;
}

}  // namespace boato
