// SPDX-License-Identifier: Apache-2.0
// The public API takes its arguments with their exact meaning, or refuses them.
#include <boato/transfer.hpp>

#include "overlay/base/rng.hpp"
#include "overlay/base/text.hpp"
#include "tests/host/lab.hpp"

namespace boato {
namespace {

constexpr std::string_view cafe_composed = "caf\xc3\xa9", cafe_decomposed = "cafe\xcc\x81";

TEST(ApiInputs, EitherUnicodeFormWorksAloneAndTheSecondIsRefused) {
  for (const auto& [first, second] :
       {std::pair{cafe_composed, cafe_decomposed}, std::pair{cafe_decomposed, cafe_composed}}) {
    Peer peer = started();
    auto sub = peer.subscribe(first, {});
    ASSERT_TRUE(opened(peer, first).publish(bytes("x")));
    reached(*sub, 1);

    EXPECT_EQ(code(peer.topic(second)), Errc::bad_name);
    EXPECT_EQ(code(peer.subscribe(std::string{second} + "/#", {})), Errc::bad_name);
    EXPECT_THAT(peer.subscribe(second, {}).error().detail,
                testing::HasSubstr(first == cafe_composed ? "NFC" : "NFD"));
    EXPECT_TRUE(peer.topic(std::string{second} + "/other"));
  }
}

TEST(ApiInputs, NamesPathsAndLimitsWithoutAMeaningAreRefused) {
  const TempFolder folder;
  const std::string cut_path = folder / "a" + std::string{"\0b", 2};
  EXPECT_EQ(code(Peer::start({.data_dir = cut_path})), Errc::bad_config);
  for (const std::string limit :
       {"active_target", "active_min", "active_max", "dials_per_s", "strangers_max", "read_bytes_max"})
    EXPECT_EQ(code(Peer::start({.set = {{"limits." + limit, "0"}}})), Errc::bad_config) << limit;

  Peer peer = started({.data_dir = folder / "data"});
  Topic topic = opened(peer, "t", Contract{.durability = Durability::disk});
  EXPECT_EQ(code(peer.subscribe("t", {.durable = "caf\xe9"})), Errc::bad_name);
  EXPECT_EQ(code(topic.publish(bytes("x"), {.ttl = Duration{-1}})), Errc::bad_config);
  EXPECT_EQ(code(export_topic(peer, "t", cut_path, patience)), Errc::bad_config);
  EXPECT_FALSE(std::filesystem::exists(folder / "a"));
}

TEST(ApiInputs, TheLongestDurationMeansForEverEverywhere) {
  constexpr Duration longest = Duration::max();
  const TempFolder folder;
  Peer peer = started({.data_dir = folder / "data"});
  ASSERT_TRUE(peer.ready(longest));
  auto topic = peer.topic("t", Contract{.durability = Durability::disk, .retain_for = longest}, longest);
  ASSERT_TRUE(topic);
  const auto sent = topic->publish(bytes("x"), {.ttl = longest, .room_within = longest});
  ASSERT_TRUE(sent && sent->wait(longest));

  auto sub = peer.subscribe("t", {.from = Start::ago(longest), .durable = "d"});
  for (bool got = false; !got;) {
    const auto items = sub->poll(longest);
    ASSERT_TRUE(items && !items->empty());
    got = std::ranges::any_of(*items, [](const Item& item) { return std::holds_alternative<Event>(item); });
  }
  EXPECT_TRUE(topic->wait_members(0, longest));
  EXPECT_TRUE(sub->commit(sent->id(), longest));
  EXPECT_TRUE(peer.forget("t", "d", longest));
  EXPECT_EQ(peer.survey(longest).size(), 1U);
  EXPECT_TRUE(peer.replicas("t", longest) && peer.trace("t", sent->id(), longest));
  EXPECT_TRUE(export_topic(peer, "t", folder / "export", longest));
  EXPECT_TRUE(import_topic(peer, folder / "export", "copy", longest));
  EXPECT_TRUE(peer.close(longest));
}

TEST(ApiInputs, AnyBytesArriveUnchangedOrAreRefused) {
  Rng rng{1};
  const auto draw = [&](std::size_t longest) {
    std::string drawn(rng.below(rng.below(8) == 0 ? longest : 4), 'a');
    const bool ascii = rng.below(4) != 0;
    for (char& c : drawn) c = static_cast<char>(rng.below(ascii ? 128 : 256));
    return drawn;
  };
  Peer a = started(), b = joined(a);
  Heard heard;
  const auto sub = b.subscribe("t", {}, heard.handler());
  Topic topic = heard_by(a, "t", 1);
  using Texts = std::array<std::string, 6>;  // payload, key, type, attribute name, string, bytes
  std::vector<Texts> sent;
  for (int i = 0; i < 300; ++i) {
    const Texts t{draw(3000), draw(300), draw(300), 'b' + draw(80), draw(1200), draw(1200)};
    const auto published =
        topic.publish(bytes(t[0]), {.attributes = {{"a", bytes(t[5])}, {t[3], std::string_view{t[4]}}},
                                    .key = t[1],
                                    .content_type = t[2]});
    const bool legal = t[1].size() <= 255 && t[2].size() <= 255 && t[3].size() <= 64 && t[4].size() <= 1024 &&
                       t[5].size() <= 1024 && is_utf8(t[2]) && is_utf8(t[3]) && is_utf8(t[4]);
    ASSERT_EQ(published.has_value(), legal) << i;
    if (legal) sent.push_back(t);
  }
  std::vector<Texts> got;
  for (const Event& event : heard.events(sent.size())) {
    const auto attributes = event.attributes();
    got.push_back({std::string{event.text()}, std::string{event.key()}, std::string{event.content_type()},
                   std::string{attributes[1].name},
                   std::string{std::get<std::string_view>(attributes[1].value)},
                   std::string{text(std::get<Bytes>(attributes[0].value))}});
  }
  EXPECT_GT(sent.size(), 50U);
  EXPECT_EQ(got, sent);
}

}  // namespace
}  // namespace boato
