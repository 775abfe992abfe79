// SPDX-License-Identifier: Apache-2.0
// A peer in a program that forks, has no threads left, or runs further peers.
#include <boato/machine.hpp>

#include "node/host/config/settings.hpp"
#include "tests/host/lab.hpp"

#include <pthread.h>

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <latch>

namespace boato {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// No thread can start while it lives, because its stack would not fit into the address space.
class NoNewThreads {
 public:
  NoNewThreads() {
    pthread_attr_t huge;
    ::pthread_getattr_default_np(&before_);
    ::pthread_attr_init(&huge);
    ::pthread_attr_setstacksize(&huge, SIZE_MAX / 2 + 1);
    ::pthread_setattr_default_np(&huge);
    ::pthread_attr_destroy(&huge);
  }
  ~NoNewThreads() {
    ::pthread_setattr_default_np(&before_);
    ::pthread_attr_destroy(&before_);
  }
  NoNewThreads(const NoNewThreads&) = delete;
  NoNewThreads& operator=(const NoNewThreads&) = delete;

 private:
  pthread_attr_t before_{};
};

TEST(ThreadLimit, StartingAPeerOrAMachineIsAnError) {
  Peer peer = started();
  const NoNewThreads limit;
  const auto second = Peer::start({});
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().detail, HasSubstr("limit on threads"));
  const auto machine = Machine::start(peer, "m", {.apply = [](const Event&) { return ""; }}, patience);
  ASSERT_FALSE(machine);
  EXPECT_THAT(machine.error().detail, HasSubstr("limit on threads"));
}

TEST(ThreadLimit, AHandlerForTheLoopStillRuns) {
  Peer peer = started();
  const NoNewThreads limit;
  Heard heard;
  SubscribeOptions options;
  options.on_loop = true;
  const auto subscription = peer.subscribe("t", options, heard.handler());
  ASSERT_TRUE(subscription);
  ASSERT_TRUE(opened(peer, "t").publish(bytes("x")));
  EXPECT_THAT(texts(heard.events(1)), ElementsAre("x"));
}

TEST(SeveralPeers, HandlersInARingCancelEachOther) {
  for (const std::size_t count : {2U, 3U}) {
    std::latch entered{static_cast<std::ptrdiff_t>(count)}, left{static_cast<std::ptrdiff_t>(count)};
    std::vector<Subscription> subscriptions(count);
    std::vector<Peer> peers;
    for (std::size_t i = 0; i < count; ++i) {
      auto made =
          peers.emplace_back(started()).subscribe("t", {}, [&, next = (i + 1) % count](const Item& item) {
            if (!std::holds_alternative<Event>(item)) return;
            entered.arrive_and_wait();
            subscriptions[next].cancel();
            left.count_down();
          });
      ASSERT_TRUE(made);
      subscriptions[i] = std::move(*made);
    }
    for (Peer& peer : peers) ASSERT_TRUE(opened(peer, "t").publish(bytes("x")));
    left.wait();
  }
}

TEST(Fork, AChildKeepsNeitherTheFolderNorThePort) {
  Options options;
  options.data_dir = testing::TempDir() + "boato-fork-" + std::to_string(::getpid());
  std::optional<Peer> peer = started(options);
  options.listen = peer->addresses();
  const pid_t child = ::fork();
  if (child == 0) {
    ::alarm(600);
    for (;;) ::pause();
  }
  peer.reset();
  {
    const auto again = Peer::start(options);
    EXPECT_TRUE(again) << again.error().detail;
  }
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  std::filesystem::remove_all(options.data_dir);
}

std::vector<std::string> listen_with_discovery(Options options) {
  options.set.emplace_back("network.discover", "true");
  const auto settings = read_settings(options);
  return settings ? options.listen : std::vector{settings.error().detail};
}

TEST(DiscoveryOption, ItReplacesOnlyTheDefaultAddressAndNeedsAKey) {
  EXPECT_THAT(listen_with_discovery({}), ElementsAre(HasSubstr("network.key_file")));
  EXPECT_THAT(listen_with_discovery({.join = {"127.0.0.1:1"}}), ElementsAre("127.0.0.1:0"));
  EXPECT_THAT(listen_with_discovery({.network_key_file = "key"}), ElementsAre("0.0.0.0:0"));
  EXPECT_THAT(listen_with_discovery({.network_key_file = "key", .set = {{"network.listen", "127.0.0.1:0"}}}),
              ElementsAre("127.0.0.1:0"));
  EXPECT_THAT(listen_with_discovery({.network_key_file = "key", .leaf = true}), ElementsAre());
}

}  // namespace
}  // namespace boato
