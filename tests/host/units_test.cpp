// SPDX-License-Identifier: Apache-2.0
#include "node/util/units.hpp"

#include "node/host/base/addresses.hpp"
#include "node/util/join_texts.hpp"
#include "overlay/base/rng.hpp"
#include "overlay/base/text.hpp"

#include <gtest/gtest.h>

#include <bit>
#include <charconv>
#include <chrono>
#include <cmath>
#include <limits>

namespace boato {
namespace {

using namespace std::chrono_literals;

TEST(Units, DurationsHaveTheUsualSpellings) {
  EXPECT_EQ(parse_duration("1h30m"), 90min);
  EXPECT_EQ(parse_duration("1h 30min"), 90min);
  EXPECT_EQ(parse_duration("1.5h"), 90min);
  EXPECT_EQ(parse_duration("20 minutes"), 20min);
  EXPECT_EQ(parse_duration("010s"), 10s);
  EXPECT_EQ(parse_duration("0.000001000s"), 1us);
  EXPECT_EQ(parse_duration("2w"), 336h);
}

TEST(Units, ADurationWithoutAnExactValueIsRefused) {
  for (const char* text : {"", "5", "s", "-1s", "1.s", "1.5us", "1h30", "30m1h", "1m1m", "1s ", "1M", "0x10s",
                           "106751992d", "106751991d23h", "18446744073709551617us"})
    EXPECT_EQ(parse_duration(text), std::nullopt) << text;
}

TEST(Units, SizesHaveTheUsualSpellings) {
  EXPECT_EQ(parse_size("1TiB"), std::uint64_t{1} << 40);
  EXPECT_EQ(parse_size("1.5GB"), 1'500'000'000U);
  EXPECT_EQ(parse_size("64 MiB"), std::uint64_t{64} << 20);
  EXPECT_EQ(parse_size("0.25GiB"), std::uint64_t{256} << 20);
  for (const char* text : {"", "64", "64M", "64Mb", "0.5B", "16384PiB", "1GiB1MiB", "-1B"})
    EXPECT_EQ(parse_size(text), std::nullopt) << text;
}

TEST(Units, NumbersAreDecimalAndFinite) {
  EXPECT_EQ(parse_count("010"), 10U);
  for (const char* text : {"", "-1", "0x10", "1e3", "1 ", "18446744073709551616"})
    EXPECT_EQ(parse_count(text), std::nullopt) << text;
  for (const char* text : {"nan", "inf", "1e999", "0x1p3"})
    EXPECT_EQ(parse_number(text), std::nullopt) << text;
}

TEST(Units, TimesFollowRfc3339) {
  const WallTime time = WallTime{std::chrono::sys_days{2026y / 12 / 17}} + 8h + 30min;
  for (const char* text : {"2026-12-17T08:30", "2026-12-17 08:30:00", "2026-12-17T09:30:00+01:00",
                           "2026-12-17 03:00:00 -0530", "2026-12-17t08:30:00.000z", "2026-12-17 08:30 UTC"})
    EXPECT_EQ(parse_wall_time(text), time) << text;
  EXPECT_EQ(parse_wall_time("2026-12-17T08:30:00.123Z"), time + 123ms);
  EXPECT_EQ(parse_wall_time("2026-12-17T08:30:00.000000001Z"), time + 1us);
  for (const char* text : {"2026-02-30", "2026-12-17T24:00", "2026-12-17T08", "2026-12-17T08:30+1",
                           "2026-12-17T08:30:00.", "2026-12-17T08:30+01:", "26-12-17"})
    EXPECT_EQ(parse_wall_time(text), std::nullopt) << text;
}

TEST(Units, AListDropsBlanksAndEmptyItems) {
  EXPECT_EQ(parse_list(" a:1 ,, b:2,"), (std::vector<std::string>{"a:1", "b:2"}));
}

TEST(Units, WhatIsPrintedIsReadBack) {
  Rng rng{1};
  for (int i = 0; i < 20000; ++i) {
    constexpr std::array<std::uint64_t, 6> factors{1, 1000, 1024, 1'000'000, 1 << 30, 3'600'000'000};
    const std::uint64_t value = (rng.next() >> rng.below(64)) * factors.at(rng.below(factors.size()));
    const Duration duration{static_cast<Duration::rep>(value & std::numeric_limits<std::int64_t>::max())};
    ASSERT_EQ(parse_size(size_text(value)), value);
    ASSERT_EQ(parse_duration(to_text(duration)), duration);
    ASSERT_EQ(parse_count(std::to_string(value)), value);
    ASSERT_EQ(parse_integer(std::to_string(-duration.count())), -duration.count());
  }
}

TEST(Units, PrintedNumbersAndTimesAreReadBack) {
  constexpr WallTime first{std::chrono::sys_days{0y / 1 / 1}}, end{std::chrono::sys_days{10000y / 1 / 1}};
  Rng rng{1};
  for (int i = 0; i < 5000; ++i) {
    const WallTime time = first + Duration{rng.next() % static_cast<std::uint64_t>((end - first).count())};
    ASSERT_EQ(parse_wall_time(to_text(time)), time) << to_text(time);
    const auto number = std::bit_cast<double>(rng.next());
    std::array<char, 32> digits{};
    const std::string_view printed{digits.data(), std::to_chars(digits.begin(), digits.end(), number).ptr};
    ASSERT_EQ(parse_number(printed), std::isfinite(number) ? std::optional{number} : std::nullopt) << printed;
  }
}

TEST(Units, PrintedListsOfAddressesAreReadBack) {
  Rng rng{1};
  for (int i = 0; i < 2000; ++i) {
    std::vector<Address> printed(rng.below(4)), read;
    for (Address& address : printed) {
      if (rng.below(2) == 0) address = *parse_endpoint("0.0.0.0:0")->address;
      for (std::uint8_t& byte : std::span{address.ip}.subspan(is_v4(address) ? 12 : 0))
        byte = static_cast<std::uint8_t>(rng.below(3) == 0 ? rng.next() : 0);
      address.port = static_cast<std::uint16_t>(rng.next());
    }
    const std::string list =
        join_texts(printed, ",", [](const Address& address) { return to_text(address); });
    for (const std::string& item : parse_list(list))
      if (const auto endpoint = parse_endpoint(item); endpoint && endpoint->address)
        read.push_back(*endpoint->address);
    ASSERT_EQ(read, printed) << list;
  }
}

}  // namespace
}  // namespace boato
