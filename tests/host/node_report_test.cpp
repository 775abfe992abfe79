// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/node_report.hpp"

#include <gtest/gtest.h>

namespace boato::report {
namespace {

using namespace std::string_view_literals;

Node sample_report(std::size_t topics) {
  Node node;
  node.published = UINT64_MAX;
  node.topics.resize(topics, Topic{"orders", 1, 2, 3, 4, 5, Replica{.behind = 7, .leader = PeerId{}}});
  node.gateways.push_back({.protocol = "mqtt", .clients = {{"127.0.0.1:1", "ana", "\xff not text"}}});
  return node;
}

TEST(NodeReport, HoldsAsManyTopicsAsAPeerCanOpen) {
  const std::string bytes = encode(sample_report(16'384));
  Node node;
  ASSERT_TRUE(decode(bytes, node));
  EXPECT_EQ(encode(node), bytes);
  EXPECT_EQ(node.gateways.at(0).clients.at(0).label, "\xff not text");
}

TEST(NodeReport, RefusesEveryTruncation) {
  const std::string bytes = encode(sample_report(2));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    Node node;
    EXPECT_FALSE(decode(bytes.substr(0, size), node)) << size;
  }
}

TEST(NodeReport, ReadsTheQuestionsOfEarlierAndLaterReleases) {
  Question earlier, later;
  ASSERT_TRUE(decode("\x91\xc3"sv, earlier));
  EXPECT_TRUE(earlier.summary);
  EXPECT_EQ(earlier.history_after, UINT64_MAX);
  ASSERT_TRUE(decode("\x97\xc2\x05\xc4\x01t\xc3\xc4\x00\xc2\x92\x01\x02"sv, later));
  EXPECT_EQ(later.members_of, "t");
}

}  // namespace
}  // namespace boato::report
