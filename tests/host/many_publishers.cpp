// SPDX-License-Identifier: Apache-2.0
// Disk topics with the events of many publishers that have ended. PUBLISHERS sets their number.
// The peers, stores and links are real. Each publisher is only a key, and its event arrives as a repair.
#include "node/host/base/clock.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/event_messages.hpp"
#include "tests/host/lab.hpp"

#include <cstdlib>
#include <ctime>
#include <deque>
#include <iostream>
#include <set>
#include <thread>

namespace boato {
namespace {

class ManyPublishers : public ::testing::TestWithParam<Order> {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(folder_.data()), nullptr);
    start_replicas();
    ASSERT_TRUE(until([&] {
      return std::ranges::all_of(replicas_, [](Peer& peer) {
        return on_core(peer, [](PeerCore& core, Time) { return core.links().size(); }) == 2;
      });
    }));
    tag_ = TopicAccess::handle(
               opened(replicas_[0], "t",
                      Contract{.order = GetParam(), .durability = Durability::disk, .replicas = 3}))
               ->tag;
    publish_one();
  }
  void TearDown() override {
    replicas_.clear();
    std::filesystem::remove_all(folder_);
  }

  void publish_one() {
    Peer peer = joined(replicas_[0]);
    const auto receipt = opened(peer, "t")
                             .publish(bytes(std::to_string(events_++)), {.receipt = ReceiptLevel::all})
                             ->wait(patience);
    ASSERT_TRUE(receipt.has_value()) << receipt.error().detail;
    EXPECT_EQ(receipt->number, GetParam() == Order::total ? events_ : 0);
  }

  void fill_upto(std::uint64_t events) {
    while (events_ < events) {
      const std::uint64_t first = std::exchange(events_, std::min(events, events_ + 500));
      for (Peer& peer : replicas_)
        on_core(peer, [&](PeerCore& core, Time now) {
          const TopicId topic = core.directory().find(tag_)->id;
          for (std::uint64_t n = first; n < events_; ++n) give_event(core, now, topic, n);
          return events_;
        });
      ASSERT_TRUE(await_stored()) << events_;
    }
  }

  void expect_replay() {
    const std::clock_t began = std::clock();
    Heard heard;
    Peer reader = joined(replicas_[0]);
    const auto history = reader.subscribe("t", {.from = Start::beginning()}, heard.handler());
    ASSERT_TRUE(until([&] { return heard.wait_status(Status::Kind::live); }));
    const auto spent = static_cast<std::uint64_t>(std::clock() - began);
    std::set<std::string> payloads;
    for (const Event& event : heard.events(0)) EXPECT_TRUE(payloads.emplace(text(event.payload())).second);
    EXPECT_EQ(payloads.size(), events_);
    EXPECT_EQ(heard.gaps().size(), 0U);
    std::cout << events_ << " publishers: " << spent / events_ << " us of CPU for each replayed event\n"
              << std::flush;
  }

  void expect_only_new_events_live() {
    Heard heard;
    Peer reader = joined(replicas_[0]);
    const auto live = reader.subscribe("t", {}, heard.handler());
    ASSERT_TRUE(heard.wait_status(Status::Kind::ready));
    publish_one();
    EXPECT_EQ(heard.events(1).size(), 1U);
    EXPECT_EQ(heard.gaps().size(), 0U);
  }

  void restart_with_one_empty_store() {
    replicas_.clear();
    std::filesystem::remove_all(folder_ + "/2/store");
    start_replicas();
    ASSERT_TRUE(await_stored());
  }

 private:
  static bool until(const std::function<bool()>& condition) {
    for (const auto end = std::chrono::steady_clock::now() + 3 * patience; !condition();
         std::this_thread::sleep_for(std::chrono::milliseconds{300}))
      if (std::chrono::steady_clock::now() > end) return false;
    return true;
  }

  static std::uint64_t on_core(Peer& peer, const std::function<std::uint64_t(PeerCore&, Time)>& call) {
    const PeerImpl& impl = PeerAccess::impl(peer);
    return *impl.common->inbox.call([&] { return call(impl.host->core(), impl.host->now()); });
  }

  void start_replicas() {
    for (const char* name : {"/0", "/1", "/2"}) {
      Options options;
      options.data_dir = folder_ + name;
      replicas_.push_back(replicas_.empty() ? started(options) : joined(replicas_[0], options));
    }
  }

  bool await_stored() {
    const auto stored = [&](PeerCore& core, Time) -> std::uint64_t {
      const auto view = core.topic(tag_);
      if (!view || view->has_lost_its_copy || (view->order && !core.has_seat(tag_))) return 0;
      return std::min(view->kept_events, view->order ? view->order->number : UINT64_MAX);
    };
    const auto progress = [&](PeerCore& core, Time) -> std::uint64_t {
      const auto view = core.topic(tag_);
      return view ? view->kept_events + (view->order ? view->order->number : 0) : 0;
    };
    // The duration depends on the load of the machine, so only a stall is a failure.
    for (Peer& peer : replicas_)
      for (std::uint64_t reached = 0; !until([&] { return on_core(peer, stored) == events_; });)
        if (const std::uint64_t before = std::exchange(reached, on_core(peer, progress)); reached <= before)
          return false;
    return true;
  }

  void give_event(PeerCore& core, Time now, const TopicId& topic, std::uint64_t n) const {
    const Self& self = core.self();
    Key32 seed{};
    put_be(std::as_writable_bytes(std::span{seed}).data(), n);
    PeerId id;
    SignSecret secret{};
    self.crypto->sign_keypair(seed, id, secret);
    const std::string payload = std::to_string(n);
    wire::BatchBuilder batch{SlabRef{SlabPool::make_exact(256)}};
    batch.add({started_us_, 0, 0, {}, {}, bytes(payload)});
    const EventRef body =
        batch.finish({self.crypto, &secret, &self.network, &topic, id, Incarnation{started_us_ + n}, Seq{1}});
    std::array<std::byte, 64> room{};
    const auto size = wire::encode(wire::Repair{tag_, true}, room);
    for (const PeerId& replica : core.directory().find(tag_)->replicas.voters())
      if (const LinkInfo* link = core.links().find(replica))
        return core.on_frame(now, link->id, Flow::repair, Frame{Bytes{room}.first(*size), body, false});
  }

  std::string folder_ = std::filesystem::temp_directory_path() / "boato-publishers-XXXXXX";
  const std::uint64_t started_us_ = wall_now_us();
  std::deque<Peer> replicas_;
  TopicTag tag_;
  std::uint64_t events_ = 0;
};

// The list of 30,000 streams exceeds the send queues of a link.
TEST_P(ManyPublishers, AllAreAcceptedAndReplayed) {
  const char* setting = std::getenv("PUBLISHERS");
  const std::uint64_t publishers = setting ? std::strtoull(setting, nullptr, 10) : 30'000;
  for (const std::uint64_t events : {publishers / 8, publishers}) {
    ASSERT_NO_FATAL_FAILURE(fill_upto(events));
    ASSERT_NO_FATAL_FAILURE(expect_replay());
  }
  ASSERT_NO_FATAL_FAILURE(expect_only_new_events_live());
  ASSERT_NO_FATAL_FAILURE(restart_with_one_empty_store());
  publish_one();
}

INSTANTIATE_TEST_SUITE_P(Orders, ManyPublishers, ::testing::Values(Order::fifo, Order::total));

}  // namespace
}  // namespace boato
