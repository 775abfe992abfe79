/* SPDX-License-Identifier: Apache-2.0
 * A preloaded library that fails the creation of threads or descriptors.
 *
 * $BOATO_TEST_SCARCE is "threads" or "descriptors". Creation number $BOATO_TEST_FAIL_AT fails, counted from the first
 * creation after the variable was set. The library then creates the file $BOATO_TEST_FAILED. pipe2 is left alone,
 * because libuv aborts if its first pipe fails; a real limit covers that.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int fails(const char* kind) {
  static atomic_int count;
  const char *scarce = getenv("BOATO_TEST_SCARCE"), *at = getenv("BOATO_TEST_FAIL_AT");
  if (!scarce || !at || strcmp(scarce, kind) != 0 || ++count != atoi(at)) return 0;
  mknod(getenv("BOATO_TEST_FAILED"), S_IFREG | 0600, 0);
  errno = EMFILE;
  return 1;
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*body)(void*), void* argument) {
  return fails("threads") ? EAGAIN : REAL(pthread_create)(thread, attributes, body, argument);
}

#define CREATES(name, parameters, arguments) \
  int name parameters { return fails("descriptors") ? -1 : REAL(name) arguments; }

CREATES(socket, (int domain, int type, int protocol), (domain, type, protocol))
CREATES(socketpair, (int domain, int type, int protocol, int* ends), (domain, type, protocol, ends))
CREATES(accept4, (int fd, void* address, void* size, int flags), (fd, address, size, flags))
CREATES(eventfd, (unsigned count, int flags), (count, flags))
CREATES(epoll_create1, (int flags), (flags))
CREATES(signalfd, (int fd, const void* mask, int flags), (fd, mask, flags))

#define OPENS(name)                                                      \
  int name(const char* path, int flags, ...) {                           \
    va_list rest;                                                        \
    va_start(rest, flags);                                               \
    const int mode = va_arg(rest, int);                                  \
    va_end(rest);                                                        \
    return fails("descriptors") ? -1 : REAL(name)(path, flags, mode);    \
  }

OPENS(open)
OPENS(open64)
