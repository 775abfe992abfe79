// SPDX-License-Identifier: Apache-2.0
// Creates files and folders so that they survive a power failure. A function that returns false sets errno.
#pragma once

#include <string>
#include <string_view>

namespace boato {

// Syncs the folder that contains `path`, which makes a creation or a rename durable.
[[nodiscard]] bool sync_parent(const std::string& path);
// Creates a folder with mode 0700, and its missing parents. An existing folder is left as it is.
[[nodiscard]] bool make_folder(const std::string& path);

// A file with mode 0600 that appears under its name only when it is complete and on disk. Until then it has a
// unique name beside it, so it cannot collide with another file.
class NewFile {
 public:
  explicit NewFile(std::string path);
  ~NewFile();  // removes the file unless it has its name
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;

  // The first error is kept, and create() or replace() reports it.
  void write(std::string_view bytes);
  [[nodiscard]] bool create();  // fails with EEXIST if the name is taken
  [[nodiscard]] bool replace();
  [[nodiscard]] int error() const { return error_; }
  void add_to_name(std::string_view suffix) { path_ += suffix; }

 private:
  [[nodiscard]] bool sync();

  std::string path_, temporary_;
  int fd_ = -1;
  int error_ = 0;
};

}  // namespace boato
