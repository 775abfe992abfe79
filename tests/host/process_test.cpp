// SPDX-License-Identifier: Apache-2.0
// What a peer does to the process that embeds it.
#include "node/util/heap_trimmer.hpp"
#include "tests/host/lab.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <set>

namespace boato {
namespace {

std::set<std::filesystem::path> threads_of_process() {
  const std::filesystem::directory_iterator tasks{"/proc/self/task"};
  return {std::filesystem::begin(tasks), std::filesystem::end(tasks)};
}

bool thread_blocks(const std::filesystem::path& thread, int signal) {
  std::ifstream status{thread / "status"};
  std::string word;
  while (status >> word && word != "SigBlk:") {
  }
  std::uint64_t mask = 0;
  status >> std::hex >> mask;
  return (mask >> (signal - 1) & 1) != 0;
}

TEST(Process, ThreadsOfAPeerBlockSignalsAndTheCallerDoesNot) {
  const auto before = threads_of_process();
  const Peer peer = started();
  std::size_t added = 0;
  for (const auto& thread : threads_of_process()) {
    if (before.contains(thread)) continue;
    ++added;
    for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGPIPE, SIGCHLD, SIGALRM})
      EXPECT_TRUE(thread_blocks(thread, signal)) << thread << ", signal " << signal;
  }
  EXPECT_GE(added, 2U);
  EXPECT_FALSE(thread_blocks("/proc/thread-self", SIGTERM));
}

TEST(Process, APeerTakesNoClosedStandardDescriptor) {
  const int saved = ::dup(STDIN_FILENO);
  ::close(STDIN_FILENO);
  {
    const Peer peer = started();
    EXPECT_EQ(std::filesystem::read_symlink("/proc/self/fd/0"), "/dev/null");
  }
  ::dup2(saved, STDIN_FILENO);
  ::close(saved);
}

std::int64_t resident_bytes() {
  std::int64_t pages = 0, resident = 0;
  std::ifstream{"/proc/self/statm"} >> pages >> resident;
  return resident * ::sysconf(_SC_PAGESIZE);
}

TEST(Process, FreedMemoryReturnsToTheKernelOnlyAfterAQuietPeriod) {
  constexpr std::int64_t mib = 1 << 20;
  std::vector<std::string> blocks(8192, std::string(4000, 'x'));
  if (std::cmp_less(::mallinfo2().uordblks, 30 * mib)) GTEST_SKIP() << "a sanitizer has replaced the heap";
  // The remaining blocks keep the heap from shrinking at its end.
  for (std::size_t i = 0; i < blocks.size(); ++i)
    if (i % 64 != 63) std::string{}.swap(blocks[i]);
  const std::int64_t before = resident_bytes();
  HeapTrimmer heap;

  heap.on_period(std::chrono::seconds{10}, 5 * CLOCKS_PER_SEC);
  EXPECT_GT(resident_bytes(), before - mib);

  heap.on_period(std::chrono::seconds{10}, 5 * CLOCKS_PER_SEC + CLOCKS_PER_SEC / 2);
  EXPECT_LT(resident_bytes(), before - 24 * mib);
}

TEST(Process, ParallelTestsNeverListenOnTheSameAddress) {
  const std::string own = process_ip();
  EXPECT_THAT(started().addresses(), testing::ElementsAre(testing::StartsWith(own + ':')));
  const pid_t child = ::fork();
  if (child == 0) ::_exit(process_ip() == own ? 1 : 0);
  int status = -1;
  ::waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace boato
