// SPDX-License-Identifier: Apache-2.0
#include "overlay/stream/checkpoint_assembler.hpp"

#include <gtest/gtest.h>

#include <string_view>

namespace boato {
namespace {

class AssemblingCheckpoints : public testing::Test {
 protected:
  static constexpr bool more = false, last = true;

  std::optional<std::string> add(std::uint64_t writer, std::uint64_t version, std::uint64_t offset,
                                 std::string_view data, bool is_last) {
    return assembler_.add({{}, Incarnation{writer}},
                          {version, offset, offset + data.size(), is_last, std::as_bytes(std::span{data})});
  }

 private:
  CheckpointAssembler assembler_;
};

TEST_F(AssemblingCheckpoints, WritersMayInterleave) {
  EXPECT_FALSE(add(1, 7, 0, "ab", more));
  EXPECT_FALSE(add(2, 7, 0, "xy", more));
  EXPECT_EQ(add(1, 7, 2, "c", last), "abc");
  EXPECT_EQ(add(2, 7, 2, "z", last), "xyz");
}

TEST_F(AssemblingCheckpoints, AMissingPartVoidsTheCheckpoint) {
  EXPECT_FALSE(add(1, 7, 2, "c", last));
  EXPECT_FALSE(add(1, 8, 0, "ab", more));
  EXPECT_FALSE(add(1, 8, 4, "e", last));
}

TEST_F(AssemblingCheckpoints, ANewCheckpointReplacesAnAbandonedOne) {
  EXPECT_FALSE(add(1, 7, 0, "ab", more));
  EXPECT_FALSE(add(1, 9, 0, "xy", more));
  EXPECT_FALSE(add(1, 7, 2, "c", last));
  EXPECT_EQ(add(1, 9, 2, "z", last), "xyz");
}

TEST_F(AssemblingCheckpoints, AStateMayBeEmpty) { EXPECT_EQ(add(1, 7, 0, "", last), ""); }

}  // namespace
}  // namespace boato
