// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/request_service.hpp"
#include "overlay/request/unsigned_event.hpp"
#include "tests/multicast/lab.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato::lab {
namespace {

using namespace std::chrono_literals;
using Outcome = wire::RequestOutcome;

// Runs a RequestService on every peer of a lab. A responder replies with its own number.
class Requests : public testing::Test {
 protected:
  struct Call {
    std::vector<std::string> replies;
    std::optional<Result<void>> end;
    [[nodiscard]] Errc error() const { return *end ? Errc{} : end->error().code; }
  };

  Requests() {
    lab_.dials_refused = true;
    lab_.checks_invariants = false;
    lab_.pass(3s);
    for (std::size_t i = 0; i < lab_.size(); ++i)
      services_.push_back(std::make_unique<RequestService>(*lab_.at(i).core, 1024, Rng{i + 1}));
  }

  void step(std::size_t i) {
    RequestService& service = *services_[i];
    for (const DirectMessage& message : lab_.at(i).core->take_direct())
      EXPECT_TRUE(service.on_message(lab_.now(), message));
    for (const IncomingRequest& request : service.responders().take_requests()) {
      const std::uint64_t responder = request.ticket.responder;
      ++handled_[responder];
      const Outcome outcome = behaviour_.contains(responder) ? behaviour_[responder] : Outcome::answered;
      if (outcome != Outcome::working)
        service.responders().answer(request.ticket, outcome, event(i, std::to_string(responder)));
    }
    service.step(lab_.now());
    for (const auto& [id, started] : service.responders().take_started()) ready_ = started ? id : 0;
    for (const RequestProgress& progress : service.requester().take_progress()) {
      Call& call = calls_[progress.request];
      EXPECT_FALSE(call.end.has_value());
      if (progress.reply)
        call.replies.emplace_back(
            text(progress.reply.bytes().subspan(wire::batch_header_bytes + wire::event_header_bytes)));
      call.end = progress.end;
    }
    lab_.settle(i);
  }
  template <class Condition>
  void run_until(Condition holds) {
    for (int ms = 0; ms < 20'000 && !holds(); ++ms) {
      for (std::size_t i = 0; i < lab_.size(); ++i)
        if (lab_.at(i).up) step(i);
      lab_.pass(1ms);
    }
    ASSERT_TRUE(holds());
  }
  std::vector<std::byte> event(std::size_t peer, const std::string& payload) {
    wire::EventView view;
    view.payload = bytes(payload);
    return encode_unsigned_event({lab_.at(peer).self.id, 1, 1}, view);
  }
  void respond(std::size_t peer, std::uint64_t id, const std::string& pattern,
               const std::string& group = {}) {
    services_[peer]->responders().add(id, pattern, group);
    run_until([&] { return ready_ == id; });
  }
  Call& start(std::size_t peer, const std::string& name, std::size_t replies = 1,
              const std::string& payload = "") {
    const std::uint64_t id = calls_.size() + 1;
    services_[peer]->requester().start(lab_.now(), {id, name, event(peer, payload), replies, 5s});
    return calls_[id];
  }
  const Call& finish(Call& call) {
    run_until([&] { return call.end.has_value(); });
    return call;
  }
  const Call& ask(std::size_t peer, const std::string& name, std::size_t replies = 1) {
    return finish(start(peer, name, replies));
  }
  // Drops the next direct message of this kind.
  void lose_one(wire::Kind inner) {
    lab_.drop = [inner, lost = false](const Lab::Packet& packet, wire::Kind kind) mutable {
      return kind == wire::Kind::direct && Lab::kind_of(packet.body.bytes()) == inner &&
             !std::exchange(lost, true);
    };
  }

