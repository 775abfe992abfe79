// SPDX-License-Identifier: Apache-2.0
// boato-bench-names: the memory that many topic names take. A publisher and a second peer run in this
// process, on the loopback and with the default configuration. Each name gets one event.
#include <boato/boato.hpp>

#include <malloc.h>

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace {

using namespace boato;
using Clock = std::chrono::steady_clock;

constexpr Duration patience = std::chrono::seconds{60};
constexpr double mebibyte = 1 << 20;
constexpr const char* usage = R"(usage: boato-bench-names MODE NAMES [NAMES_PER_SECOND]
  prefix       names in one prefix topic; the second peer subscribes to dev/#
  one          as prefix, but all events go to one name
  implicit     implicit topics that stay open; the second peer subscribes to dev/#
  late         as implicit, but the second peer subscribes when all topics exist
  short        implicit topics that are used once; the two peers publish in turn
  short-heard  implicit topics that are used once; the second peer subscribes to dev/#
)";

template <class T>
T must(Result<T> result) {
  if (!result) {
    std::fprintf(stderr, "%s\n", result.error().detail.c_str());
    std::_Exit(1);
  }
  return std::move(*result);
}

double resident_bytes() {
  double size = 0, pages = 0;
  std::ifstream{"/proc/self/statm"} >> size >> pages;
  return pages * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

class Run {
 public:
  Run(std::string_view mode, std::size_t names, double rate)
      : mode_{mode},
        names_{names},
        rate_{rate},
        first_{must(Peer::start({}))},
        second_{must(Peer::start({.join = first_.addresses()}))} {}

  // False: an event is missing.
  bool measure();

 private:
  [[nodiscard]] bool in_prefix() const { return mode_ == "prefix" || mode_ == "one"; }
  void subscribe();
  void open_all_first();
  void publish(std::size_t from, std::size_t to);
  void report(std::size_t done);

  const std::string_view mode_;
  const std::size_t names_;
  const double rate_;
  std::atomic<std::size_t> delivered_{0}, gaps_{0};
  Peer first_, second_;
  Subscription subscription_;
  std::vector<Topic> held_;
  Clock::time_point start_;
};

void Run::subscribe() {
  if (in_prefix()) held_.push_back(must(first_.topic("dev/#", Contract{}, patience)));
  if (mode_ == "short") return;
  subscription_ = must(second_.subscribe("dev/#", {}, [this](const Item& item) {
    if (std::holds_alternative<Event>(item)) ++delivered_;
    if (std::holds_alternative<Gap>(item)) ++gaps_;
  }));
  if (in_prefix()) static_cast<void>(held_.front().wait_members(1, patience));
}

void Run::open_all_first() {
  for (std::size_t i = 0; i < names_; ++i)
    held_.push_back(must(first_.topic("dev/" + std::to_string(i), {}, patience)));
  const auto count_ready = [&] {
    return static_cast<std::size_t>(std::ranges::count(second_.topics(), true, &TopicInfo::ready));
  };
  const auto began = Clock::now();
  subscribe();
  while (count_ready() < names_ && Clock::now() < began + patience)
    std::this_thread::sleep_for(std::chrono::milliseconds{500});
  std::printf("%zu topics ready after %.1f s\n", count_ready(),
              std::chrono::duration<double>{Clock::now() - began}.count());
}

// Opening all names of a group first lets their events share batches.
void Run::publish(std::size_t from, std::size_t to) {
  std::vector<Topic> topics;
  for (std::size_t i = from; i < to; ++i) {
    Peer& peer = mode_ == "short" && i % 2 == 1 ? second_ : first_;
    topics.push_back(
        must(peer.topic("dev/" + std::to_string(mode_ == "one" ? names_ / 2 : i), {}, patience)));
  }
  for (Topic& topic : topics) static_cast<void>(must(topic.publish(bytes("x"))));
  if (mode_ == "implicit") held_.insert(held_.end(), topics.begin(), topics.end());
  if (rate_ > 0)
    std::this_thread::sleep_until(start_ + std::chrono::duration<double>{static_cast<double>(to) / rate_});
}

void Run::report(std::size_t done) {
  const double seconds = std::chrono::duration<double>{Clock::now() - start_}.count();
  std::printf("%9zu %8.1f %10zu %8zu %13.1f %9.1f\n", done, seconds, delivered_.load(),
              second_.topics().size(), resident_bytes() / mebibyte,
              static_cast<double>(::mallinfo2().uordblks) / mebibyte);
  std::fflush(stdout);
}

bool Run::measure() {
  if (!second_.ready(patience)) return false;
  const double before = resident_bytes();
  if (mode_ == "late")
    open_all_first();
  else
    subscribe();
  const std::size_t step = std::max<std::size_t>(names_ / 10, 1), group = in_prefix() ? 250 : 10;
  start_ = Clock::now();
  std::puts("    names  seconds  delivered  records  resident MiB  heap MiB");
  for (std::size_t done = 0; done < names_;) {
    const std::size_t to = std::min({done + group, (done / step + 1) * step, names_});
    publish(std::exchange(done, to), to);
    if (done % step == 0) report(done);
  }
  const std::size_t expected = mode_ == "short" ? 0 : names_;
  for (const auto until = Clock::now() + patience; delivered_ < expected && Clock::now() < until;)
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  report(names_);
  std::printf("%zu of %zu delivered, %zu gaps, %.0f B per name for both peers together\n", delivered_.load(),
              expected, gaps_.load(), (resident_bytes() - before) / static_cast<double>(names_));
  for (const Peer* peer : {&first_, &second_})
    for (const Dropped& drop : peer->drops())
      if (drop.topic.empty())
        std::printf("dropped: %s, %zu\n", drop.reason.c_str(), static_cast<std::size_t>(drop.count));
  return delivered_ == expected && gaps_ == 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string_view> modes{"prefix", "one", "implicit", "late", "short", "short-heard"};
  const std::size_t names = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 0;
  if (names == 0 || argc > 4 || std::ranges::count(modes, std::string_view{argv[1]}) == 0) {
    std::fputs(usage, stderr);
    return 2;
  }
  return Run{argv[1], names, argc > 3 ? std::strtod(argv[3], nullptr) : 0}.measure() ? 0 : 1;
}
