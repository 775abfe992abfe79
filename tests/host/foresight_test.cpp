// SPDX-License-Identifier: Apache-2.0
// Optimistic subscriptions: whatever is shown too early, what is left after all roll-backs is the order.
#include "node/engine/delivery/feed.hpp"
#include "node/host/base/clock.hpp"
#include "overlay/base/rng.hpp"
#include "overlay/link/toy_crypto.hpp"
#include "tests/host/lab.hpp"

#include <thread>

namespace boato {
namespace {

using testing::HasSubstr;

// An application that does as it is told.
struct Reader {
  struct Line {
    EventId id;
    std::uint64_t number = 0;
    std::string text;
  };
  std::vector<Line> lines;
  std::uint64_t rollbacks = 0, early = 0;

  void take(const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) {
      lines.push_back({event->id(), event->number(), std::string{event->text()}});
      early += event->number() == 0 ? 1 : 0;
    } else if (const auto* undo = std::get_if<Rollback>(&item)) {
      ++rollbacks;
      ASSERT_GT(undo->events, 0U);
      ASSERT_LE(undo->events, lines.size());
      const std::size_t stand = lines.size() - undo->events;
      EXPECT_EQ(lines[stand].id, undo->from);
      for (std::size_t i = stand; i < lines.size(); ++i) EXPECT_EQ(lines[i].number, 0U);
      lines.resize(stand);
    } else if (const auto* status = std::get_if<Status>(&item);
               status && status->kind == Status::Kind::decided) {
      ASSERT_LE(status->behind, lines.size());
      decided = lines.size() - status->behind;
      last = status->number;
    }
  }
  std::size_t decided = 0;
  std::uint64_t last = 0;
};

// The loop's side of one topic: events of some publishers come in one order and are numbered in another.
class Schedule {
 public:
  explicit Schedule(std::uint64_t seed, std::size_t queue_bytes) : rng_{seed}, queue_bytes_{queue_bytes} {
    for (std::size_t p = 0; p < publishers; ++p) {
      Key32 key{};
      key[0] = static_cast<std::uint8_t>(p + 1);
      toy_crypto().sign_keypair(key, ids_[p], secrets_[p]);
    }
    const auto mix = [&](std::vector<std::size_t>& turns) {
      for (std::size_t p = 0; p < publishers; ++p) turns.insert(turns.end(), each, p);
      rng_.shuffle(std::span{turns});
    };
    mix(coming_);
    deciding_ = coming_;
    for (std::size_t swaps = rng_.below(3) * each; swaps > 0; --swaps) {  // some worlds agree
      const auto i = static_cast<std::size_t>(rng_.below(deciding_.size() - 1));
      std::swap(deciding_[i], deciding_[i + 1]);
    }
  }

  void run(Reader& reader, std::vector<std::string>& order) {
    SubscribeOptions options;
    options.optimistic = true;
    options.queue_bytes_max = queue_bytes_;
    const auto state = std::make_shared<SubscriptionState>("t", options, SubscriptionState::Handler{});
    state->set_owner({[] {}, [] {}, [] {}, {}, {}});
    DropTable drops;
    Feed feed{state, false, drops};
    std::array<std::uint64_t, publishers> come{}, decided{};
    std::size_t next_come = 0, next_decided = 0;
    while (next_decided < deciding_.size()) {
      for (auto n = rng_.below(4); n > 0 && next_come < coming_.size(); --n) {
        const std::size_t p = coming_[next_come++];
        deliver(feed, p, ++come[p], 0);
      }
      for (auto n = rng_.below(4); n > 0 && next_decided < deciding_.size(); --n) {
        const std::size_t p = deciding_[next_decided];
        if (decided[p] == come[p]) break;  // its payload is not here
        deliver(feed, p, ++decided[p], ++next_decided);
        order.push_back(name(p, decided[p]));
      }
      end_turn(feed);
      if (rng_.chance(0.5)) poll(*state, reader);
    }
    for (int i = 0; i < 1000 && (i == 0 || feed.lags()); ++i) {
      poll(*state, reader);
      end_turn(feed);
    }
    poll(*state, reader);
  }
  static std::string name(std::size_t publisher, std::uint64_t seq) {
    return std::to_string(publisher) + "/" + std::to_string(seq);
  }

 private:
  static constexpr std::size_t publishers = 3, each = 40;

