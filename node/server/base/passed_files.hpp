// SPDX-License-Identifier: Apache-2.0
// Open files that a client passes over the control socket (SCM_RIGHTS).
#pragma once

#include "node/util/file_handle.hpp"

#include <span>
#include <vector>

namespace boato {

class PassedFiles {
 public:
  static constexpr std::size_t count_max = 2;

  // Sends the descriptors with an empty line. No request may be half sent.
  [[nodiscard]] static bool send(int socket, std::span<const int> descriptors);
  // Like recv() without waiting. New descriptors replace those that no request has taken.
  [[nodiscard]] ssize_t receive(int socket, std::span<char> buffer);
  [[nodiscard]] std::vector<FileHandle> take() { return std::exchange(files_, {}); }

 private:
  std::vector<FileHandle> files_;
};

}  // namespace boato
