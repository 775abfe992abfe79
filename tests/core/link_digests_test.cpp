// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/link_digests.hpp"

#include "overlay/wire/event_messages.hpp"

#include <gmock/gmock.h>

namespace boato {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

class Digests : public testing::Test {
 protected:
  // The topic's tag identifies a frame.
  void send(std::uint32_t link, std::uint64_t topic, milliseconds wait = {}) {
    fx.send_within(wait, LinkId{link}, Flow::control, wire::Have{TopicTag{topic}, {}});
  }
  // The links and topics of the frames that leave now.
  std::vector<std::pair<std::uint32_t, std::uint64_t>> leaving() {
    digests.on_deadline(now, fx);
    digests.collect(now, fx);
    std::vector<std::pair<std::uint32_t, std::uint64_t>> frames;
    for (const Send& each : fx.sends()) {
      wire::Have have;
      EXPECT_TRUE(wire::decode(fx.envelope(each), have));
      frames.emplace_back(each.link.raw(), have.topic.raw());
    }
    fx.clear();
    return frames;
  }

  Time now{std::chrono::seconds{1}};
  Effects fx;
  LinkDigests digests;
};

TEST_F(Digests, RideInFrontOfTheNextFrameOfTheirLink) {
  send(1, 10, milliseconds{800});
  send(2, 20, milliseconds{800});
  ASSERT_THAT(leaving(), IsEmpty());

  send(1, 11, milliseconds{800});
  send(1, 12);

  EXPECT_THAT(leaving(), ElementsAre(Pair(1, 10), Pair(1, 11), Pair(1, 12)));
  EXPECT_EQ(digests.next_deadline(), now + milliseconds{800});
}

TEST_F(Digests, LeaveWhenTheirMostUrgentFrameIsDue) {
  send(1, 10, milliseconds{800});
  send(1, 11, milliseconds{200});
  send(2, 20, milliseconds{800});
  ASSERT_THAT(leaving(), IsEmpty());
  ASSERT_EQ(digests.next_deadline(), now + milliseconds{200});

  now = digests.next_deadline();

  EXPECT_THAT(leaving(), ElementsAre(Pair(1, 10), Pair(1, 11)));
}

TEST_F(Digests, LeaveAtOnceWhenAnotherLinkIsLost) {
  send(1, 10, milliseconds{800});
  send(2, 20, milliseconds{800});
  ASSERT_THAT(leaving(), IsEmpty());

  digests.on_link_down(LinkId{1}, fx);

  EXPECT_THAT(leaving(), ElementsAre(Pair(2, 20)));
  EXPECT_EQ(digests.next_deadline(), never);
}

TEST_F(Digests, LeaveWhenTheyFillAPacket) {
  for (std::uint64_t topic = 1; topic <= LinkDigests::bytes_max; ++topic) send(1, topic, milliseconds{800});

  EXPECT_EQ(leaving().size(), LinkDigests::bytes_max);
}

}  // namespace
}  // namespace boato
