// SPDX-License-Identifier: Apache-2.0
// Incarnations that repeat or fall, among whole peers without I/O.
#include "tests/core/disk_guests.hpp"
#include "tests/core/lifecycle_lab.hpp"

namespace boato::lab {
namespace {

// A publisher of release 0.4.0 has published "0", and starts again with the same incarnation.
class Twin : public testing::TestWithParam<bool> {
 protected:
  static constexpr std::size_t guest = DiskGuests::guest;

  void SetUp() override {
    lab_.start_guest(guest, 1, Lacks{wire::flag_ranks});
    join();
    ASSERT_TRUE(site_.publish(guest));
    const Duration first_start{static_cast<Duration::rep>(lab_.at(guest).self.incarnation.raw())};
    lab_.pass(seconds{1});
    lab_.kill(guest);
    const bool has_only_the_store = GetParam();
    for (std::size_t node = 0; has_only_the_store && node < DiskGuests::nodes; ++node)
      ASSERT_TRUE(site_.restart(node, false));
    lab_.pass(seconds{5});
    lab_.restart(guest, 0, first_start - lab_.now().time_since_epoch());
    join();
  }
  void join() {
    ASSERT_TRUE(site_.until([&] { return lab_.at(guest).core->directory().find(site_.tag) != nullptr; }));
    lab_.open(guest, Use::publish);
    ASSERT_TRUE(site_.until([&] { return lab_.at(guest).core->topic_ready(site_.tag); }));
  }
  bool publish(std::string_view payload) {
    lab_.publish(guest, site_.tag, payload);
    lab_.pass(seconds{30});
    return std::ranges::any_of(lab_.at(guest).taken, &TakenNotice::stored);
  }

  DiskGuests site_{{}, {}};
  Lab& lab_ = site_.lab;
};

TEST_P(Twin, GetsNoReceiptForOtherBytes) {
  EXPECT_FALSE(publish("other"));
  EXPECT_FALSE(publish("next"));
  EXPECT_TRUE(was_told(lab_.at(0), TopicNotice::Kind::contested));
}

TEST_P(Twin, GetsAReceiptForTheSameBytes) {
  EXPECT_TRUE(publish("0"));
  EXPECT_FALSE(was_told(lab_.at(0), TopicNotice::Kind::contested));
}

INSTANTIATE_TEST_SUITE_P(CacheOrStore, Twin, testing::Bool());

using TwinAndStore = Twin;

TEST_P(TwinAndStore, AFailedReadGivesNoReceiptForOtherBytes) {
  site_.fails_reads = true;
  EXPECT_FALSE(publish("other"));
}

TEST_P(TwinAndStore, AFailedReadIsRepeated) {
  site_.fails_reads = true;
  EXPECT_FALSE(publish("0"));
  site_.fails_reads = false;
  EXPECT_TRUE(publish("next"));
}

INSTANTIATE_TEST_SUITE_P(Store, TwinAndStore, testing::Values(true));

TEST(Identity, AMemberThatRestartsWithALowerIncarnationIsServed) {
  Lab lab{overlay_size};
  lab.kill(2);
  lab.restart(2, 0, minutes{60});
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(2, Use::publish);
  lab.pass(seconds{1});
  lab.open(1, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.kill(2);
  lab.pass(seconds{30});

  lab.restart(2, 0);
  lab.pass(seconds{5});
  lab.open(2, Use::subscribe);
  lab.pass(seconds{20});

  EXPECT_TRUE(was_told(lab.at(2), TopicNotice::Kind::outranked));
  const auto members = lab.at(1).core->members(tag);
  EXPECT_EQ(std::ranges::count(members, std::pair{lab.at(2).self.id, true}), 1);
  lab.publish(1, tag, "x");
  lab.pass(seconds{1});
  EXPECT_EQ(times(lab.at(2), "x"), 1U);
}

}  // namespace
}  // namespace boato::lab
