// SPDX-License-Identifier: Apache-2.0
// tools/bench/trace preloads this library. It records the calls of libc and libsodium that divide the path of
// an event, so the traced system needs no hooks. $BENCH_TRACE is the descriptor of a shared file of Records.
#include <dlfcn.h>
#include <pthread.h>
#include <sched.h>

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <ctime>

namespace bench {

namespace {

struct TraceRecord {
  std::int64_t ns;  // In the first record, this is the number of the others.
  std::int32_t process, thread, core, faults, preemptions, value, has_ended;
  std::array<char, 12> name;
};

TraceRecord* trace_records = nullptr;
std::int64_t trace_capacity = 0;
pid_t traced_process = 0;
thread_local pid_t traced_thread = 0;

// A forked child maps the file again, because it would otherwise fault on every page.
void map_trace() {
  const char* text = std::getenv("BENCH_TRACE");
  if (text == nullptr) return;
  const auto fd = static_cast<int>(std::strtol(text, nullptr, 10));
  const auto size = static_cast<std::size_t>(::lseek(fd, 0, SEEK_END));
  void* memory = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, fd, 0);
  if (memory == MAP_FAILED) return;
  trace_records = static_cast<TraceRecord*>(memory);
  trace_capacity = static_cast<std::int64_t>(size / sizeof(TraceRecord));
  traced_process = ::getpid();
  traced_thread = 0;
}

[[gnu::constructor]] void start_trace() {
  map_trace();
  ::pthread_atfork(nullptr, nullptr, map_trace);
}

void add_record(const char* name, bool has_ended, long value) {
  if (trace_records == nullptr) return;
  const int error = errno;
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  if (traced_thread == 0) traced_thread = ::gettid();
  if (const std::int64_t at = ++std::atomic_ref{trace_records->ns}; at < trace_capacity) {
    TraceRecord& record = trace_records[at];
    record = {now.tv_sec * 1'000'000'000 + now.tv_nsec,
              traced_process,
              traced_thread,
              ::sched_getcpu(),
              static_cast<std::int32_t>(usage.ru_minflt),
              static_cast<std::int32_t>(usage.ru_nivcsw),
              static_cast<std::int32_t>(value),
              has_ended,
              {}};
    std::strncpy(record.name.data(), name, record.name.size() - 1);
  }
  errno = error;
}

}  // namespace

extern "C" void bench_trace_event(bool has_ended, std::uint64_t number) {
  add_record("event", has_ended, static_cast<long>(number));
}

// Each of these functions has at most five arguments, which are integers or pointers and travel in registers.
#define BENCH_TRACE_CALL(symbol, name)                                                                  \
  long traced_##symbol(long, long, long, long, long) __asm__(#symbol);                                  \
  long traced_##symbol(long a, long b, long c, long d, long e) {                                        \
    static const auto real = reinterpret_cast<decltype(&traced_##symbol)>(::dlsym(RTLD_NEXT, #symbol)); \
    add_record(name, false, 0);                                                                         \
    const long result = real(a, b, c, d, e);                                                            \
    add_record(name, true, result);                                                                     \
    return result;                                                                                      \
  }

BENCH_TRACE_CALL(send, "send")
BENCH_TRACE_CALL(writev, "send")
BENCH_TRACE_CALL(recv, "recv")
BENCH_TRACE_CALL(poll, "poll")
BENCH_TRACE_CALL(epoll_wait, "poll")
BENCH_TRACE_CALL(pwrite64, "write")
BENCH_TRACE_CALL(fdatasync, "sync")
BENCH_TRACE_CALL(fsync, "sync")
BENCH_TRACE_CALL(crypto_sign_ed25519_detached, "sign")
BENCH_TRACE_CALL(crypto_sign_ed25519_verify_detached, "verify")

}  // namespace bench
