// SPDX-License-Identifier: Apache-2.0
// Commit::before, whose events wait for the replicas while the subscription goes on with everything else.
#include "tests/host/lab.hpp"

#include <set>

namespace boato {
namespace {

class CommitBefore : public testing::Test {
 protected:
  Peer node(const std::string& name) {
    Options options{.data_dir = folder_ / name};
    return name == "a" ? started(std::move(options)) : joined(a_, std::move(options));
  }
  static void publish(Topic& topic, int count) {
    for (int i = 0; i < count; ++i) {
      const std::string text = std::to_string(i);
      ASSERT_TRUE(topic.publish(bytes(text), {.key = text})->wait(patience));
    }
  }

  const TempFolder folder_;
  Peer a_ = node("a");
  const Contract on_one_disk_{.durability = Durability::disk, .replicas = 1};
  const SubscribeOptions durable_{.from = Start::beginning(), .durable = "d", .commit = Commit::before};
  const SubscribeOptions member_{.from = Start::beginning(), .commit = Commit::before, .group = "g"};
};

TEST_F(CommitBefore, CancellingABusyMemberLosesNoEvent) {
  constexpr std::size_t count = 100;
  Topic topic = opened(a_, "t", on_one_disk_);
  publish(topic, count);
  Heard heard;
  for (std::size_t seen = 0; seen < count / 2;) {
    const auto member = a_.subscribe("t", member_, heard.handler());
    seen = heard.events(seen + 3).size();
  }
  const auto last = a_.subscribe("t", member_, heard.handler());
  const std::vector<std::string> all = texts(heard.events(count));
  EXPECT_EQ(std::set(all.begin(), all.end()).size(), count);
}

TEST_F(CommitBefore, AHandlerHearsThatItIsFencedOrClosed) {
  Topic topic = opened(a_, "t", on_one_disk_);
  publish(topic, 1);
  Heard first, second;
  const auto fenced = a_.subscribe("t", durable_, first.handler());
  first.events(1);
  Peer b = joined(a_);
  const auto closed = b.subscribe("t", durable_, second.handler());
  EXPECT_TRUE(first.wait_status(Status::Kind::fenced));
  ASSERT_TRUE(b.close());
  EXPECT_TRUE(second.wait_status(Status::Kind::closed));
}

}  // namespace
}  // namespace boato
