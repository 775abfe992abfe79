// SPDX-License-Identifier: Apache-2.0
// Preloaded into one process, makes its disk fail while a byte in a file, $BOATO_TEST_DISK, says so:
//   s  syncs answer EIO     w  writes answer EIO     f  no room is left, but for what the store holds in reserve
//   h  syncs hang
// Only what lies in a folder named `store` is concerned. The byte is mapped, so a change works at once.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <unistd.h>

static const volatile char *trouble = " ";

__attribute__((constructor)) static void begin(void) {
  const char *path = getenv("BOATO_TEST_DISK");
  const int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  void *at = file < 0 ? MAP_FAILED : mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0);
  if (at != MAP_FAILED) trouble = at;
}

static int fails(char with, int file) {
  if (*trouble != with) return 0;
  char link[64], path[4096];
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  const ssize_t size = readlink(link, path, sizeof path - 1);
  path[size > 0 ? size : 0] = 0;
  if (!strstr(path, "/store/")) return 0;
  errno = EIO;
  return 1;
}

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int sync_fails(int file) {
  while (fails('h', file)) usleep(10000);
  return fails('s', file);
}

int fsync(int file) { return sync_fails(file) ? -1 : NEXT(fsync)(file); }
int fdatasync(int file) { return sync_fails(file) ? -1 : NEXT(fdatasync)(file); }

ssize_t write(int file, const void *bytes, size_t size) {
  return fails('w', file) ? -1 : NEXT(write)(file, bytes, size);
}
ssize_t pwrite(int file, const void *bytes, size_t size, off_t at) {
  return fails('w', file) ? -1 : NEXT(pwrite)(file, bytes, size, at);
}
ssize_t pwrite64(int file, const void *bytes, size_t size, off64_t at) {
  return fails('w', file) ? -1 : NEXT(pwrite64)(file, bytes, size, at);
}

int statvfs(const char *path, struct statvfs *out) {
  const int done = NEXT(statvfs)(path, out);
  if (done == 0 && *trouble == 'f') out->f_bavail = out->f_bfree = 0;
  return done;
}
