// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/interest_index.hpp"
#include "overlay/interest/summariser.hpp"
#include "overlay/link/toy_crypto.hpp"
#include "overlay/past/sieve.hpp"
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
                           R"({"a":1,"b":"\ud800\u00"})",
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
                           "\xef\xbb\xbf{\"a\":1}"}) {
    EXPECT_THAT(values(text), IsEmpty()) << text;
    EXPECT_EQ(asked("$payload.0 = 1", "[1," + nested(40, text) + "]"), unknown) << text;
    EXPECT_EQ(asked("$payload.0 = 1", "[1," + std::string(5000, ' ') + text + "]"), unknown) << text;
  }
}

TEST(Payload, GivesStringsAsTheyAreMeant) {
  EXPECT_EQ(asked(R"($payload.s = 'a"b/é€😀')", R"({"s":"a\"b\/\u00e9\u20ac\ud83d\ude00"})"), yes);
  EXPECT_EQ(asked("$payload = '\uFFFDA\uFFFD\uFFFD'", R"("\ud800\u0041\udc00\ud800")"), yes);
  EXPECT_EQ(asked("$payload.ab = 1", R"({"\u0061b":1})"), yes);
  EXPECT_EQ(asked("`$payload.room no` = 5", R"({"room no":5})"), yes);
}

TEST(Payload, HoldsWholeNumbersOf64BitsExactlyAndOthersAsDoubles) {
  EXPECT_EQ(values("[9223372036854775807, -9223372036854775808, 9223372036854775808, 1E2, -0]"),
            (NamedValues{{"$payload.0", "9223372036854775807"},
                         {"$payload.1", "-9223372036854775808"},
                         {"$payload.2", "9223372036854775808.0"},
                         {"$payload.3", "100.0"},
                         {"$payload.4", "0"}}));
  const std::string zeros(400, '0');
  for (const std::string& large :
       {std::string{"1e999"}, "1" + zeros, "1" + zeros + "e-9", "0.01e" + std::string(30, '9')}) {
    EXPECT_EQ(asked("$payload > 1e308", large), yes) << large;
    EXPECT_EQ(asked("$payload < -1e308", "-" + large), yes) << large;
  }
  for (const std::string& small :
       {std::string{"1e-999"}, "0." + zeros + "1", "0." + zeros + "1e+9", "0e" + std::string(30, '9')})
    EXPECT_EQ(asked("$payload = 0", small), yes) << small;
  EXPECT_EQ(asked("$payload = 0.1", "0.1" + std::string(4000, '0')), yes);
}

TEST(Payload, TakesTheFirstOfTwoValuesOfOneName) {
  const std::string text = R"({"a":1,"b":null,"a":3,"c":{"d":1},"c.d":2,"b":2})";
  const NamedValues first{{"$payload.a", "1"}, {"$payload.b", ""}, {"$payload.c.d", "1"}};
  EXPECT_EQ(values(text), first);
  EXPECT_EQ(values(text + std::string(5000, ' '), first), first);
}

TEST(Payload, IsReadWhateverItsSizeAndNesting) {
  for (const std::size_t size : {200U, 1500U, 1U << 20}) {
    const std::string text = '"' + std::string(size, 'x') + R"(\n!")";
    EXPECT_EQ(asked("$payload.a = 1 AND $payload.s LIKE 'x%_!'", R"({"s":)" + text + R"(,"a":1})"), yes);
    EXPECT_EQ(asked("$payload.s IS NULL", R"({"s":)" + text + "}"), no);
    std::string many = "[";
    for (std::size_t i = 0; i < size; ++i) many += "0,";
    EXPECT_EQ(asked("$payload." + std::to_string(size) + " = 7", many + "7]"), yes);
    EXPECT_EQ(asked("$payload.1 = 7", "[" + std::string(size, '[') + std::string(size, ']') + ",7]"), yes);
    EXPECT_EQ(asked("$payload.0 = 7", "[7," + std::string(size, '[')), unknown);
  }
  EXPECT_EQ(values(nested(28, "1")).size(), 1U);
  EXPECT_EQ(values(R"({")" + std::string(predicate_name_bytes_max, 'x') + R"(":{"c":1},"b":1})"),
            (NamedValues{{"$payload.b", "1"}}));
}

TEST(Payload, ThatIsLargeIsReadOnceForAllPredicatesOfAnIndex) {
  InterestIndex index{1};
  index.add(parsed("$payload.a = 1"));
  index.add(parsed("$payload.b IS NULL AND $payload.c LIKE '%x'"));
  index.remove(index.add(parsed("$payload.d = 4 AND $payload.a = 1")));
  const std::string payload = std::string(5000, ' ') + R"({"a":1,"c":"\tx","d":4})";
  PayloadValues reader;
  reader.look_at("application/json", payload);
  const EventFacts event{.payload = &reader};
  std::vector<InterestId> out;
  InterestIndex unmatched{1};
  unmatched.add(parsed("n = 1 AND $payload.e IS NULL"));

  unmatched.match({{}, &event}, out);
  EXPECT_EQ(reader.list({}).size(), 1U);
  index.match({{}, &event}, out);

  EXPECT_EQ(out.size(), 2U);
  EXPECT_EQ(reader.list({}).size(), 4U);
  EXPECT_EQ(reader.passes(), 2U);
  EXPECT_EQ(std::get<std::int64_t>(reader.find("$payload.d")), 4);
}

TEST(Payload, ThatIsLargeIsReadOnceForAPredicateAndForASummary) {
  const Predicate predicate = parsed("$payload.a = 1 OR $payload.b > 2 OR $payload.c IS NOT NULL");
  const std::string payload = std::string(5000, ' ') + R"({"a":0})";
  PayloadValues reader;
  const EventFacts event{.payload = &reader};

  reader.look_at("application/json", payload);
  EXPECT_FALSE(predicate.matches({{}, &event}));
  EXPECT_EQ(reader.passes(), 1U);

  const Predicate first = parsed("$payload.d = 1"), second = parsed("$payload.e > 1");
  reader.look_at("application/json", payload);
  EXPECT_FALSE(summarise(std::array{&predicate, &first, &second})->matches({{}, &event}));
  EXPECT_EQ(reader.passes(), 1U);
}

TEST(Payload, ThatIsLargeIsSentUnfilteredToAReaderWithADearPredicate) {
  SlabPool slabs;
  const std::string payload = R"({"s":")" + std::string(1'000'000, 'x') + R"("})";
  std::array<std::byte, 64> room{};
  wire::EventView event;
  event.ext = Bytes{room}.first(*wire::encode_ext({.content_type = "application/json"}, room));
  event.payload = bytes(payload);
  wire::BatchBuilder builder{slabs.take(wire::batch_header_bytes + wire::BatchBuilder::event_bytes(event))};
  ASSERT_TRUE(builder.add(event));
  const SignSecret secret{};
  const NetworkId network{};
  const TopicId topic{};
  const EventRef batch =
      builder.finish({&toy_crypto(), &secret, &network, &topic, {}, Incarnation{1}, Seq{1}});
  Sieve cheap{"$payload.s = 'y'", "t"}, dear{"$payload.s LIKE '%a_________b%'", "t"};

  EXPECT_THAT(cheap.wanted(batch), testing::Optional(IsEmpty()));
  EXPECT_TRUE(dear.wanted(batch));
  EXPECT_FALSE(dear.wanted(batch));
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
    if (rng.below(8) == 0) text = "[1," + nested(24 + rng.below(4), text) + "]";
    if (rng.below(8) == 0)
      text.insert(0, PayloadValues::small_bytes_max - rng.below(text.size() + 1) % 99, ' ');
    const auto expected = PayloadOracle::read(text);
    if (!expected) continue;
    ASSERT_EQ(values(text, *expected), *expected) << seed << ": " << text;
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
