// SPDX-License-Identifier: Apache-2.0
#include "node/engine/publish/receipts.hpp"

#include <gtest/gtest.h>

namespace boato {
namespace {

class Receipts : public ::testing::Test {
 protected:
  void held_by_all(std::uint64_t seq) { book.on_taken({TopicTag{1}, Seq{seq}, Seq{seq}, 3, 3}); }
  Result<Receipt> receipt(std::uint64_t seq, std::uint32_t level) { return book.receipt(Seq{seq}, level); }

  ReceiptBook book{PeerId{}, Incarnation{1}, [](const std::function<void()>& task) { task(); }};
};

TEST_F(Receipts, OnlyAnEventThatWasSentAgainIsADuplicate) {
  held_by_all(1);
  book.on_resent(Seq{2});
  held_by_all(2);
  held_by_all(3);

  EXPECT_FALSE(receipt(1, ReceiptBook::stored)->duplicate);
  EXPECT_TRUE(receipt(2, ReceiptBook::stored)->duplicate);
  EXPECT_FALSE(receipt(3, ReceiptBook::stored)->duplicate);
}

TEST_F(Receipts, LevelAllWaitsForTheSequenceNumberInATotalOrder) {
  held_by_all(1);
  EXPECT_FALSE(receipt(1, ReceiptBook::all_ordered));

  book.on_ordered({TopicTag{1}, Seq{1}, Seq{1}, 7, 1, 1, false});

  EXPECT_EQ(receipt(1, ReceiptBook::all_ordered)->number, 7U);
}

TEST_F(Receipts, ARemovedTopicReportsNoMissingQuorum) {
  book.set_minority(Error{Errc::no_quorum, "too few replicas"});
  book.close("t was removed");
  EXPECT_FALSE(book.minority());
}

}  // namespace
}  // namespace boato
