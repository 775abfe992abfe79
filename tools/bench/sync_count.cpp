// SPDX-License-Identifier: Apache-2.0
// tools/bench/everyday preloads this library. It counts the calls of fsync and fdatasync in the file
// $BENCH_SYNCS, which holds one 64-bit integer. It adds no system call, so the CPU time stays comparable.
#include <dlfcn.h>

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>

namespace {

std::uint64_t* map_sync_counter() {
  const char* path = std::getenv("BENCH_SYNCS");
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) return nullptr;
  void* memory = ::mmap(nullptr, sizeof(std::uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  return memory == MAP_FAILED ? nullptr : static_cast<std::uint64_t*>(memory);
}

using SyncCall = int (*)(int);

SyncCall next_sync_call(const char* name) { return reinterpret_cast<SyncCall>(::dlsym(RTLD_NEXT, name)); }

void count_sync() {
  static std::uint64_t* const counter = map_sync_counter();
  if (counter != nullptr) ++std::atomic_ref{*counter};
}

}  // namespace

extern "C" int fsync(int fd) {
  static const SyncCall real = next_sync_call("fsync");
  count_sync();
  return real(fd);
}

extern "C" int fdatasync(int fildes) {
  static const SyncCall real = next_sync_call("fdatasync");
  count_sync();
  return real(fildes);
}
