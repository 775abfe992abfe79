// SPDX-License-Identifier: Apache-2.0
#include "tests/host/lab.hpp"

#include <future>
#include <optional>
#include <string>
#include <vector>

namespace boato {
namespace {

// Skips statuses.
Result<std::string> next_message(Group& group) {
  while (true) {
    const auto item = group.receive(patience);
    if (!item) return item.error();
    if (const auto* event = std::get_if<Event>(&*item)) return std::string{event->text()};
  }
}

TEST(Groups, TheSixVerbs) {
  Peer a = started();
  Peer b = joined(a);
  ASSERT_TRUE(a.create_group("g"));
  auto member = b.join_group("g", patience);
  auto outsider = a.group("g");
  ASSERT_TRUE(member && outsider);

  ASSERT_TRUE(outsider->send(bytes("x")));
  EXPECT_EQ(*next_message(*member), "x");
  EXPECT_EQ(code(outsider->receive(patience)), Errc::not_allowed);
  EXPECT_THAT(*outsider->members(), testing::ElementsAre(b.id()));
  ASSERT_TRUE(member->leave());
  EXPECT_EQ(code(member->receive(patience)), Errc::not_allowed);

  member = b.join_group("g", patience);
  ASSERT_TRUE(member && a.destroy_group("g"));
  EXPECT_EQ(code(next_message(*member)), Errc::closed);
  EXPECT_EQ(code(outsider->send(bytes("late"))), Errc::no_such);
  EXPECT_EQ(code(member->members()), Errc::no_such);
  EXPECT_EQ(code(b.group("g")), Errc::no_such);
}

TEST(RequestReply, ARequestCarriesItsContentAndIsAnsweredOnce) {
  Peer a = started();
  Peer b = joined(a);
  std::promise<Errc> second_answer;
  const auto responder = b.respond("calc/+", [&](Request request) {
    const Event& event = request.event();
    if (event.text() == "bad") return static_cast<void>(request.fail("no number"));
    if (event.text() == "not mine") return;
    const std::string reply = std::string{event.topic()} + ' ' + std::string{event.key()} + ' ' +
                              std::to_string(std::get<std::int64_t>(*event.find("n")));
    EXPECT_TRUE(request.reply(bytes(reply)));
    second_answer.set_value(code(request.reply({})));
  });
  ASSERT_TRUE(responder);
  EXPECT_EQ(code(a.find_topic("boato/request/calc")), Errc::not_allowed);
  const RequestOptions options{.publish = {.attributes = {{"n", std::int64_t{7}}}, .key = "k"},
                               .within = patience};

  const auto replies = a.request("calc/x", {}, options);
  ASSERT_TRUE(replies);
  EXPECT_THAT(texts(*replies), testing::ElementsAre("calc/x k 7"));
  EXPECT_EQ(replies->front().id().publisher, b.id());
  EXPECT_EQ(second_answer.get_future().get(), Errc::not_allowed);
  EXPECT_THAT(a.request("calc/x", bytes("bad"), options).error().detail, testing::HasSubstr("no number"));
  EXPECT_EQ(code(a.request("calc/x", bytes("not mine"), options)), Errc::no_responders);
}

TEST(RequestReply, MoreBytesThanALinkOrAResponderHoldsAreAllAnswered) {
  constexpr std::size_t count = 48;
  Peer a = started();
  Peer b = joined(a);
  auto responder = b.respond("echo", [](Request r) { EXPECT_TRUE(r.reply(r.event().payload())); });
  ASSERT_TRUE(responder);
  responder->pause();
  const std::string payload(std::size_t{1} << 20, 'x');
  std::vector<std::promise<Errc>> ends(count);
  for (auto& end : ends)
    ASSERT_TRUE(a.request(
        "echo", bytes(payload), {.within = patience},
        [&](const Event& e) { EXPECT_TRUE(e.text() == payload); },
        [&end](const Result<void>& result) { end.set_value(code(result)); }));
  EXPECT_EQ(code(a.request("echo/other", {}, {.within = patience})), Errc::no_responders);

  responder->resume();

  for (auto& end : ends) EXPECT_EQ(end.get_future().get(), Errc{});
}

TEST(RequestReply, HandlesOutliveTheirPeer) {
  Peer a = started();
  std::promise<Request> kept;
  std::promise<Errc> end;
  const auto responder = a.respond("slow", [&](Request request) { kept.set_value(std::move(request)); });
  ASSERT_TRUE(a.request("slow", bytes("x"), {.within = patience}, {},
                        [&](const Result<void>& result) { end.set_value(code(result)); }));
  Request request = kept.get_future().get();

  ASSERT_TRUE(a.close());

  EXPECT_EQ(end.get_future().get(), Errc::closed);
  EXPECT_EQ(request.event().text(), "x");
  EXPECT_EQ(code(request.reply({})), Errc::closed);
  EXPECT_EQ(code(a.request("slow", {})), Errc::closed);
}

}  // namespace
}  // namespace boato
