// SPDX-License-Identifier: Apache-2.0
#include "overlay/fleet/vote_book.hpp"

#include <gtest/gtest.h>

namespace boato {
namespace {

Ballot ballot_of(std::uint64_t round) { return {round, PeerId{}}; }

VoteBook::Acceptance acceptance_in(std::uint64_t round) { return {ballot_of(round), 4, {std::byte{7}}}; }

TEST(VoteBook, AcceptsOnlyTheBallotThatItPromisedLast) {
  VoteBook book;
  EXPECT_FALSE(book.accept("t", acceptance_in(1)));
  ASSERT_TRUE(book.promise({}, "t", ballot_of(1)));
  ASSERT_TRUE(book.promise({}, "t", ballot_of(2)));
  EXPECT_FALSE(book.promise({}, "t", ballot_of(1)));
  EXPECT_FALSE(book.accept("t", acceptance_in(1)));
  EXPECT_TRUE(book.accept("t", acceptance_in(2)));
  EXPECT_EQ(book.accepted("other"), nullptr);
}

TEST(VoteBook, KeepsAnAcceptanceOverARestartUntilItsLifeIsSettled) {
  VoteBook before, after;
  ASSERT_TRUE(before.promise({}, "t", ballot_of(2)) && before.accept("t", acceptance_in(2)));
  for (const auto& item : before.saved()) after.restore(item);
  EXPECT_FALSE(after.promise({}, "t", ballot_of(1)));
  after.prune({}, [](std::string_view, std::uint64_t life) { return life < 4; });
  ASSERT_NE(after.accepted("t"), nullptr);
  EXPECT_EQ(after.accepted("t")->statements, acceptance_in(2).statements);
  after.prune({}, [](std::string_view, std::uint64_t life) { return life < 5; });
  EXPECT_EQ(after.accepted("t"), nullptr);
}

}  // namespace
}  // namespace boato
