// SPDX-License-Identifier: Apache-2.0
// Relayed links between whole cores in virtual time.
#include "overlay/core/links/relay_driver.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/wire/relay_messages.hpp"
#include "overlay/wire/target.hpp"
#include "tests/multicast/lab.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>

namespace boato::lab {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The first `open` peers accept connections. The others advertise addresses that nobody can dial.
class NatLab : public Lab {
 public:
  NatLab(std::size_t open, std::size_t hidden, const CoreConfig& config = {}, std::uint64_t seed = 0)
      : Lab{0, config, seed} {
    can_dial = [open](std::size_t, std::size_t to) { return to < open; };
    for (std::size_t i = 0; i < open + hidden; ++i) {
      add();
      pass(milliseconds{100});
    }
    if (size() > 0) pass(seconds{5});
  }

  const LinkInfo* link(std::size_t from, std::size_t to) {
    return at(from).core->links().find(at(to).self.id);
  }
  std::vector<std::size_t> relays(std::size_t from, std::size_t to) {
    std::vector<std::size_t> found;
    if (!link(from, to)) return found;
    for (const PeerId& relay : at(from).core->relays_of(link(from, to)->id))
      for (std::size_t i = 0; i < size(); ++i)
        if (at(i).self.id == relay) found.push_back(i);
    return found;
  }
  TopicTag connect(std::size_t publisher, std::size_t subscriber,
                   const std::optional<Contract>& contract = {}, std::string_view name = "t") {
    const TopicTag tag = open(subscriber, Use::subscribe, contract, name);
    pass(seconds{1});
    open(publisher, Use::publish, {}, name);
    EXPECT_TRUE(gather(tag));
    pass(seconds{2});
    return tag;
  }
  // Publishes the numbers from `first` on as payloads, one in each `pause`.
  void stream(std::size_t publisher, TopicTag tag, std::size_t count, Duration pause) {
    for (std::size_t i = 0; i < count; ++i) {
      publish(publisher, tag, std::to_string(at(publisher).published + 1));
      pass(pause);
    }
  }
  void publish_to(std::size_t publisher, TopicTag tag, std::size_t recipient) {
    std::array<std::byte, 256> target, ext;
    wire::EventExt fields;
    fields.target = wire::encode_target(std::span{&at(recipient).self.id, 1}, target);
    wire::EventView event;
    event.flags = wire::event_for_some;
    event.ext = Bytes{ext}.first(*wire::encode_ext(fields, ext));
    wire::BatchBuilder batch{slabs().take(1024)};
    ASSERT_TRUE(batch.add(event) &&
                at(publisher).core->publish(now(), tag, batch, Seq{++at(publisher).published}));
    settle(publisher);
  }
  void expect_all_in_order(std::size_t subscriber, std::size_t publisher) {
    const std::vector<Got>& got = at(subscriber).got;
    ASSERT_EQ(got.size(), at(publisher).published) << "subscriber " << subscriber;
    for (std::size_t i = 0; i < got.size(); ++i) ASSERT_EQ(got[i].seq, i + 1);
    EXPECT_THAT(at(subscriber).gaps, testing::IsEmpty());
  }
  bool stored(std::size_t publisher) {
    return std::ranges::any_of(at(publisher).taken, [&](const TakenNotice& t) {
      return t.stored() && t.last.raw() == at(publisher).published;
    });
  }
};

TEST(Relay, PeersBehindNatsExchangeEventsThatTheRelayDoesNotHandle) {
  NatLab lab{1, 2};
  const TopicTag tag = lab.connect(1, 2);
  lab.at(1).core->await_receipts(lab.now(), tag, Seq{20});
  lab.stream(1, tag, 20, milliseconds{10});
  lab.pass(milliseconds{200});

  lab.expect_all_in_order(2, 1);
  EXPECT_TRUE(lab.stored(1));
  EXPECT_THAT(lab.relays(1, 2), testing::ElementsAre(0));
  EXPECT_EQ(lab.link(1, 2)->relays, 1);
  EXPECT_EQ(lab.at(0).core->relay_load().circuits, 1U);
  EXPECT_EQ(lab.at(0).counts[Counter::casts_received], 0U);
  EXPECT_GT(lab.at(0).counts[Counter::bytes_relayed], 0U);
}

class RelayedContract : public testing::TestWithParam<Contract> {};

TEST_P(RelayedContract, ReachesEverySubscriber) {
  NatLab lab{1, 4};
  const TopicTag tag = lab.connect(1, 2, GetParam());
  lab.open(3, Use::subscribe);
  lab.open(4, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.pass(seconds{2});
  lab.stream(1, tag, 20, milliseconds{10});
  lab.pass(seconds{1});

  for (const std::size_t subscriber : {2U, 3U, 4U}) lab.expect_all_in_order(subscriber, 1);
}

INSTANTIATE_TEST_SUITE_P(Contracts, RelayedContract,
                         testing::Values(Contract{.reliability = Reliability::unreliable},
                                         Contract{.order = Order::causal}, Contract{.order = Order::total}),
                         [](const auto& test) { return std::to_string(test.index); });

// Each peer can dial only its two neighbours.
void form_line(NatLab& lab, std::size_t peers) {
  lab.can_dial = [](std::size_t from, std::size_t to) { return from + 1 == to || to + 1 == from; };
  for (std::size_t i = 0; i < peers; ++i) {
    lab.add(0, i == 0 ? 0 : i - 1);
    lab.pass(milliseconds{100});
  }
  lab.pass(seconds{5});
}

TEST(Relay, APathHasUpToEightHops) {
  NatLab lab{0, 0};
  form_line(lab, 10);
  const TopicTag tag = lab.connect(0, 8);
  lab.stream(0, tag, 5, milliseconds{50});
  lab.pass(seconds{5});

  lab.expect_all_in_order(8, 0);
  EXPECT_THAT(lab.relays(0, 8), testing::ElementsAre(1, 2, 3, 4, 5, 6, 7));
  EXPECT_THAT(lab.relays(8, 0), testing::ElementsAre(7, 6, 5, 4, 3, 2, 1));
  lab.at(0).core->ask_view(lab.now(), lab.at(9).self.id, lab.at(9).self.addresses, 1);
  lab.settle(0);
  lab.pass(seconds{15});
  EXPECT_EQ(lab.link(0, 9), nullptr);
}

TEST(Relay, APeerThatCanDialBackNeedsNoCircuit) {
  CoreConfig few;  // the two are not neighbours
  few.membership.guest_target = 1;
  NatLab lab{1, 0, few};
  lab.can_dial = [](std::size_t, std::size_t to) { return to != 2; };
  lab.add(wire::flag_guest);
  lab.add(wire::flag_guest);
  lab.pass(seconds{5});
  ASSERT_EQ(lab.link(1, 2), nullptr);

  lab.at(1).core->ask_view(lab.now(), lab.at(2).self.id, lab.at(2).self.addresses, 1);
  lab.settle(1);
  lab.pass(milliseconds{100});

  ASSERT_NE(lab.link(1, 2), nullptr);
  EXPECT_EQ(lab.link(1, 2)->relays, 0);
  EXPECT_EQ(lab.sent[wire::Kind::circuit_open], 0U);
}

// An unreliable topic has no repair, so a lost or late frame would show.
TEST(Relay, ALinkMovesToADirectConnectionWithoutLossOrReordering) {
  NatLab lab{1, 2};
  const TopicTag tag = lab.connect(1, 2, Contract{.reliability = Reliability::unreliable});
  const LinkId id = lab.link(1, 2)->id;
  const std::uint64_t downs = lab.at(1).counts[Counter::links_down];
  lab.can_dial = nullptr;
  for (int i = 0; i < 40 && lab.link(1, 2)->relays > 0; ++i) lab.stream(1, tag, 500, milliseconds{1});
  lab.stream(1, tag, 10, milliseconds{1});
  lab.pass(seconds{1});

  lab.expect_all_in_order(2, 1);
  EXPECT_EQ(lab.link(1, 2)->id, id);
  EXPECT_EQ(lab.link(1, 2)->relays + lab.link(2, 1)->relays, 0);
  EXPECT_EQ(lab.at(1).counts[Counter::links_down], downs);
  EXPECT_EQ(lab.at(0).core->relay_load().circuits, 0U);
}

class DeadRelay : public testing::TestWithParam<std::tuple<bool, std::uint64_t>> {};

TEST_P(DeadRelay, DeliveryResumesWithinThreeSecondsAndNothingIsLost) {
  const auto [noticed, seed] = GetParam();
  NatLab lab{2, 2, {}, seed};
  const TopicTag tag = lab.connect(2, 3);
  lab.stream(2, tag, 40, milliseconds{50});
  const std::size_t relay = lab.relays(2, 3).at(0);

  lab.kill(relay, noticed);
  lab.stream(2, tag, 60, milliseconds{50});

  lab.expect_all_in_order(3, 2);
  EXPECT_THAT(lab.relays(2, 3), testing::ElementsAre(1 - relay));
}

INSTANTIATE_TEST_SUITE_P(ClosedOrSilent, DeadRelay,
                         testing::Combine(testing::Bool(), testing::Values(0U, 1U, 2U)));

// Each parameter is a publisher and a subscriber. Their places on the ring decide who can forward for them.
class SilentLink : public testing::TestWithParam<std::pair<std::size_t, std::size_t>> {};

void expect_delivery_through_third(NatLab& lab, std::size_t from, std::size_t to) {
  const std::size_t third = 3 - from - to;
  lab.open(third, Use::subscribe);
  const TopicTag tag = lab.connect(from, to);
  lab.can_dial = [=](std::size_t a, std::size_t b) { return a == third || b == third; };
  lab.drop = [=](const Lab::Packet& packet, wire::Kind) {
    return packet.from != third && packet.to != third;
  };
  lab.publish_to(from, tag, to);
  lab.stream(from, tag, 1, seconds{7});

  EXPECT_THAT(lab.at(to).got, testing::SizeIs(2));
  EXPECT_THAT(lab.relays(from, to), testing::ElementsAre(third));
}

TEST_P(SilentLink, AnEventForOneMemberAndTheNextArriveThroughAThird) {
  NatLab lab{3, 0};
  expect_delivery_through_third(lab, GetParam().first, GetParam().second);
}

TEST_P(SilentLink, AProxyThatAcceptsConnectionsDoesNotPreventTheRelay) {
  NatLab lab{3, 0};
  lab.handshakes_hang = true;
  expect_delivery_through_third(lab, GetParam().first, GetParam().second);
}

INSTANTIATE_TEST_SUITE_P(EveryPair, SilentLink,
                         testing::Values(std::pair{0U, 1U}, std::pair{1U, 0U}, std::pair{0U, 2U},
                                         std::pair{2U, 0U}, std::pair{1U, 2U}, std::pair{2U, 1U}));

TEST(Relay, AStalledCircuitKeepsItsLimitAndDelaysNoOther) {
  CoreConfig config;
  config.relay.buffer_bytes_max = std::size_t{256} << 10;
  NatLab lab{1, 3, config};
  const TopicTag stalled = lab.connect(1, 2, {}, "stalled"), other = lab.connect(1, 3, {}, "other");
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return packet.from == 2 && kind == wire::Kind::circuit_credit;
  };
  std::size_t most = 0;
  for (std::uint64_t i = 0; i < 50; ++i) {
    lab.at(1).published = i;
    lab.publish(1, stalled, std::string(30'000, 'x'));
    lab.at(1).published = i;
    lab.publish(1, other, "small");
    lab.pass(milliseconds{2});  // two hops
    ASSERT_EQ(lab.at(3).got.size(), i + 1);
    lab.pass(milliseconds{8});
    most = std::max(most, lab.at(0).core->relay_load().buffered_bytes);
  }

  EXPECT_LT(lab.at(2).got.size(), 5U);
  EXPECT_GT(most, 0U);
  EXPECT_LE(most, config.relay.buffer_bytes_max);
  EXPECT_GT(lab.link(1, 2)->backlog, 1'000'000U);  // the sender holds the rest
}

// Circuit data waits in the relay's queue, while the frames that test the carriers overtake it.
TEST(Relay, ALinkSurvivesTheQueueOfABusyRelay) {
  NatLab lab{1, 2};
  const TopicTag tag = lab.connect(1, 2);
  lab.stream(1, tag, 1, milliseconds{10});
  const LinkId before = lab.link(1, 2)->id;
  std::vector<Lab::Packet> queued;
  lab.drop = [&](const Lab::Packet& packet, wire::Kind) {
    if (packet.from != 0 || packet.flow == Flow::control) return false;
    queued.push_back(packet);
    return true;
  };
  lab.stream(1, tag, 15, seconds{1});
  lab.drop = nullptr;
  for (const Lab::Packet& packet : queued) {
    lab.at(packet.to).core->on_frame(lab.now(), packet.link, packet.flow,
                                     Frame{packet.envelope, packet.body, false});
    lab.settle(packet.to);
  }
  lab.pass(seconds{1});

  lab.expect_all_in_order(2, 1);
  ASSERT_NE(lab.link(1, 2), nullptr);
  EXPECT_EQ(lab.link(1, 2)->id, before);
}

TEST(Relay, ARelayCutsTheCircuitsOfAPeerThatHasGoneSilent) {
  NatLab lab{1, 2};
  const TopicTag tag = lab.connect(1, 2);
  lab.stream(1, tag, 10, milliseconds{50});

  lab.kill(2, false);
  lab.stream(1, tag, 60, milliseconds{50});

  EXPECT_EQ(lab.link(1, 2), nullptr);
}

TEST(Relay, SearchesForDeadPeersCostLittleAtRest) {
  constexpr std::size_t alive = 10, dead = 3, minute = 60;
  NatLab lab{alive - 2, 2 + dead};
  lab.checks_invariants = false;
  lab.all_subscribe(0);
  for (std::size_t i = alive; i < alive + dead; ++i) lab.kill(i);
  lab.pass(seconds{minute});
  lab.sent.clear();

  lab.pass(seconds{minute});

  EXPECT_GT(lab.sent[wire::Kind::path_query], 0U);
  EXPECT_LT(lab.sent[wire::Kind::path_query], alive * minute);
}

TEST(Relay, ARelayLeavesOutTheRelaysThatTheSearchHasAskedAlready) {
  constexpr std::size_t relays = 6;
  NatLab lab{relays + 1, 0};
  lab.pass(seconds{10});
  ASSERT_EQ(lab.at(0).core->links().size(), relays);

  lab.at(0).core->ask_view(lab.now(), PeerId{{1}}, {}, 1);
  lab.settle(0);
  lab.pass(milliseconds{100});

  EXPECT_EQ(lab.at(0).counts[Counter::path_searches_failed], 1U);
  EXPECT_EQ(lab.sent[wire::Kind::path_query], 2 * relays);  // two rounds
}

TEST(SearchBudget, FailedProbesDoNotUseUpTheSearchesForMembers) {
  SearchBudget budget;
  budget.expect_relays();
  const Time start{seconds{1}};

  budget.charge(start, SearchEffort::probe, 50);

  EXPECT_TRUE(budget.allows(start, SearchEffort::thorough));
  EXPECT_FALSE(budget.allows(start + seconds{99}, SearchEffort::probe));
  EXPECT_TRUE(budget.allows(start + seconds{100}, SearchEffort::probe));
}

// Fills the window, and acknowledges all of it after `delay`. Returns the bytes that it took.
std::uint64_t fill_window(CarrierWindow& window, const LinkInfo& link, Duration delay) {
  const std::uint64_t room = window.room(link);
  EXPECT_TRUE(window.on_sent(Time{}, room, link.backlog));
  EXPECT_EQ(window.room(link), 0U);
  window.on_acknowledged(Time{} + delay, window.sent(), link);
  return room;
}

TEST(CarrierWindow, GrowsOnAFreeLinkAndShrinksBehindAQueue) {
  CarrierWindow window;
  LinkInfo link;
  link.rtt = milliseconds{20};
  for (int round = 0; round < 5; ++round) fill_window(window, link, link.rtt);
  EXPECT_EQ(fill_window(window, link, seconds{5}), 1U << 20);  // nothing is queued here
  EXPECT_EQ(window.room(link), 1U << 20);

  link.backlog = 1000;
  for (int round = 0; round < 2; ++round) fill_window(window, link, seconds{5});
  EXPECT_EQ(window.room(link), 8U << 10);

  link.backlog = 100'000;  // of the link's other frames
  EXPECT_EQ(window.room(link), 100'000U);
}

TEST(CarrierWindow, RequestsFewAcknowledgementsUnlessTheLinkIsCongested) {
  CarrierWindow window;
  const LinkInfo link;
  for (int round = 0; round < 5; ++round) fill_window(window, link, milliseconds{1});
  const auto requests_per_mebibyte = [&](std::uint64_t backlog) {
    int requests = 0;
    for (int i = 0; i < 16; ++i) requests += window.on_sent(Time{}, 64U << 10, backlog) ? 1 : 0;
    return requests;
  };

  EXPECT_EQ(requests_per_mebibyte(0), 4);
  EXPECT_EQ(requests_per_mebibyte(1U << 20), 16);
}

TEST(Relay, TheRateLimitSlowsACircuitAndLosesNothing) {
  CoreConfig config;
  config.relay.bytes_per_s = 100'000;
  NatLab lab{1, 2, config};
  const TopicTag tag = lab.connect(1, 2);
  for (int i = 0; i < 15; ++i) lab.publish(1, tag, std::string(10'000, 'x'));
  lab.pass(milliseconds{500});
  EXPECT_THAT(lab.at(2).got.size(), testing::AllOf(testing::Ge(4U), testing::Le(9U)));

  lab.pass(seconds{3});
  lab.expect_all_in_order(2, 1);
}

TEST(Relay, CircuitsBeyondTheLimitAreRefused) {
  CoreConfig config;
  config.relay.circuits_max = 2;
  NatLab lab{1, 5, config};
  lab.pass(seconds{20});

  EXPECT_GT(lab.at(0).counts[Counter::circuits_refused], 0U);
  EXPECT_THAT(lab.at(0).core->relay_load().circuits, testing::AllOf(testing::Ge(4U), testing::Le(5U)));
}

TEST(Relay, ASeedNearItsLinkLimitGivesUpCarriers) {
  CoreConfig config;
  config.relay.relayed_links_max = 16;
  config.membership.active_seed_max = config.membership.active_max;
  NatLab lab{1, 0, config};
  lab.checks_invariants = false;
  for (int i = 0; i < 18; ++i) {
    lab.add();
    lab.pass(milliseconds{100});
  }
  lab.pass(seconds{5});

  EXPECT_LE(lab.at(0).core->links().size(), 15U);
}

TEST(Relay, APeerThatDoesNotRelayCarriesNoCircuit) {
  NatLab lab{0, 0};
  lab.can_dial = [](std::size_t, std::size_t to) { return to == 0; };
  lab.add(Lacks{wire::flag_relay});
  lab.add();
  lab.add();
  lab.pass(seconds{20});

  EXPECT_EQ(lab.link(1, 2), nullptr);
  EXPECT_EQ(lab.sent[wire::Kind::circuit_open], 0U);
}

TEST(Relay, APeerWithoutTheFeatureGetsNoNewFrame) {
  NatLab lab{1, 2};
  lab.can_dial = [](std::size_t, std::size_t to) { return to == 0 || to == 3; };
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    EXPECT_FALSE(packet.to >= 3 && kind >= wire::Kind::circuit_open && kind <= wire::Kind::link_moved);
    return false;
  };
  lab.add(first_release);
  lab.add(first_release);
  lab.pass(seconds{5});
  const TopicTag tag = lab.all_subscribe(1);
  lab.stream(1, tag, 5, milliseconds{50});
  lab.pass(seconds{10});

  for (const std::size_t subscriber : {2U, 3U, 4U}) lab.expect_all_in_order(subscriber, 1);
}

TEST(Relay, BytesThatARelayChangesEndTheLinkAndAreRepaired) {
  NatLab lab{1, 2};
  const TopicTag tag = lab.connect(1, 2);
  bool changed = false;
  lab.change = [&](Lab::Packet& packet, wire::Kind kind) {
    if (kind != wire::Kind::circuit_data || packet.to != 2 || std::exchange(changed, true)) return;
    std::vector<std::byte> bytes{packet.body.bytes().begin(), packet.body.bytes().end()};
    bytes.back() ^= std::byte{1};
    packet.body = lab.slabs().copy(bytes);
  };
  const LinkId before = lab.link(1, 2)->id;
  lab.stream(1, tag, 5, milliseconds{50});
  lab.pass(seconds{2});

  lab.expect_all_in_order(2, 1);
  EXPECT_NE(lab.link(1, 2)->id, before);
}

TEST(Relay, DataBeyondTheCreditClosesTheCarrier) {
  NatLab lab{1, 2};
  const TopicTag tag = lab.connect(1, 2);
  lab.change = [&](Lab::Packet& packet, wire::Kind kind) {
    if (kind == wire::Kind::circuit_data && packet.from == 1)
      packet.body = lab.slabs().copy(std::vector<std::byte>(2 * wire::circuit_first_window));
  };
  lab.stream(1, tag, 1, milliseconds{5});

  EXPECT_THAT(lab.at(0).closed, testing::Contains(testing::Pair(testing::_, CloseReason::protocol)));
  EXPECT_EQ(lab.at(0).core->relay_load().circuits, 0U);
}

TEST(Relay, TheRosterEntryOfAPeerBehindANatNamesItsRelays) {
  NatLab lab{2, 2};
  const TopicTag tag = lab.connect(0, 2);
  const Roster& roster = *lab.at(0).core->roster(tag);

  EXPECT_THAT(dial_member(*roster.find(lab.at(2).self.id)).relays.span(),
              testing::UnorderedElementsAre(testing::Field(&wire::RelayHint::id, lab.at(0).self.id),
                                            testing::Field(&wire::RelayHint::id, lab.at(1).self.id)));
  EXPECT_TRUE(dial_member(*roster.find(lab.at(0).self.id)).relays.empty());
}

TEST(Relay, ReplicasAreChosenAmongPeersThatAcceptConnections) {
  NatLab lab{3, 5};
  lab.pass(seconds{10});
  for (const std::size_t creator : {0U, 5U}) {
    const TopicTag tag =
        lab.open(creator, Use::publish, Contract{.order = Order::total}, std::to_string(creator));
    EXPECT_THAT(lab.at(creator).core->directory().find(tag)->replicas.voters(),
                testing::UnorderedElementsAre(lab.at(0).self.id, lab.at(1).self.id, lab.at(2).self.id));
  }
}

TEST(Relay, AHubForwardsAboutOneCopyForEachSubscriber) {
  constexpr std::size_t hidden = 20, events = 10, payload_bytes = 4000;
  NatLab lab{1, hidden};
  lab.checks_invariants = false;
  const TopicTag tag = lab.connect(1, 2);
  for (std::size_t i = 3; i <= hidden; ++i) lab.open(i, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  lab.pass(seconds{5});
  const std::uint64_t before = lab.at(0).counts[Counter::bytes_relayed];
  for (std::size_t i = 0; i < events; ++i) {
    lab.publish(1, tag, std::string(payload_bytes, 'x'));
    lab.pass(milliseconds{50});
  }

  for (std::size_t i = 2; i <= hidden; ++i) lab.expect_all_in_order(i, 1);
  EXPECT_LT(lab.at(0).counts[Counter::bytes_relayed] - before, hidden * events * payload_bytes * 5 / 4);
}

class RelayedGuests : public testing::Test {
 protected:
  // A guest that has joined through peer 0.
  std::size_t add_guest(Lacks lacks = {}) {
    const std::size_t guest = lab.add();
    lab.kill(guest);
    lab.start_guest(guest, static_cast<std::uint32_t>(guest), lacks);
    lab.pass(milliseconds{300});
    return guest;
  }
  std::size_t add_subscriber(Lacks lacks = {}) {
    const std::size_t guest = add_guest(lacks);
    tag = lab.open(guest, Use::subscribe);
    EXPECT_TRUE(lab.gather(tag));
    return guest;
  }
  std::size_t add_publisher() {
    const std::size_t guest = add_guest();
    lab.open(guest, Use::publish);
    EXPECT_TRUE(lab.gather(tag));
    return guest;
  }
  bool is_member(std::size_t guest) { return lab.at(guest).core->roster(tag) != nullptr; }

  NatLab lab{1, 0};
  TopicTag tag;
};

TEST_F(RelayedGuests, MeetAtANodeThatIsNoMember) {
  const std::size_t subscriber = add_subscriber(), publisher = add_publisher();
  lab.stream(publisher, tag, 3, milliseconds{100});

  lab.expect_all_in_order(subscriber, publisher);
  EXPECT_TRUE(lab.stored(publisher));
  EXPECT_FALSE(is_member(publisher));
}

TEST_F(RelayedGuests, AreFoundAfterTheFirstMemberHasLeft) {
  const std::size_t first = add_subscriber(), second = add_subscriber();
  lab.at(first).core->leave(lab.now());
  lab.settle(first);
  lab.pass(milliseconds{100});
  lab.kill(first);
  const std::size_t publisher = add_publisher();
  lab.stream(publisher, tag, 3, milliseconds{100});

  lab.expect_all_in_order(second, publisher);
}

TEST_F(RelayedGuests, OutnumberTheNeighboursOfTheirNode) {
  lab.checks_invariants = false;
  std::vector<std::size_t> subscribers(MembershipConfig{}.active_seed_max + 1);
  for (std::size_t& subscriber : subscribers) subscriber = add_subscriber();
  const std::size_t publisher = add_publisher();
  lab.stream(publisher, tag, 3, milliseconds{500});

  for (const std::size_t subscriber : subscribers) lab.expect_all_in_order(subscriber, publisher);
}

// The node publishes only, and is the topic's contact.
TEST_F(RelayedGuests, GetNoReceiptFromANodeThatOnlyForwards) {
  lab.open(0, Use::publish);
  const std::size_t subscriber = add_subscriber(), publisher = add_publisher();
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == subscriber && (kind == wire::Kind::cast || kind == wire::Kind::repair);
  };
  lab.publish(publisher, tag, "event");
  for (int i = 0; i < 1000 && !lab.stored(publisher); ++i) lab.pass(milliseconds{1});

  EXPECT_TRUE(lab.stored(publisher));
  EXPECT_EQ(times(lab.at(subscriber), "event"), 1U);
}

TEST_F(RelayedGuests, ANodeThatMustAcknowledgeForAnUnreachableReceiverKeepsTheEvent) {
  lab.open(0, Use::publish);
  const std::size_t subscriber = add_subscriber(first_release), publisher = add_publisher();
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to == subscriber && (kind == wire::Kind::cast || kind == wire::Kind::repair);
  };
  lab.publish(publisher, tag, "event");
  lab.pass(milliseconds{200});
  ASSERT_TRUE(lab.stored(publisher));
  lab.kill(publisher);
  lab.pass(milliseconds{3000});
  lab.drop = nullptr;
  lab.pass(milliseconds{30'000});

  EXPECT_EQ(times(lab.at(subscriber), "event"), 1U);
}

TEST_F(RelayedGuests, ReachAGuestOfTheOldReleaseThroughTheirNode) {
  lab.open(0, Use::publish);
  const std::size_t subscriber = add_subscriber(first_release), publisher = add_publisher();
  lab.stream(publisher, tag, 3, milliseconds{500});

  lab.expect_all_in_order(subscriber, publisher);
  EXPECT_TRUE(lab.stored(publisher));
}

}  // namespace
}  // namespace boato::lab
