// SPDX-License-Identifier: Apache-2.0
// Descriptors that a forked child closes at once. O_CLOEXEC does not cover a child that never calls exec,
// which would keep its parent's data folder locked, its ports bound and its links open. Any thread.
#pragma once

#include <functional>

namespace boato {

// Returns the result of `create`, which may be -1 with errno. No fork falls between creating and marking.
int open_private(const std::function<int()>& create);
void mark_private(int fd);
void close_private(int fd);

}  // namespace boato
