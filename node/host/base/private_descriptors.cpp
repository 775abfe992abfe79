// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/private_descriptors.hpp"

#include <pthread.h>

#include <unistd.h>

#include <mutex>
#include <set>

namespace boato {
namespace {

struct PrivateSet {
  std::mutex mutex;  // held during a fork
  std::set<int> descriptors;
};

// It is never destroyed, because a peer may run, and the program may fork, until the process has ended.
PrivateSet& private_set() {
  static PrivateSet* const set = [] {
    static PrivateSet* const made = new PrivateSet;
    ::pthread_atfork([] { made->mutex.lock(); }, [] { made->mutex.unlock(); },
                     [] {
                       for (const int fd : made->descriptors) ::close(fd);
                       made->descriptors.clear();
                       made->mutex.unlock();
                     });
    return made;
  }();
  return *set;
}

}  // namespace

int open_private(const std::function<int()>& create) {
  PrivateSet& set = private_set();
  const std::lock_guard lock{set.mutex};
  const int fd = create();
  if (fd >= 0) set.descriptors.insert(fd);
  return fd;
}

void mark_private(int fd) {
  open_private([fd] { return fd; });
}

// In a forked child, the number may belong to another file by now.
void close_private(int fd) {
  PrivateSet& set = private_set();
  const std::lock_guard lock{set.mutex};
  if (set.descriptors.erase(fd) > 0) ::close(fd);
}

}  // namespace boato
