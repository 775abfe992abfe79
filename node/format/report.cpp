// SPDX-License-Identifier: Apache-2.0
#include "node/format/report.hpp"

#include "node/format/item_json.hpp"
#include "node/util/text.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace boato {

void Output::flush() {
  if (!gone_ && !buffer_.empty() && !write_all(STDOUT_FILENO, buffer_)) {
    gone_ = true;
    if (errno != EPIPE) fault_ = errno;
  }
  buffer_.clear();
}

Exit Report::error(const Error& error) const {
  const std::string detail =
      error.detail.empty() ? std::string{to_string(error.code)} : printable(error.detail);
  if (json_) {
    Error shown = error;
    shown.detail = detail;
    write_all(STDERR_FILENO, to_line(to_json(shown, "error")) + '\n');
  } else {
    write_all(STDERR_FILENO, command_ + ": " + detail + '\n');
  }
  return exit_for(error.code);
}

Exit Report::error(Exit exit, Errc errc, std::string_view detail) const {
  static_cast<void>(error(Error{errc, std::string{detail}}));
  return exit;
}

Exit Report::end(Exit exit) {
  out.flush();
  const int fault = out.take_fault();
  if (fault == 0) return exit;
  const Errc errc = fault == ENOSPC ? Errc::disk_full : Errc::closed;
  const Exit failed = error(Exit::lost, errc, std::string{"stdout: "} + std::strerror(fault));
  return exit == Exit::done ? failed : exit;
}

void Report::say(std::string_view text) const {
  if (!quiet_) write_all(STDERR_FILENO, command_ + ": " + printable(text) + '\n');
}

void Report::detail(std::string_view text) const {
  if (verbose_) say(text);
}

}  // namespace boato
