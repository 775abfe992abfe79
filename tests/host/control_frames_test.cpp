// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/control_frames.hpp"

#include <gtest/gtest.h>

#include <string>

namespace boato {
namespace {

TEST(ControlFrames, OnlyTheTwoKindsOfAnswersAreReadAsARun) {
  for (std::uint8_t number = 0; number < 12; ++number) {
    const auto kind = static_cast<FrameKind>(number);
    std::string frame;
    FrameWriter{frame}.write_run(kind, {.id = 3, .count = 2});

    EXPECT_EQ(read_run_frame(frame).has_value(), kind == FrameKind::accepted || kind == FrameKind::receipts)
        << int{number};
  }
}

}  // namespace
}  // namespace boato
