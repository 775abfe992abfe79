// SPDX-License-Identifier: Apache-2.0
// Topics of order total as a program has them: receipts, numbers, and machines on top.
#include <boato/machine.hpp>

#include "tests/host/lab.hpp"

#include <thread>

namespace boato {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const Contract total{.order = Order::total};

std::vector<std::string> numbered(const std::vector<Event>& events) {
  std::vector<std::string> out;
  for (const Event& event : events)
    out.push_back(std::to_string(event.number()) + " " + std::string{event.text()});
  return out;
}

std::optional<Receipt> receipt(Topic& topic, std::string_view text) {
  const auto published = topic.publish(bytes(text));
  const auto receipt = published ? published->wait(patience) : published.error();
  EXPECT_TRUE(receipt.has_value()) << text << ": " << receipt.error().detail;
  return receipt ? std::optional{*receipt} : std::nullopt;
}

TEST(Ordered, ReceiptsNameThePlaceThatEverybodySees) {
  Peer a = started();
  Topic here = opened(a, "t", total);
  Peer b = joined(a);  // and knows what a knows
  Topic there = opened(b, "t");
  Heard heard;
  auto sub = b.subscribe("t", {}, heard.handler());
  ASSERT_TRUE(heard.wait_status(Status::Kind::ready));

  const auto first = receipt(here, "one");
  const auto second = receipt(there, "two");

  ASSERT_TRUE(first && second);
  EXPECT_EQ(first->reached, ReceiptLevel::ordered);
  EXPECT_EQ(second->number, first->number + 1);
  EXPECT_THAT(numbered(heard.events(2)),
              ElementsAre(std::to_string(first->number) + " one", std::to_string(second->number) + " two"));
}

TEST(Ordered, AHistoryReaderDoesNotBringARemovedTopicBack) {
  Peer a = started();
  opened(a, "t", total);
  Heard heard;
  auto sub = a.subscribe("t", {.from = Start::number(1)}, heard.handler());
  ASSERT_TRUE(heard.wait_status(Status::Kind::live));

  ASSERT_TRUE(a.remove_topic("t"));
  ASSERT_TRUE(heard.wait_status(Status::Kind::topic_refused));

  EXPECT_EQ(code(a.find_topic("t")), Errc::no_such);
  EXPECT_EQ(std::ranges::count(a.topics(), "t", &TopicInfo::name), 0);
  Topic again = opened(a, "t", total);
  ASSERT_TRUE(receipt(again, "new"));
  EXPECT_THAT(texts(heard.events(1)), ElementsAre("new"));
}

TEST(Ordered, TwoPublishersAtOnceHaveOneOrderEverywhere) {
  constexpr int each = 300;
  Peer a = started();
  opened(a, "t", total);
  Peer b = joined(a);
  Heard at_a, at_b;
  auto sub_a = a.subscribe("t", {}, at_a.handler());
  auto sub_b = b.subscribe("t", {}, at_b.handler());
  ASSERT_TRUE(at_a.wait_status(Status::Kind::ready) && at_b.wait_status(Status::Kind::ready));

  const auto publish = [](Peer& peer, const std::string& name) {
    Topic topic = opened(peer, "t");
    for (int i = 0; i < each; ++i) EXPECT_TRUE(topic.publish(bytes(name + std::to_string(i))));
  };
  std::thread other{[&] { publish(b, "b"); }};
  publish(a, "a");
  other.join();

  const auto events = at_a.events(2 * each);
  EXPECT_EQ(numbered(events), numbered(at_b.events(2 * each)));
  EXPECT_EQ(events.back().number() - events.front().number() + 1, 2U * each);
}

TEST(Ordered, WhatNeedsNumbersIsRefusedWithoutThem) {
  Peer a = started();
  Topic plain = opened(a, "plain");

  const auto ordered = plain.publish(bytes("x"), {.receipt = ReceiptLevel::ordered});

  EXPECT_EQ(code(ordered), Errc::not_allowed);
  EXPECT_THAT(ordered.error().detail, HasSubstr("total order"));
  EXPECT_EQ(code(Machine::start(a, "plain", {.apply = [](const Event&) { return ""; }, .contract = {}})),
            Errc::not_allowed);
}

TEST(Ordered, CompareAndSetPublishesAtItsNumberOrNotAtAll) {
  Peer a = started();
  Topic topic = opened(a, "t", total);
  Peer b = joined(a);
  Heard heard;
  auto sub = b.subscribe("t", {}, heard.handler());
  ASSERT_TRUE(heard.wait_status(Status::Kind::ready));
  const auto set = [&](std::string_view text, std::uint64_t expect) -> Result<Receipt> {
    const auto sent = topic.publish(bytes(text), {.expect = expect});
    return sent ? sent->wait(patience) : Result<Receipt>{sent.error()};
  };

  const auto first = set("one", 0), late = set("another one", 0), second = set("two", 1);

  ASSERT_TRUE(first && second);
  EXPECT_EQ(second->number, 2U);
  EXPECT_EQ(code(late), Errc::expect_failed);
  EXPECT_EQ(late.error().number, 1U);
  EXPECT_THAT(numbered(heard.events(2)), ElementsAre("1 one", "2 two"));
  Topic plain = opened(a, "plain");
  EXPECT_EQ(code(plain.publish(bytes("x"), {.expect = 0})), Errc::not_allowed);
  EXPECT_EQ(code(topic.publish(bytes("x"), {.expect = 2, .receipt = ReceiptLevel::stored})),
            Errc::not_allowed);
}

// It keeps no topic, and what it has published has long left its cache.
TEST(Ordered, APublisherIsGivenItsOwnPast) {
  Peer a = started();
  Topic first = opened(a, "t", total);
  Peer b = joined(a), c = joined(a);
  Peer d = joined(a, {.set = {{"limits.cache_bytes_max", "64KiB"}}});
  Topic topic = opened(d, "t");
  for (int i = 1; i <= 300; ++i) ASSERT_TRUE(receipt(topic, std::string(1000, i % 2 == 0 ? 'a' : 'b')));

  Heard heard;
  auto sub = d.subscribe("t", {.from = Start::beginning()}, heard.handler());

  ASSERT_TRUE(sub.has_value()) << sub.error().detail;
  EXPECT_TRUE(heard.accounts_for(300));
  EXPECT_THAT(heard.gaps(), testing::IsEmpty());
  EXPECT_EQ(heard.events(300)[7].number(), 8U);
}

TEST(Guests, WaitForTheMembersOfATopicThatTheyOnlyPublishIn) {
  Peer node = started();
  Heard heard;
  const auto subscription = node.subscribe("t", {}, heard.handler());
  const Topic at_node = opened(node, "t");
  Peer guest = joined(node, {.role = Role::guest});

  EXPECT_TRUE(opened(guest, "t").wait_members(1, patience));
}

// A word that grows: any two orders of the same operations give different ones.
struct Word {
  std::string text;
  Machine::Options options() {
    Machine::Options made;
    made.apply = [this](const Event& event) {
      text += event.text();
      return std::to_string(text.size());
    };
    made.snapshot = [this] { return text; };
    made.restore = [this](std::string_view state) { text = state; };
    return made;
  }
};

Machine machine(Peer& peer, Machine::Options options) {
  auto made = Machine::start(peer, "word", std::move(options), patience);
  if (!made) {
    ADD_FAILURE() << made.error().detail;
    std::abort();
  }
  return std::move(*made);
}

std::string state(Machine& machine, const Word& word, std::uint64_t at_least) {
  std::string seen;
  const auto read = machine.read(
      at_least, [&] { seen = word.text; }, patience);
  EXPECT_TRUE(read.has_value()) << (read ? "" : read.error().detail);
  return seen;
}

TEST(Machines, HaveOneStateWhoeverSubmits) {
  Peer a = started();
  Peer b = joined(a);
  Word at_a, at_b;
  Machine here = machine(a, at_a.options());
  Machine there = machine(b, at_b.options());

  std::uint64_t version = 0;
  std::thread other{[&] {
    for (int i = 0; i < 50; ++i) EXPECT_TRUE(there.submit(bytes("b"), patience));
  }};
  for (int i = 0; i < 50; ++i) {
    const auto done = here.submit(bytes("a"), patience);
    ASSERT_TRUE(done.has_value()) << done.error().detail;
    EXPECT_EQ(done->result, std::to_string(done->version));  // one letter each
    EXPECT_GT(done->version, std::exchange(version, done->version));
  }
  other.join();

  EXPECT_EQ(state(here, at_a, 100), state(there, at_b, 100));
  EXPECT_EQ(here.version(), 100U);
}

TEST(Machines, ALateReplicaCatchesUp) {
  Peer a = started();
  Word at_a, at_b, at_c;
  Machine here = machine(a, at_a.options());
  for (const char* letter : {"x", "y", "z"}) ASSERT_TRUE(here.submit(bytes(letter), patience));
  const auto snapshot = here.snapshot();
  ASSERT_TRUE(snapshot.has_value());
  const auto last = here.submit(bytes("!"), patience);
  ASSERT_TRUE(last.has_value());

  Peer b = joined(a);
  Machine from_operations = machine(b, at_b.options());
  Peer c = joined(a);
  Machine::Options options = at_c.options();
  options.from = *snapshot;
  Machine from_snapshot = machine(c, std::move(options));

  EXPECT_EQ(state(from_operations, at_b, last->version), "xyz!");
  EXPECT_EQ(state(from_snapshot, at_c, last->version), "xyz!");
}

// Release 0.4.0 declares exactly this contract.
TEST(Machines, TheDefaultContractStaysAsItIsDeclared) {
  Peer a = started();
  Word word;
  Machine here = machine(a, word.options());

  EXPECT_TRUE(a.topic("word", total, patience));
}

TEST(Machines, AReplicaThatLacksTheOperationsShowsNoEmptyState) {
  Peer a = started();
  Word at_a, at_b;
  Machine::Options options = at_a.options();
  options.contract.retain_count = 1;
  Machine here = machine(a, options);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(here.submit(bytes("x"), patience));
  Peer b = joined(a);
  Machine::Options late = at_b.options();
  late.contract = options.contract;
  Machine there = machine(b, late);

  EXPECT_EQ(code(there.read(
                0, [] {}, patience)),
            Errc::fenced);
}

TEST(Machines, ARepeatedOperationIsAppliedOnceAtAnyReplica) {
  Peer a = started();
  Peer b = joined(a);
  Word at_a, at_b;
  Machine here = machine(a, at_a.options());
  Machine there = machine(b, at_b.options());
  const auto first = here.submit_once(bytes("x"), {"client", 1}, patience);
  ASSERT_TRUE(first && here.submit(bytes("y"), patience));

  const auto again = there.submit_once(bytes("x"), {"client", 1}, patience);

  ASSERT_TRUE(again.has_value()) << again.error().detail;
  EXPECT_FALSE(first->duplicate);
  EXPECT_TRUE(again->duplicate);
  EXPECT_EQ(again->result, first->result);
  EXPECT_EQ(state(there, at_b, there.version()), "xy");
}

TEST(Machines, AReadSaysWhereTheReplicaIsWhenItIsBehind) {
  Peer a = started();
  Word word;
  Machine here = machine(a, word.options());
  ASSERT_TRUE(here.submit(bytes("x"), patience));

  const auto read = here.read(
      7, [] {}, Duration{0});

  EXPECT_EQ(code(read), Errc::timeout);
  EXPECT_EQ(read.error().number, 1U);
}

TEST(Machines, ALatestReadSeesWhatWasSubmittedElsewhereBefore) {
  Peer a = started();
  Peer b = joined(a);
  Word at_a, at_b;
  Machine here = machine(a, at_a.options());
  Machine there = machine(b, at_b.options());

  for (std::size_t i = 1; i <= 30; ++i) {
    ASSERT_TRUE(here.submit(bytes("x"), patience));
    std::size_t seen = 0;
    const auto read = there.read_latest([&] { seen = at_b.text.size(); }, patience);
    ASSERT_TRUE(read.has_value()) << read.error().detail;
    EXPECT_EQ(seen, i);
    EXPECT_EQ(*read, 2 * i);  // the read has a place of its own
  }
}

// One of three has an apply() that draws lots.
TEST(Machines, AReplicaThatDivergesIsNamedAndStops) {
  Peer a = started();
  Peer b = joined(a), c = joined(a);
  Word at_a, at_b, at_c;
  std::mutex mutex;
  std::vector<PeerId> named;
  const auto options = [&](Word& word) {
    Machine::Options made = word.options();
    made.compare_every = 64;
    made.digest = made.snapshot;
    made.on_diverged = [&](const PeerId& replica, std::uint64_t version) {
      std::lock_guard lock{mutex};
      EXPECT_EQ(version % 64, 0U);
      named.push_back(replica);
    };
    return made;
  };
  Machine::Options odd = options(at_b);
  odd.apply = [&](const Event& event) {
    at_b.text += at_b.text.size() == 20 ? "?" : event.text();
    return std::to_string(at_b.text.size());
  };
  Machine here = machine(a, options(at_a)), there = machine(b, std::move(odd)),
          third = machine(c, options(at_c));

  const auto all_say_so = [&] {
    std::lock_guard lock{mutex};
    return named.size() >= 3;
  };
  for (Machine* replica : {&there, &third}) ASSERT_TRUE(replica->submit(bytes("x"), patience));
  for (int i = 0; i < 5000 && !all_say_so(); ++i) {
    const auto done = here.submit(bytes("x"), patience);
    ASSERT_TRUE(done.has_value()) << done.error().detail;
  }

  ASSERT_TRUE(all_say_so());
  EXPECT_THAT(named, testing::Each(b.id()));
  EXPECT_EQ(code(there.read(
                0, [] {}, patience)),
            Errc::fenced);
  const auto refused = there.submit(bytes("x"), patience);
  EXPECT_EQ(code(refused), Errc::fenced);
  EXPECT_THAT(refused.error().detail, HasSubstr("differs from the other replicas"));
  ASSERT_TRUE(third.submit(bytes("x"), patience));
  EXPECT_TRUE(here.submit(bytes("x"), patience));
}

// Each adds 1 to what it has read, if nobody else has written since.
TEST(Machines, TenWritersIncrementOneNumber) {
  constexpr int writers = 10, each = 5;
  Peer a = started();
  Peer b = joined(a);
  int at_a = 0, at_b = 0;
  const auto options = [](int& x) {
    Machine::Options made;
    made.apply = [&x](const Event& event) {
      x = std::stoi(std::string{event.text()});
      return std::string{};
    };
    return made;
  };
  Machine here = machine(a, options(at_a)), there = machine(b, options(at_b));

  std::vector<std::thread> threads;
  for (int i = 0; i < writers; ++i)
    threads.emplace_back([&, mine = i % 2 == 0 ? &here : &there, x = i % 2 == 0 ? &at_a : &at_b] {
      for (int done = 0; done < each;) {
        int seen = 0;
        const auto version = mine->read(
            0, [&] { seen = *x; }, patience);
        const auto set = mine->submit(bytes(std::to_string(seen + 1)), patience, *version);
        if (set) ++done;
        if (!set) {
          ASSERT_EQ(code(set), Errc::expect_failed) << set.error().detail;
        }
      }
    });
  for (std::thread& thread : threads) thread.join();

  // A success was applied where it was submitted; the other replica may be one behind.
  for (Machine* replica : {&here, &there}) {
    const auto read = replica->read(
        writers * each, [] {}, patience);
    EXPECT_TRUE(read.has_value());
    EXPECT_EQ(replica->version(), std::uint64_t{writers * each});
  }
  EXPECT_EQ(at_a, writers * each);
  EXPECT_EQ(at_b, writers * each);
}

}  // namespace
}  // namespace boato
