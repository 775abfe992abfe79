// SPDX-License-Identifier: Apache-2.0
// The order of events and gaps in a subscription whose reader is behind.
#include "node/engine/delivery/feed.hpp"

#include "node/host/base/clock.hpp"
#include "overlay/link/toy_crypto.hpp"
#include "tests/host/lab.hpp"

namespace boato {
namespace {

// Its subscription has room for one event. The parameter is the order of the topic.
class LaggingFeed : public testing::TestWithParam<Order> {
 protected:
  LaggingFeed() {
    toy_crypto().sign_keypair(Key32{}, publisher_, secret_);
    state_->set_owner({[] {}, [] {}, [] {}, {}, {}});
  }
  void TearDown() override { home_->collect(); }

  void deliver(std::uint64_t seq) {
    SharedBatch* batch = lend(seq);
    batch->number = is_numbered() ? seq : 0;
    feed_.deliver(topic_, batch, 0, 1);
    BatchHome::drop(batch);
  }
  void report(std::uint64_t first, std::uint64_t last, Gap::Reason reason) {
    Gap gap{*name_, EventId{publisher_, 1, first}, first, last, reason};
    if (is_numbered()) gap.stream.reset();
    feed_.tell_in_order(topic_, name_, gap);
  }
  std::vector<std::string> read_all() {
    std::vector<std::string> seen;
    for (;;) {
      const auto items = state_->take_items(100);
      if (!items || items->empty()) return seen;
      for (const Item& item : *items) {
        if (const auto* event = std::get_if<Event>(&item)) seen.push_back(std::to_string(event->id().seq));
        if (const auto* gap = std::get_if<Gap>(&item))
          seen.push_back(std::string{to_string(gap->reason)} + ' ' + std::to_string(gap->first) + '-' +
                         std::to_string(gap->last));
      }
      feed_.refill([this](TopicTag, const StreamKey&, SeqRange range) { return lend(range.first.raw()); });
    }
  }

 private:
  static bool is_numbered() { return GetParam() == Order::total; }
  SharedBatch* lend(std::uint64_t seq) {
    const NetworkId network{};
    const TopicId id{};
    wire::BatchBuilder batch{home_->slabs().take(1024)};
    EXPECT_TRUE(batch.add(wire::EventView{}));
    return home_->lend(
        batch.finish({&toy_crypto(), &secret_, &network, &id, publisher_, Incarnation{1}, Seq{seq}}), name_,
        0);
  }

  const FeedTopic topic_{TopicTag{1}, GetParam()};
  const std::shared_ptr<const std::string> name_ = std::make_shared<const std::string>("t");
  const std::shared_ptr<BatchHome> home_ = std::make_shared<BatchHome>(std::make_shared<SystemClock>());
  const std::shared_ptr<SubscriptionState> state_ = std::make_shared<SubscriptionState>(
      "t", SubscribeOptions{.queue_bytes_max = 1}, SubscriptionState::Handler{});
  DropTable drops_;
  Feed feed_{state_, false, drops_};
  PeerId publisher_;
  SignSecret secret_{};
};

TEST_P(LaggingFeed, AGapKeepsItsPlaceAndItsReason) {
  for (const std::uint64_t seq : {1U, 2U, 3U}) deliver(seq);
  report(4, 5, Gap::Reason::lost);
  report(6, 6, Gap::Reason::expired);
  deliver(7);
  report(8, 8, Gap::Reason::lost);
  deliver(9);
  EXPECT_THAT(read_all(),
              testing::ElementsAre("1", "2", "3", "lost 4-5", "expired 6-6", "7", "lost 8-8", "9"));
}

INSTANTIATE_TEST_SUITE_P(Orders, LaggingFeed, testing::Values(Order::fifo, Order::total),
                         [](const auto& order) { return order.param == Order::fifo ? "fifo" : "total"; });

}  // namespace
}  // namespace boato