  void deliver(Feed& feed, std::size_t publisher, std::uint64_t seq, std::uint64_t number) {
    SharedBatch* batch = home_->lend(event(publisher, seq), topic_, 0);
    batch->number = number;
    feed.deliver({TopicTag{1}, Order::total}, batch, 0, 1);
    BatchHome::drop(batch);
  }
  EventRef event(std::size_t publisher, std::uint64_t seq) {
    wire::BatchBuilder batch{home_->slabs().take(1024)};
    const std::string text = name(publisher, seq);
    wire::EventView view;
    view.payload = bytes(text);
    EXPECT_TRUE(batch.add(view));
    return batch.finish(
        {&toy_crypto(), &secrets_[publisher], &network_, &id_, ids_[publisher], Incarnation{1}, Seq{seq}});
  }
  // As Dispatcher::wake().
  void end_turn(Feed& feed) {
    feed.refill([this](TopicTag, const StreamKey& stream, SeqRange range) {
      const auto p = static_cast<std::size_t>(std::ranges::find(ids_, stream.publisher) - ids_.begin());
      return home_->lend(event(p, range.first.raw()), topic_, 0);
    });
    feed.end_turn();
    home_->collect();
  }
  static void poll(SubscriptionState& state, Reader& reader) {
    const auto items = state.take_items(1000);
    ASSERT_TRUE(items.has_value());
    for (const Item& item : *items) reader.take(item);
  }

  Rng rng_;
  std::size_t queue_bytes_;
  std::shared_ptr<BatchHome> home_ = std::make_shared<BatchHome>(std::make_shared<SystemClock>());
  const std::shared_ptr<const std::string> topic_ = std::make_shared<const std::string>("t");
  const NetworkId network_{};
  const TopicId id_{};
  std::array<PeerId, publishers> ids_{};
  std::array<SignSecret, publishers> secrets_{};
  std::vector<std::size_t> coming_, deciding_;
};

void expect_the_order(std::size_t queue_bytes) {
  std::uint64_t rollbacks = 0, early = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Reader reader;
    std::vector<std::string> order, left;
    Schedule{seed, queue_bytes}.run(reader, order);
    for (std::size_t i = 0; i < reader.lines.size(); ++i) {
      left.push_back(reader.lines[i].text);
      EXPECT_TRUE(reader.lines[i].number == 0 || reader.lines[i].number == i + 1);
    }
    ASSERT_EQ(left, order) << "seed " << seed;
    EXPECT_TRUE(reader.lines.back().number > 0 || reader.last == order.size()) << "seed " << seed;
    rollbacks += reader.rollbacks;
    early += reader.early;
  }
  EXPECT_GT(rollbacks, 300U);
  EXPECT_GT(early, 3000U);
}

TEST(Optimistic, WhatIsLeftAfterRollBacksIsTheOrder) { expect_the_order(std::size_t{1} << 20); }

TEST(Optimistic, AlsoWhileTheSubscriptionIsSlow) { expect_the_order(2000); }

TEST(Optimistic, EndsLikeAnyOtherSubscription) {
  constexpr std::size_t each = 300;
  Peer a = started();
  opened(a, "t", Contract{.order = Order::total});
  Peer b = joined(a);
  Heard heard;
  auto usual = b.subscribe("t", {}, heard.handler());
  auto optimistic = b.subscribe("t", {.optimistic = true});
  ASSERT_TRUE(optimistic.has_value()) << optimistic.error().detail;
  ASSERT_TRUE(heard.wait_status(Status::Kind::ready));
  Reader reader;
  const auto until = [&](auto&& enough) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    while (!enough() && std::chrono::steady_clock::now() < deadline) {
      const auto items = optimistic->poll(std::chrono::milliseconds{100});
      ASSERT_TRUE(items.has_value()) << items.error().detail;
      for (const Item& item : *items) reader.take(item);
    }
    ASSERT_TRUE(enough());
  };

  const auto publish = [&](Peer& peer, const std::string& name) {
    Topic topic = opened(peer, "t");
    for (std::size_t i = 0; i < each; ++i) EXPECT_TRUE(topic.publish(bytes(name + std::to_string(i))));
  };
  std::thread other{[&] { publish(b, "b"); }};
  publish(a, "a");
  other.join();
  const std::vector<std::string> order = texts(heard.events(2 * each));
  until([&] {
    std::vector<std::string> left;
    for (const Reader::Line& line : reader.lines) left.push_back(line.text);
    return left == order;
  });

  EXPECT_GT(reader.early, 0U);
}

TEST(Optimistic, NeedsATotalOrder) {
  Peer a = started();
  opened(a, "plain");

  auto plain = a.subscribe("plain", {.optimistic = true});
  const auto all = a.subscribe("#", {.optimistic = true});

  ASSERT_TRUE(plain.has_value());
  const auto items = plain->poll(patience);
  EXPECT_EQ(code(items), Errc::not_allowed);
  EXPECT_THAT(items.error().detail, HasSubstr("order total"));
  EXPECT_EQ(code(all), Errc::not_allowed);
}

TEST(Optimistic, IsRefusedWhereNobodyIsToSeeWhatIsNotDecided) {
  Peer a = started();
  auto topic = a.topic("answers", Contract{.order = Order::total_causal});
  ASSERT_TRUE(topic.has_value());

  auto early = a.subscribe("answers", {.optimistic = true});

  ASSERT_TRUE(early.has_value());
  EXPECT_EQ(code(early->poll(patience)), Errc::not_allowed);
}

}  // namespace
}  // namespace boato
