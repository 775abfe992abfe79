// SPDX-License-Identifier: Apache-2.0
// Compares the verdicts of filters with SQLite's json_extract, on random documents of up to 1 MiB. It is
// among the tests of the store because they link SQLite.
#include "overlay/base/rng.hpp"
#include "overlay/interest/interest_index.hpp"
#include "overlay/interest/payload_values.hpp"

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <array>
#include <memory>

namespace boato {
namespace {

struct JsonPath {
  std::string ours = "$payload", theirs = "$";
};

// It remembers the path of every string, number and null.
class RandomDocument {
 public:
  RandomDocument(Rng& rng, std::size_t bytes) : rng_{rng} { add_container({}, bytes, 0); }

  std::string text;
  std::vector<JsonPath> leaves;

 private:
  void add_leaf(std::size_t bytes) {
    static constexpr std::array plain{"null",
                                      "0",
                                      "-3",
                                      "7",
                                      "2.5",
                                      "1e3",
                                      "-1e999",
                                      "9007199254740993",
                                      R"("ab")",
                                      R"("a\"b")",
                                      R"("\u00e9\ud83d\ude00")",
                                      R"("")"};
    if (bytes > 64)
      text += "\"a" + std::string(bytes, 'x') + "b\"";
    else
      text += plain.at(rng_.below(plain.size()));
  }

  void add_container(const JsonPath& path, std::size_t bytes, int depth) {
    const bool is_object = rng_.chance(0.6);
    const std::size_t end = text.size() + bytes;
    text += is_object ? '{' : '[';
    for (std::size_t index = 0; index == 0 || text.size() < end; ++index) {
      const std::string step = (is_object ? "k" : "") + std::to_string(index);
      text += (index == 0 ? "" : ", ") + (is_object ? '"' + step + "\":" : "");
      const JsonPath inner{path.ours + '.' + step, path.theirs + (is_object ? '.' + step : '[' + step + ']')};
      const std::size_t share = rng_.below(1 + (end - std::min(end, text.size())) / 2);
      if (depth < 8 && rng_.chance(0.3)) {
        add_container(inner, share, depth + 1);
        continue;
      }
      add_leaf(rng_.chance(0.01) ? share : 0);
      leaves.push_back(inner);
    }
    text += is_object ? '}' : ']';
  }

  Rng& rng_;
};

class JsonFilter : public testing::TestWithParam<std::size_t> {
 protected:
  // `V` stands for the value. SQLite orders values of different types, so its form tests the type first.
  struct Condition {
    std::string_view text, types;
  };
  static constexpr std::string_view numbers = "'integer', 'real'", strings = "'text'";
  static constexpr std::array<Condition, 9> conditions{{{"V > 2", numbers},
                                                        {"V <> 1000", numbers},
                                                        {"V = 9007199254740993", numbers},
                                                        {"V BETWEEN -3 AND 2.5", numbers},
                                                        {"V LIKE 'a%b'", strings},
                                                        {"V IN ('a\"b', 'é😀', '')", strings},
                                                        {"V >= 'ax'", strings},
                                                        {"V IS NULL", {}},
                                                        {"V IS NOT NULL", {}}}};

  static std::string filled(std::string_view condition, const std::string& value) {
    return value + std::string{condition.substr(1)};
  }

  bool sqlite_takes(const std::string& document, const JsonPath& path, const Condition& condition) {
    std::string sql = "SELECT " + filled(condition.text, "value");
    if (!condition.types.empty()) sql += " AND typeof(value) IN (" + std::string{condition.types} + ")";
    sql += " FROM (SELECT json_extract(?, '" + path.theirs + "') AS value)";
    sqlite3_stmt* statement = nullptr;
    EXPECT_EQ(sqlite3_prepare_v2(database_.get(), sql.c_str(), -1, &statement, nullptr), SQLITE_OK) << sql;
    sqlite3_bind_text(statement, 1, document.data(), static_cast<int>(document.size()), nullptr);
    EXPECT_EQ(sqlite3_step(statement), SQLITE_ROW) << sqlite3_errmsg(database_.get());
    const bool takes = sqlite3_column_int(statement, 0) == 1;
    sqlite3_finalize(statement);
    return takes;
  }

  static sqlite3* open_database() {
    sqlite3* database = nullptr;
    sqlite3_open(":memory:", &database);
    return database;
  }

  const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> database_{open_database(), sqlite3_close};
};

TEST_P(JsonFilter, TakesWhatSqliteTakes) {
  constexpr std::size_t documents = 4, predicates = 45;
  std::size_t taken = 0;
  Rng rng{GetParam()};
  for (std::size_t round = 0; round < documents; ++round) {
    const RandomDocument document{rng, GetParam()};
    PayloadValues alone, indexed;
    alone.look_at("application/json", document.text);
    indexed.look_at("application/json", document.text);
    const EventFacts for_one{.payload = &alone}, for_index{.payload = &indexed};
    InterestIndex index{1};
    std::vector<InterestId> expected, matched;
    for (std::size_t i = 0; i < predicates; ++i) {
      JsonPath path = document.leaves[rng.below(document.leaves.size())];
      if (rng.chance(0.1)) path = {path.ours + ".absent", path.theirs + ".absent"};
      const Condition& condition = conditions.at(i % conditions.size());
      auto predicate = Predicate::parse(filled(condition.text, path.ours));
      ASSERT_TRUE(predicate) << path.ours;
      const bool takes = sqlite_takes(document.text, path, condition);
      EXPECT_EQ(predicate->matches({{}, &for_one}), takes) << predicate->text() << " in round " << round;
      if (const InterestId id = index.add(std::move(*predicate)); takes) expected.push_back(id);
    }
    index.match({{}, &for_index}, matched);
    std::ranges::sort(matched);
    EXPECT_EQ(matched, expected);
    taken += expected.size();
  }
  EXPECT_GT(taken, documents * predicates / 8);
}

INSTANTIATE_TEST_SUITE_P(Bytes, JsonFilter, testing::Values(100, 1000, 4000, 5000, 70'000, 1 << 20));

}  // namespace
}  // namespace boato
