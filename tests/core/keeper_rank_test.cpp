// SPDX-License-Identifier: Apache-2.0
// Only the first keeper of a queue reads the bound topics on disk, so that role must not stay with one that
// cannot serve.
#include "overlay/queue/keeper.hpp"
#include "tests/multicast/lab.hpp"

namespace boato::queue {
namespace {

Delivery delivery_of(lab::Lab& lab, const Self& publisher, const Operation& operation, std::uint64_t number) {
  std::array<std::byte, 128> room{};
  const Buffer payload = encode(operation);
  wire::EventView event;
  event.ext = Bytes{room}.first(*wire::encode_ext({operation_type, {}}, room));
  event.payload = payload;
  wire::BatchBuilder builder{lab.slabs().take(4096)};
  EXPECT_TRUE(builder.add(event));
  const TopicId topic{};
  Delivery delivery;
  delivery.batch = builder.finish({publisher.crypto, publisher.secret, &publisher.network, &topic,
                                   publisher.id, publisher.incarnation, Seq{number}, false});
  delivery.count = 1;
  delivery.number = number;
  return delivery;
}

class KeeperRank : public testing::TestWithParam<Operation> {};

TEST_P(KeeperRank, TheSecondKeeperIsFirstWhileTheFirstWaitsForTheLog) {
  lab::Lab lab{3};
  lab.pass(std::chrono::seconds{5});
  const TopicTag tag = lab.open(0, Use::publish, contract_of({}, Durability::memory, 3), topic_of("q"));
  lab.pass(std::chrono::seconds{5});
  const auto voters = lab.at(0).core->directory().find(tag)->replicas.voters();
  std::map<PeerId, std::size_t> index;
  for (std::size_t i = 0; i < lab.size(); ++i) index[lab.at(i).self.id] = i;
  const Config config;
  Port port;
  port.open = [tag](Time, const std::string&) { return std::optional{tag}; };
  port.publish = [](TopicTag, Bytes, std::uint64_t) { return std::optional{Seq{1}}; };
  port.lacks_room = [](TopicTag) { return false; };
  const FindClient no_client;
  const Observer no_observer;
  Keeper second{
      {config, *lab.at(index[voters[1]]).core, port, tag, topic_of("q")}, {}, 0, no_client, no_observer};
  const auto is_first_after = [&](Duration time) {
    second.run(lab.now() + time, {.member = true, .rank = 1});
    return second.first();
  };
  EXPECT_FALSE(is_first_after({}));
  second.on_live();
  EXPECT_FALSE(is_first_after({}));
  ASSERT_TRUE(second.serving());

  const Self& first = lab.at(index[voters[0]]).self;
  second.on_delivery(lab.now(), delivery_of(lab, first, GetParam(), 1));
  EXPECT_FALSE(is_first_after(std::chrono::seconds{1}))
      << "the request is from the time when all keepers waited";

  second.on_delivery(lab.now() + std::chrono::seconds{7}, delivery_of(lab, first, GetParam(), 2));
  EXPECT_TRUE(is_first_after(std::chrono::seconds{15}));
  EXPECT_FALSE(is_first_after(std::chrono::seconds{19}));
}

INSTANTIATE_TEST_SUITE_P(Requests, KeeperRank, testing::Values(Operation{Due{}}, Operation{WantCheckpoint{}}),
                         [](const auto& request) { return request.index == 0 ? "Log" : "Checkpoint"; });

}  // namespace
}  // namespace boato::queue