  Lab lab_{12};
  std::vector<std::unique_ptr<RequestService>> services_;
  std::map<std::uint64_t, Call> calls_;
  std::map<std::uint64_t, Outcome> behaviour_;  // `working` never answers
  std::map<std::uint64_t, std::size_t> handled_;
  std::uint64_t ready_ = 0;
};

TEST_F(Requests, EveryReadyResponderIsFoundEvenBeyondTheContacts) {
  for (std::size_t i = 1; i < lab_.size(); ++i) {
    const std::string name = "calc/" + std::to_string(i);
    EXPECT_EQ(ask(0, name).error(), Errc::no_responders);
    respond(i, i, name);
    respond(i, 100 + i, "calc/all");
    EXPECT_THAT(ask(0, name).replies, testing::ElementsAre(std::to_string(i)));
    EXPECT_EQ(ask(0, "calc/all", OutgoingRequest::all).replies.size(), i);
  }
  EXPECT_THAT(ask(5, "calc/1").replies, testing::ElementsAre("1"));
  EXPECT_EQ(lab_.at(0).core->roster(lab_.at(0).core->directory().find("boato/request/calc")->tag), nullptr);
}

TEST_F(Requests, NoRespondersComesWithinRoundTrips) {
  respond(1, 1, "left");
  respond(2, 2, "killed");
  ASSERT_EQ(ask(0, "left").error(), Errc{});
  services_[1]->responders().remove(lab_.now(), 1);
  lab_.kill(2);
  for (const char* name : {"never", "left", "killed", "killed"}) {
    const Time asked = lab_.now();
    EXPECT_EQ(ask(0, name).error(), Errc::no_responders) << name;
    EXPECT_LT(lab_.now() - asked, 50ms) << name;
  }
}

TEST_F(Requests, AReplyCountsWhenItArrivesTogetherWithTheEndOfItsLink) {
  respond(1, 1, "once");
  ASSERT_EQ(ask(0, "once").error(), Errc{});
  Call& call = start(0, "once");
  for (const std::size_t peer : {0U, 1U}) {
    step(peer);
    lab_.pass(20ms);
  }
  ASSERT_EQ(handled_[1], 2U);
  lab_.kill(1);
  lab_.pass(20ms);
  EXPECT_THAT(finish(call).replies, testing::ElementsAre("1"));
}

TEST_F(Requests, DeadContactsNeitherDelayNorHideAResponder) {
  respond(1, 1, "work");
  lab_.kill(1);
  const Time began = lab_.now();
  respond(2, 2, "work");
  EXPECT_LT(lab_.now() - began, 1s);
  EXPECT_THAT(ask(0, "work").replies, testing::ElementsAre("2"));

  for (std::size_t i = 3; i < 3 + contacts_max; ++i) respond(i, i, "work");
  for (std::size_t i = 3; i < 3 + contacts_max; ++i) lab_.kill(i);
  const Time killed = lab_.now();
  run_until([&] { return lab_.now() > killed + 8s; });
  EXPECT_THAT(ask(11, "work").replies, testing::ElementsAre("2"));
}

TEST_F(Requests, EachGroupRepliesOnceAndSharesTheWork) {
  for (std::uint64_t id = 1; id <= 3; ++id) respond(id, id, "work", "g");
  for (int i = 0; i < 30; ++i) ASSERT_EQ(ask(0, "work").replies.size(), 1U);
  EXPECT_THAT(handled_, testing::Each(testing::Pair(testing::_, 10)));
  respond(4, 4, "work");
  EXPECT_EQ(ask(0, "work", OutgoingRequest::all).replies.size(), 2U);
  EXPECT_EQ(ask(0, "work", 3).error(), Errc::timeout);
}

TEST_F(Requests, AnotherResponderGetsWhatOneDeclinesOrDiesWith) {
  behaviour_ = {{1, Outcome::working}, {2, Outcome::declined}};
  respond(1, 1, "work");
  Call& call = start(0, "work");
  run_until([&] { return handled_[1] == 1; });
  respond(2, 2, "work");
  respond(3, 3, "work");
  lab_.kill(1);
  EXPECT_THAT(finish(call).replies, testing::ElementsAre("3"));
  behaviour_[3] = Outcome::declined;
  EXPECT_EQ(ask(0, "work").error(), Errc::no_responders);
}

TEST_F(Requests, AFailureIsFinalAndSilenceTimesOut) {
  behaviour_ = {{1, Outcome::failed}, {2, Outcome::failed}, {3, Outcome::working}};
  respond(1, 1, "fails");
  respond(2, 2, "fails");
  respond(3, 3, "silent");
  EXPECT_EQ(ask(0, "fails").error(), Errc::not_allowed);
  EXPECT_EQ(handled_[1] + handled_[2], 1U);
  EXPECT_EQ(finish(start(0, "silent", 1, std::string(1025, 'x'))).error(), Errc::not_allowed);
  EXPECT_EQ(ask(0, "silent").error(), Errc::timeout);
  EXPECT_EQ(handled_[3], 1U);
}

TEST_F(Requests, ALostMessageIsSentAgain) {
  respond(1, 1, "work");
  for (const wire::Kind kind : {wire::ResponderList::kind, wire::Request::kind, wire::Reply::kind}) {
    lose_one(kind);
    EXPECT_THAT(ask(0, "work").replies, testing::ElementsAre("1"));
  }
  EXPECT_EQ(handled_[1], 4U);  // only the lost reply repeats the work
}

TEST_F(Requests, AnEventInAnotherPeersNameIsRefused) {
  respond(1, 1, "work");
  services_[0]->requester().start(lab_.now(), {1, "work", event(2, "forged"), 1, 5s});
  EXPECT_EQ(finish(calls_[1]).error(), Errc::not_allowed);
  EXPECT_EQ(handled_[1], 0U);
}

}  // namespace
}  // namespace boato::lab
