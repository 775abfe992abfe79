// SPDX-License-Identifier: Apache-2.0
// An Error that keeps the errno of its cause, so that a caller can tell whether the fault may pass.
#pragma once

#include <boato/result.hpp>

#include <cerrno>
#include <cstring>
#include <string>

namespace boato {

// The errno travels in Error::number, which only expect_failed and timeout use otherwise.
[[nodiscard]] inline Error caused_by(int cause, Error error) {
  error.number = static_cast<std::uint64_t>(cause);
  return error;
}

// A bad_config for the call that has just failed: "WHAT: No space left on device".
[[nodiscard]] inline Error system_fault(const std::string& what) {
  const int cause = errno;
  return caused_by(cause, {Errc::bad_config, what + ": " + std::strerror(cause)});
}

// 0 if the cause is not known.
[[nodiscard]] inline int cause_of(const Error& error) {
  return error.code == Errc::expect_failed || error.code == Errc::timeout ? 0
                                                                          : static_cast<int>(error.number);
}

[[nodiscard]] inline bool is_volume_unwritable(int cause) {
  return cause == EROFS || cause == ENOSPC || cause == EDQUOT;
}

}  // namespace boato
