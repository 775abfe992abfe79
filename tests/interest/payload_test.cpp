// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/interest_index.hpp"
#include "tests/interest/lab.hpp"
#include "tests/interest/payload_oracle.hpp"

#include <gmock/gmock.h>

namespace boato {
namespace {

using testing::IsEmpty;
constexpr Truth yes = Truth::yes, no = Truth::no, unknown = Truth::unknown;

Truth asked(std::string_view predicate, std::string payload, std::string_view type = "application/json") {
  Given given;
  given.carry(std::move(payload), type);
  return test(predicate, given);
}

std::string nested(std::size_t levels, const std::string& inner) {
  std::string out = inner;
  for (std::size_t i = 0; i < levels; ++i) out = "{\"a\":" + out + "}";
  return out;
}

TEST(Payload, IsAskedByThePathOfItsMembers) {
  const std::string payload =
      R"({"item": {"price": 12.5, "tags": ["new", "red"]}, "hot": true, "n": 7, "none": null})";
  EXPECT_EQ(asked("$payload.item.price > 10", payload), yes);
  EXPECT_EQ(asked("$payload.item.price > 20", payload), no);
  EXPECT_EQ(asked("$payload.item.tags.1 = 'red' AND $payload.item.tags.0 LIKE 'n%'", payload), yes);
  EXPECT_EQ(asked("$payload.hot AND $payload.n / 2 = 3", payload), yes);
  EXPECT_EQ(asked("$payload.none IS NULL AND $payload.item IS NULL", payload), yes);
  EXPECT_EQ(asked("$payload.item.tags.2 = 'red'", payload), unknown);
  EXPECT_EQ(asked("$payload.n = '7'", payload), unknown);
}

TEST(Payload, IsOneValueOrHasPlaces) {
  EXPECT_EQ(asked("$payload BETWEEN 30 AND 32", " 31.5\n"), yes);
  EXPECT_EQ(asked("within($payload.at, circle(38.66, -9.2, 500))", R"({"at":{"lat":38.661,"lon":-9.2}})"),
            yes);
  EXPECT_EQ(asked("within($payload, circle(38.66, -9.2, 500))", R"({"lat":38.761,"lon":-9.2})"), no);
}

TEST(Payload, IsMissingWithoutAContentTypeOfJson) {
  for (const char* type : {"application/json", "application/json; charset=utf-8", "Application/JSON",
                           "application/geo+json", "x+json ;v=1"})
    EXPECT_EQ(asked("$payload.a = 1", R"({"a":1})", type), yes) << type;
  for (const char* type : {"", "text/plain", "application/jsonp", "json", "xapplication/json", "+json/x"})
    EXPECT_EQ(asked("$payload.a = 1", R"({"a":1})", type), unknown) << type;
  EXPECT_EQ(test("$payload.a IS NULL", Given{{"a", std::int64_t{1}}}), yes);
}

TEST(Payload, ThatIsNoJsonHasNoValues) {
  for (const char* text : {"",
                           " ",
                           R"({"a":1)",
                           R"({"a":1}})",
                           R"({"a":1,})",
                           R"({"a":1 "b":2})",
                           R"({"a":01})",
                           R"({"a":1.})",
                           R"({"a":.5})",
                           R"({"a":+1})",
                           R"({"a":1e})",
                           R"({"a":-})",
                           R"({"a":1,"b":tru})",
                           R"({"a":1,"b":NaN})",
                           R"({'a':1})",
                           R"({"a":1,"b":"\x"})",
                           R"({"a":1,"b":"\u12g4"})",
                           R"({"a":1,"b":"\ud800"})",
                           R"({"a":1,"b":"\udc00"})",
                           R"({"a":1,"b":"\ud800\u0041"})",
                           "{\"a\":1,\"b\":\"\n\"}",
                           "{\"a\":1,\"b\":\"\xff\"}",
                           "{\"a\":1,\"b\":\"\xc0\xaf\"}",
                           "{\"a\":1,\"b\":\"\xed\xa0\x80\"}",
                           R"([1,])",
                           R"([1,,2])",
                           R"([1}])",
                           R"({"a":1]})",
                           R"({1:1})",
                           "1 2",
                           "\xef\xbb\xbf{\"a\":1}"})
    EXPECT_THAT(values(text), IsEmpty()) << text;
}

TEST(Payload, GivesStringsAsTheyAreMeant) {
  EXPECT_EQ(asked(R"($payload.s = 'a"b/é€😀')", R"({"s":"a\"b\/\u00e9\u20ac\ud83d\ude00"})"), yes);
  EXPECT_EQ(asked("$payload.ab = 1", R"({"\u0061b":1})"), yes);
  EXPECT_EQ(asked("`$payload.room no` = 5", R"({"room no":5})"), yes);
}

TEST(Payload, HoldsWholeNumbersOf64BitsExactlyAndOthersAsDoubles) {
  EXPECT_EQ(
      values("[9223372036854775807, -9223372036854775808, 9223372036854775808, 1E2, -0, 1e999, 1e-999]"),
      (NamedValues{{"$payload.0", "9223372036854775807"},
                   {"$payload.1", "-9223372036854775808"},
                   {"$payload.2", "9223372036854775808.0"},
                   {"$payload.3", "100.0"},
                   {"$payload.4", "0"},
                   {"$payload.5", ""},
                   {"$payload.6", ""}}));
  EXPECT_EQ(asked("$payload = 0.1", "0.1" + std::string(4000, '0')), yes);
}

TEST(Payload, DoesNotChooseBetweenTwoValuesOfOneName) {
  EXPECT_EQ(values(R"({"a":1,"b":2,"a":3,"c":{"d":1},"c.d":2})"), (NamedValues{{"$payload.b", "2"}}));
}

TEST(Payload, IsReadUpToItsLimits) {
  const std::string filler(payload_bytes_read - 20, 'x');
  EXPECT_EQ(asked("$payload.a = 1", R"({"a":1,"f":")" + filler + filler + R"("})"), yes);
  EXPECT_EQ(asked("$payload.a IS NULL", R"({"f":")" + filler + R"(","a":1234567890})"), yes);
  EXPECT_EQ(asked("$payload.a = 1", nested(payload_depth_max - 1, "1")), unknown);
  EXPECT_EQ(values(nested(payload_depth_max, "1")).size(), 1U);
  EXPECT_THAT(values(nested(payload_depth_max + 1, "1")), IsEmpty());
  EXPECT_THAT(values(std::string(100'000, '[')), IsEmpty());
  std::string many = "[0";
  for (std::size_t i = 1; i < 2 * payload_values_max; ++i) many += ",1";
  EXPECT_EQ(values(many + "]").size(), payload_values_max);
  EXPECT_EQ(values(R"({"a":")" + std::string(predicate_value_bytes + 1, 'x') + R"(","b":1})"),
            (NamedValues{{"$payload.a", ""}, {"$payload.b", "1"}}));
  EXPECT_EQ(values(R"({")" + std::string(predicate_name_bytes_max, 'x') + R"(":{"c":1},"b":1})"),
            (NamedValues{{"$payload.b", "1"}}));
}

// Each beginning of a text that goes on gives what is whole in it, and no half word.
TEST(Payload, GivesNoHalfValueAtTheLastByteRead) {
  const std::string text = R"({"a":123,"b":"x\u00e9y","c":true,"d":[null,-1.5e3],"e":0})";
  for (std::size_t shown = 0; shown <= text.size(); ++shown) {
    const std::string payload = std::string(payload_bytes_read - shown, ' ') + text + " ";
    const auto expected = PayloadOracle::read(payload);
    EXPECT_EQ(values(payload), expected.value_or(values(payload))) << text.substr(0, shown);
    for (const auto& [name, value] : values(payload)) EXPECT_EQ(value, values(text).at(name));
  }
}

TEST(Payload, ReadsWhatAnotherReaderReads) {
  std::size_t read = 0, compared = 0;
  Rng rng{11};
  for (std::uint64_t seed = 1; seed <= 21'000; ++seed) {
    Dice dice{seed};
    std::string text = "[" + dice.json(6) + "," + dice.json(6) + "]";
    for (std::uint64_t i = 0, n = rng.below(3); i < n; ++i) {
      const std::size_t at = rng.below(text.size() + 1);
      if (rng.below(3) == 0)
        text.erase(at, 1 + rng.below(2));
      else
        text.insert(at, 1, "{}[],:\"\\ue1-.0 n"[rng.below(16)]);
    }
    if (rng.below(8) == 0) text.insert(0, payload_bytes_read - rng.below(text.size() + 1), ' ');
    const auto expected = PayloadOracle::read(text);
    if (!expected) continue;
    ASSERT_EQ(values(text), *expected) << seed << ": " << text;
    ++compared;
    read += expected->size();
  }
  EXPECT_GT(compared, 15'000U);
  EXPECT_GT(read, 20'000U);
}

TEST(Payload, IsReadOnlyWhenAPredicateAsks) {
  InterestIndex index{1};
  std::vector<InterestId> out;
  index.add(parsed("a = 1"));
  Given given{{"a", std::int64_t{1}}};
  const std::string payload = R"({"b":2})";
  PayloadValues reader;
  given.has_event = true;
  given.event.payload = &reader;
  reader.look_at("application/json", payload);

  index.match(given.subject(), out);
  EXPECT_EQ(out.size(), 1U);
  EXPECT_FALSE(reader.was_read());

  const InterestId id = index.add(parsed("$payload.b = 2"));
  index.match(given.subject(), out);
  EXPECT_EQ(out.size(), 2U);
  EXPECT_TRUE(reader.was_read());

  index.remove(id);
  reader.look_at("application/json", payload);
  index.match(given.subject(), out);
  EXPECT_FALSE(reader.was_read());
  index.check_invariants();
}

}  // namespace
}  // namespace boato
