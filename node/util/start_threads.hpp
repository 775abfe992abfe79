// SPDX-License-Identifier: Apache-2.0
// Turns the exception of a thread that cannot be started into an error.
#pragma once

#include <boato/result.hpp>

#include <system_error>

namespace boato {

// Runs `start`, which creates threads. If it throws, it must leave none that is joinable.
template <class Start>
[[nodiscard]] Result<void> start_threads(const Start& start) {
  try {
    start();
    return {};
  } catch (const std::system_error& failure) {
    if (failure.code() != std::errc::resource_unavailable_try_again &&
        failure.code() != std::errc::not_enough_memory &&
        failure.code() != std::errc::operation_not_permitted)
      throw;
    return Error{Errc::too_large, "a thread cannot be started (" + failure.code().message() +
                                      "): check the limit on threads (ulimit -u, pids.max)"};
  }
}

}  // namespace boato
