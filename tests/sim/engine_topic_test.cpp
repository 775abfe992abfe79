// SPDX-License-Identifier: Apache-2.0
// Scripted cases of topics and their history, in virtual time.
#include "node/engine/api/name_calls.hpp"
#include "tests/sim/engine_site.hpp"

#include <gmock/gmock.h>

namespace boato::sim {
namespace {

class EngineTopics : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;
  static constexpr Duration within = std::chrono::seconds{60};

  static Topic open(EngineSite& site, std::uint32_t node, const std::string& name,
                    const std::optional<Contract>& contract = {}) {
    return *site.await(node, open_name_call(site.peer(node), name, contract, within));
  }
  // The number and the text of each event that comes before the status `live`.
  static Lines history(EngineSite& site, std::uint32_t node, const Start& from) {
    Lines lines;
    bool is_live = false;
    const auto handler = [&](const Item& item) {
      if (const auto* event = std::get_if<Event>(&item))
        lines.push_back(std::to_string(event->number()) + " " + std::string{event->text()});
      if (const auto* status = std::get_if<Status>(&item)) is_live |= status->kind == Status::Kind::live;
    };
    const auto subscription =
        site.await(node, subscribe_name_call(site.peer(node), "t", {.from = from}, handler));
    EXPECT_TRUE(subscription && site.await([&] { return is_live; }));
    return lines;
  }
};

// Three of six nodes keep the topic. The others must fetch their own events too.
TEST_F(EngineTopics, WhoReadsFromTheBeginningGetsItsOwnEventsToo) {
  constexpr std::uint32_t nodes = 6;
  EngineSite site{nodes};
  Lines all;
  for (std::uint32_t node = 0; node < nodes; ++node) {
    const std::string text = "of " + std::to_string(node);
    const Topic topic = open(site, node, "t", Contract{.order = Order::total});
    ASSERT_TRUE(site.receipt(TopicAccess::publish(topic, bytes(text), {})));
    all.push_back(std::to_string(node + 1) + " " + text);
  }

  for (std::uint32_t node = 0; node < nodes; ++node) EXPECT_EQ(history(site, node, Start::beginning()), all);
}

// One of the four nodes is no replica.
TEST_F(EngineTopics, WhoBeginsWithTheLastOnesGetsThose) {
  constexpr std::uint32_t nodes = 4;
  EngineSite site{nodes};
  const Topic topic = open(site, 0, "t", Contract{.order = Order::total});
  for (const char* key : {"x", "y", "x", "z", "z"})
    ASSERT_TRUE(site.receipt(TopicAccess::publish(topic, bytes(key), {.key = key})));

  for (std::uint32_t node = 0; node < nodes; ++node) {
    EXPECT_THAT(history(site, node, Start::events(2)), testing::ElementsAre("4 z", "5 z"));
    EXPECT_THAT(history(site, node, Start::last()), testing::ElementsAre("2 y", "3 x", "5 z"));
  }
}

TEST_F(EngineTopics, IdleOnesMakeRoomAndContinueTheirIdsWhenOpenedAgain) {
  CoreConfig config;
  config.topics_max = 4;
  EngineSite site{1, config};
  std::vector<std::uint64_t> ids;
  for (const char* name : {"t", "u", "v", "w", "x", "t"}) {
    const Topic topic = open(site, 0, name);
    const auto receipt = site.receipt(TopicAccess::publish(topic, bytes("x"), {}));
    ASSERT_TRUE(receipt);
    if (topic.name() == "t") ids.push_back(receipt->id.seq);
  }
  EXPECT_THAT(ids, testing::ElementsAre(1, 2));
}

}  // namespace
}  // namespace boato::sim
