// SPDX-License-Identifier: Apache-2.0
// Process-wide state that a peer shares with its application: signals and standard descriptors.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace boato {

// Blocks asynchronous signals in this thread while it lives. Threads that start meanwhile inherit the mask.
class SignalBlock {
 public:
  SignalBlock() {
    sigset_t blocked;
    sigfillset(&blocked);
    // Faults belong to the thread that causes them, and profilers sample each thread.
    for (const int signal : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPROF, SIGSEGV, SIGSYS, SIGTRAP})
      sigdelset(&blocked, signal);
    ::pthread_sigmask(SIG_BLOCK, &blocked, &before_);
  }
  ~SignalBlock() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  SignalBlock(const SignalBlock&) = delete;
  SignalBlock& operator=(const SignalBlock&) = delete;

 private:
  sigset_t before_{};
};

// Occupies the closed ones of descriptors 0 to 2. Otherwise a socket or file would take that number and
// receive the log. The placeholder is open in the opposite direction, so its use still fails with EBADF.
inline void occupy_standard_descriptors() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(fd, F_GETFD) >= 0) continue;
    const int placeholder = ::open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
    if (placeholder > STDERR_FILENO) ::close(placeholder);  // another thread has taken the number
  }
}

}  // namespace boato
