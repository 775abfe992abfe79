// SPDX-License-Identifier: Apache-2.0
// In a topic without replicas, no timer delays a receipt for which a program waits. The time is virtual.
#include "tests/sim/true_answers.hpp"

namespace boato::sim {
namespace {

// The parameter is the subscriber's filter.
class PromptReceipts : public TrueAnswers, public testing::WithParamInterface<const char*> {
 protected:
  void SetUp() override {
    subscribe(1, "t", {.where = GetParam()});
    topic = open(0, "t");
    site.pass(seconds{20});
  }
  Result<boato::Publication> send() { return TopicAccess::publish(*topic, bytes("x"), {.key = "k"}); }
  Duration time_to_receipt(const Result<boato::Publication>& sent) {
    const Time began = site.now();
    while (TopicAccess::awaited_by(*sent) != nullptr && site.now() - began < seconds{5})
      site.pass(milliseconds{1});
    const auto receipt = TopicAccess::receipt(*sent);
    EXPECT_TRUE(receipt && receipt->stored_by == 1);
    return site.now() - began;
  }
  [[nodiscard]] Duration round_trip() { return site.core(0).links().find(site.core(1).self().id)->rtt; }

  Result<Topic> topic{Errc::no_such};
};

TEST_P(PromptReceipts, TakeOneRoundTripEach) {
  Duration sum{0};
  for (int i = 0; i < 20; ++i) sum += time_to_receipt(send());

  EXPECT_LT(sum / 20, round_trip() + MulticastConfig{}.taken_after / 2);
}

TEST_P(PromptReceipts, ComeAtOnceWhenTheProgramBeginsToWaitLate) {
  Result<boato::Publication> last{Errc::no_such};
  for (int i = 0; i < 3; ++i) {
    last = send();
    site.pass(milliseconds{100});
  }

  EXPECT_LT(time_to_receipt(last), 2 * round_trip() + MulticastConfig{}.taken_flow);
}
INSTANTIATE_TEST_SUITE_P(Filters, PromptReceipts, testing::Values("", "$key = 'k'"));

}  // namespace
}  // namespace boato::sim
