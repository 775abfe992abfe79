// SPDX-License-Identifier: Apache-2.0
// A summary matches every event that one of its predicates matches, and few others.
#include "overlay/interest/summariser.hpp"
#include "overlay/interest/summary_reference.hpp"
#include "tests/interest/dice.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

namespace boato {
namespace {

Predicate summary_predicate(std::string_view text) {
  auto predicate = Predicate::parse(text);
  BOATO_CHECK(predicate.has_value());
  return std::move(*predicate);
}

Result<FilterSummary, std::string> summary_of(const std::vector<Predicate>& predicates) {
  std::vector<const Predicate*> pointers(predicates.size());
  std::ranges::transform(predicates, pointers.begin(), [](const Predicate& p) { return &p; });
  return summarise(pointers);
}

std::vector<Predicate> numbered_predicates(int count,
                                           const std::function<std::string(const std::string&)>& text) {
  std::vector<Predicate> predicates;
  predicates.reserve(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i) predicates.push_back(summary_predicate(text(std::to_string(i))));
  return predicates;
}

TEST(Summary, MissesNoMatchOfRandomPredicates) {
  Dice dice{51};
  int matches = 0, rejections = 0;
  for (int round = 0; round < 1500; ++round) {
    std::vector<Predicate> predicates;
    for (int i = 0; i < 2; ++i)
      if (auto predicate = Predicate::parse(dice.predicate(2))) predicates.push_back(std::move(*predicate));
    const auto summary = summary_of(predicates);
    ASSERT_TRUE(summary.has_value());
    for (int i = 0; i < 20; ++i) {
      const Given event = dice.event();
      rejections += summary->matches(event.subject()) ? 0 : 1;
      for (const Predicate& predicate : predicates) {
        if (!predicate.matches(event.subject())) continue;
        ++matches;
        ASSERT_TRUE(summary->matches(event.subject())) << predicate.text();
      }
    }
  }
  EXPECT_GT(matches, 1000);
  EXPECT_GT(rejections, 1000);
}

TEST(Summary, TellsApartDevicesRangesPrefixesAndAreas) {
  const auto takes = [](const auto& summary, std::initializer_list<Attribute> attributes) {
    return summary->matches(Given{attributes}.subject());
  };
  using Text = std::string_view;
  const auto devices = summary_of(
      numbered_predicates(10'000, [](const std::string& n) { return "d = 'x" + n + "' AND t > " + n; }));
  EXPECT_TRUE(takes(devices, {{"d", Text{"x77"}}, {"t", 77.5}}));
  EXPECT_FALSE(takes(devices, {{"d", Text{"x77"}}, {"t", std::int64_t{77}}}));
  EXPECT_FALSE(takes(devices, {{"d", Text{"y77"}}, {"t", 1e9}}));

  const auto ranges = summary_of(
      numbered_predicates(1000, [](const std::string& n) { return "v BETWEEN " + n + " AND " + n + ".25"; }));
  EXPECT_TRUE(takes(ranges, {{"v", 500.25}}));
  EXPECT_FALSE(takes(ranges, {{"v", 500.5}}));

  const auto prefixes =
      summary_of(numbered_predicates(1000, [](const std::string& n) { return "p LIKE 'a/" + n + "/%'"; }));
  EXPECT_TRUE(takes(prefixes, {{"p", Text{"a/12/lamp"}}}));
  EXPECT_FALSE(takes(prefixes, {{"p", Text{"a/1200/lamp"}}}));

  const auto areas = summary_of(numbered_predicates(
      181, [](const std::string& n) { return "within(geo, circle(60, " + n + ", 5000))"; }));
  EXPECT_TRUE(takes(areas, {{"lat", 60.0}, {"lon", 10.08}}));
  EXPECT_TRUE(takes(areas, {{"lat", 60.0}, {"lon", -179.95}}));
  EXPECT_FALSE(takes(areas, {{"lat", 61.0}, {"lon", 10.0}}));
}

TEST(Summary, NamesTheLimitThatItExceeds) {
  const auto sums = summary_of(numbered_predicates(65, [](const std::string& n) { return "a + b = " + n; }));
  ASSERT_FALSE(sums.has_value());
  EXPECT_TRUE(sums.error().starts_with("65 filters")) << sums.error();
}

TEST(Summary, RefusesEveryTruncation) {
  const auto summary = summary_of(
      numbered_predicates(3, [](const std::string& n) { return "a = " + n + " AND b < 3 OR c <> 1"; }));
  const Bytes whole = summary->encoded();
  for (std::size_t size = 0; size <= whole.size(); ++size) {
    const Bytes part = whole.first(size);
    EXPECT_EQ(FilterSummary::decode({part.begin(), part.end()}).has_value(), size == whole.size()) << size;
  }
}

TEST(SummaryReference, IsACanonicalPredicateThatTakesEveryEvent) {
  const EventFacts facts{.topic = "t", .publisher = {}, .key = {}, .type = {}};
  for (const bool only_names : {false, true}) {
    const std::string text =
        SummaryReference{"abc", summary_predicate("$topic = 'it''s'"), only_names}.text();
    EXPECT_EQ(summary_predicate(text).text(), text);
    EXPECT_TRUE(summary_predicate(text).matches({{}, &facts}));
    EXPECT_EQ(interest_in_words(text), "summary abc OR $topic = 'it''s'");
  }
  EXPECT_FALSE(SummaryReference::parse("$size >= 0 OR $topic = '#summary abc' OR x = 'y'").has_value());
}

TEST(SummaryReference, ForNamesPermitsNoSummaryOfContent) {
  const SummaryReference names{"abc", std::nullopt, true};
  const auto of = [](const std::string& field) {
    return summary_of(numbered_predicates(2, [&](const std::string& n) { return field + " = '" + n + "'"; }));
  };
  EXPECT_TRUE(names.permits(*of("$level2")));
  EXPECT_FALSE(names.permits(*of("secret")));
}

}  // namespace
}  // namespace boato
