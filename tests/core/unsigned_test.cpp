// SPDX-License-Identifier: Apache-2.0
// Unsigned topics: what they skip, who may declare them, and that their batches stay out of signed topics.
#include <boato/compaction.hpp>

#include "overlay/membership/amendments.hpp"
#include "overlay/request/last_value_service.hpp"
#include "overlay/wire/access_messages.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/node_messages.hpp"
#include "overlay/wire/past_messages.hpp"
#include "tests/core/lifecycle_lab.hpp"

#include <gmock/gmock.h>

namespace boato::lab {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

const Contract without_signatures{.signing = Signing::none};

class SigningLab : public Lab {
 public:
  explicit SigningLab(std::size_t peers = overlay_size, const CoreConfig& config = {}) : Lab{peers, config} {
    pass(seconds{5});
  }

  // Peer 0 declares the topic and publishes, and the others subscribe.
  TopicTag use(const Contract& contract) {
    const TopicTag tag = open(0, Use::publish, contract);
    pass(seconds{1});
    for (std::size_t i = 1; i < size(); ++i) open(i, Use::subscribe);
    EXPECT_TRUE(gather(tag));
    pass(seconds{2});
    return tag;
  }
  template <class M>
  void inject(std::size_t from, std::size_t to, const M& message, const EventRef& body = {}) {
    std::array<std::byte, 2048> room{};
    const Bytes envelope = Bytes{room}.first(*wire::encode(message, room));
    at(to).core->on_frame(now(), at(to).core->links().find(at(from).self.id)->id, Flow::control,
                          Frame{envelope, body, false});
    settle(to);
  }
  EventRef unsigned_batch(std::size_t publisher, std::uint64_t seq) {
    wire::BatchBuilder batch{slabs().take(512)};
    EXPECT_TRUE(batch.add({.ext = {}, .attributes = {}, .payload = bytes("unsigned")}));
    const Self& self = at(publisher).self;
    return batch.finish_unsigned({nullptr, nullptr, nullptr, nullptr, self.id, self.incarnation, Seq{seq}});
  }
  // A declaration of "t" that is older than any other.
  std::vector<std::byte> oldest_declaration(std::size_t creator, const Contract& contract) {
    return sign_creation(at(creator).self, {.name = "t", .contract = contract, .created_us = 1});
  }
  void learn(std::size_t peer, const std::vector<std::byte>& declaration) {
    at(peer).core->remember(now(), std::span{&declaration, 1}, {});
    settle(peer);
  }
  EventRef held(std::size_t peer, TopicTag tag, std::size_t publisher, std::uint64_t seq) {
    return at(peer).core->held(tag, {at(publisher).self.id, at(publisher).self.incarnation},
                               {Seq{seq}, Seq{seq}});
  }
  std::uint64_t drops(std::size_t peer, DropReason reason) {
    std::uint64_t sum = 0;
    for (const auto& [key, count] : at(peer).drops) sum += key.first == reason ? count : 0;
    return sum;
  }
  void expect_no_refused_link() {
    for (std::size_t i = 0; i < size(); ++i)
      EXPECT_EQ(drops(i, DropReason::malformed) + drops(i, DropReason::forged), 0U) << i;
  }
};

TEST(UnsignedTopic, IsForwardedAndRepairedWithoutASignature) {
  SigningLab lab{12};
  const TopicTag tag = lab.use(without_signatures);
  lab.publish(0, tag, "cast");
  lab.pass(seconds{1});
  lab.drop = [](const Lab::Packet& packet, wire::Kind kind) {
    return kind == wire::Kind::cast && packet.to == 5;
  };
  lab.publish(0, tag, "repaired");
  lab.pass(seconds{10});

  for (std::size_t i = 1; i < lab.size(); ++i) {
    EXPECT_THAT(ids_of(lab.at(i)), ElementsAre(1, 2)) << i;
    EXPECT_EQ(lab.at(i).counts[Counter::signatures_checked], 0U) << i;
  }
  EXPECT_GT(lab.at(5).counts[Counter::events_pulled], 0U);
  EXPECT_TRUE(wire::is_unsigned(lab.held(5, tag, 0, 2).bytes()));
}

TEST(UnsignedTopic, WorksInEveryOrderAndReliability) {
  for (const Reliability reliability : {Reliability::unreliable, Reliability::reliable, Reliability::uniform})
    for (const Order order : {Order::none, Order::fifo, Order::causal, Order::total, Order::total_causal}) {
      Contract contract{.reliability = reliability, .order = order};
      const bool is_supported = PeerCore::supports(contract);
      contract.signing = Signing::none;
      ASSERT_EQ(PeerCore::supports(contract), is_supported);
      if (!is_supported) continue;
      SigningLab lab;
      const TopicTag tag = lab.use(contract);
      for (const char* payload : {"one", "two"}) lab.publish(0, tag, payload);
      lab.pass(seconds{2});
      for (std::size_t i = 1; i < lab.size(); ++i) EXPECT_THAT(ids_of(lab.at(i)), ElementsAre(1, 2));
      lab.expect_no_refused_link();
    }
}

TEST(UnsignedTopic, SignsItsSequenceNumbers) {
  SigningLab lab;
  const TopicTag tag = lab.use({.order = Order::total, .signing = Signing::none});
  std::size_t announcements = 0;
  lab.change = [&](Lab::Packet& packet, wire::Kind kind) {
    if (wire::Cast cast; kind == wire::Kind::cast && wire::decode(packet.envelope, cast)) {
      EXPECT_EQ(wire::is_unsigned(packet.body.bytes()), cast.topic == tag);
      announcements += cast.topic == tag ? 0 : 1;
    }
  };
  lab.publish(0, tag, "numbered");
  lab.pass(seconds{1});

  EXPECT_GT(announcements, 0U);
}

TEST(UnsignedTopic, HasNoPreviews) {
  SigningLab lab{2};
  const TopicTag tag = lab.use({.reliability = Reliability::unreliable, .signing = Signing::none});

  EXPECT_FALSE(
      lab.at(0).core->preview(lab.now(), tag, wire::events_of(lab.unsigned_batch(0, 1).bytes()), Seq{1}));
}

TEST(UnsignedTopic, HasNoCheckpointsAndNeverGetsAny) {
  SigningLab lab;
  const Contract log{.order = Order::total, .durability = Durability::disk, .signing = Signing::none};
  EXPECT_FALSE(PeerCore::supports(compacted(log)));

  const Self& self = lab.at(0).self;
  const auto declaration =
      sign_creation(self, {.name = "t",
                           .contract = log,
                           .replicas = {wire::ReplicaSet{std::span{&self.id, 1}}, {self.incarnation}}});
  lab.learn(1, declaration);
  const TopicRecord& record = *lab.at(1).core->directory().find("t");
  const auto update = sign_update(self, record, compacted(log));
  wire::StatementView statement;
  ASSERT_TRUE(wire::parse_statement(update, statement));
  EXPECT_EQ(decode_update(record, statement).contract.hold, Hold::none);
}

TEST(SignedTopic, DropsAnUnsignedBatchOnEveryPathAndKeepsTheLink) {
  SigningLab lab{3};
  const TopicTag tag = lab.use({});
  const EventRef batch = lab.unsigned_batch(0, 1);
  std::vector<std::byte> joined{batch.bytes().begin(), batch.bytes().end()};
  joined.insert(joined.end(), batch.bytes().begin(), batch.bytes().end());

  for (const std::size_t sender : {0U, 2U}) {
    lab.inject(sender, 1, wire::Cast{tag, 1, 1, {}, wire::cast_no_duty, 0, 0}, batch);
    lab.inject(sender, 1, wire::Repair{tag}, batch);
    lab.inject(sender, 1, wire::PastGive{tag, 1, 0, 0, {}}, batch);
    lab.inject(sender, 1, wire::PastGive{tag, 1, 0, 0, {}}, lab.slabs().copy(joined));
  }
  lab.pass(seconds{1});

  EXPECT_THAT(lab.at(1).got, IsEmpty());
  EXPECT_EQ(lab.drops(1, DropReason::unsigned_event), 10U);
  lab.expect_no_refused_link();
  lab.publish(0, tag, "signed");
  lab.pass(seconds{1});
  EXPECT_EQ(times(lab.at(1), "signed"), 1U);
}

TEST(UnsignedDeclaration, ReachesASubscriberOfTheImplicitTopicWithAllEvents) {
  SigningLab lab;
  const TopicTag tag = use_implicit_topic(lab);
  hold_back_gossip(lab);
  lab.open(2, Use::publish, without_signatures);
  lab.pass(seconds{3});
  lab.publish(2, tag, "second");
  lab.pass(seconds{3});
  EXPECT_THAT(ids_of(lab.at(1)), ElementsAre(1));

  lab.drop = {};
  lab.pass(minutes{1});

  EXPECT_THAT(ids_of(lab.at(1)), ElementsAre(1, 2));
  EXPECT_THAT(lab.at(1).gaps, IsEmpty());
  lab.expect_no_refused_link();
}

TEST(SignedDeclaration, TakesOnlySignedCopiesOverFromAnUnsignedOne) {
  SigningLab lab;
  const TopicTag tag = lab.use(without_signatures);
  lab.publish(0, tag, "before");
  lab.pass(seconds{1});
  ASSERT_TRUE(lab.held(1, tag, 0, 1));

  lab.learn(3, lab.oldest_declaration(3, {}));
  lab.pass(minutes{1});
  lab.publish(0, tag, "after");
  lab.pass(seconds{5});

  ASSERT_TRUE(lab.held(0, tag, 0, 1));
  for (std::size_t i = 0; i < lab.size(); ++i) {
    EXPECT_EQ(lab.at(i).core->topic(tag)->contract.signing, Signing::publisher);
    EXPECT_FALSE(wire::is_unsigned(lab.held(i, tag, 0, 1).bytes())) << i;
    if (i > 0) EXPECT_THAT(ids_of(lab.at(i)), ElementsAre(1, 2)) << i;
  }
  lab.expect_no_refused_link();
}

TEST(SignedDeclaration, GetsTheEventsOfAPublisherThatLearnsOfItLate) {
  SigningLab lab;
  const TopicTag tag = lab.use(without_signatures);
  hold_back_gossip(lab);
  lab.learn(1, lab.oldest_declaration(3, {}));
  lab.pass(seconds{5});
  lab.publish(0, tag, "late");
  lab.pass(seconds{5});
  EXPECT_THAT(lab.at(1).got, IsEmpty());
  EXPECT_GT(lab.drops(1, DropReason::unsigned_event), 0U);

  lab.drop = {};
  lab.pass(minutes{1});

  EXPECT_THAT(ids_of(lab.at(1)), ElementsAre(1));
  lab.expect_no_refused_link();
}

TEST(SignedDeclaration, EndsTheUnsignedLastValues) {
  SigningLab lab{2};
  LastValueService values{*lab.at(1).core};
  const TopicTag tag = lab.use({.reliability = Reliability::unreliable, .signing = Signing::none});
  std::array<std::byte, 64> ext{};
  lab.publish(0, tag, "value", Bytes{ext}.first(*wire::encode_ext({.key = bytes("k")}, ext)));
  lab.pass(seconds{1});
  ASSERT_EQ(values.values(tag).size(), 1U);

  lab.learn(1, lab.oldest_declaration(0, {.reliability = Reliability::unreliable}));

  EXPECT_THAT(values.values(tag), IsEmpty());
  EXPECT_TRUE(values.take_incomplete(0, tag));
}

TEST(EarlierRelease, IsNoReplicaOfAnUnsignedTopic) {
  Lab lab{0};
  lab.add(Lacks{wire::flag_unsigned_topics});
  lab.add();
  lab.add();
  lab.pass(seconds{5});
  lab.open(1, Use::publish, Contract{.order = Order::total}, "signed");
  lab.open(1, Use::publish, Contract{.order = Order::total, .signing = Signing::none}, "unsigned");

  EXPECT_TRUE(lab.at(1).core->directory().find("signed")->replicas.has(lab.at(0).self.id));
  EXPECT_FALSE(lab.at(1).core->directory().find("unsigned")->replicas.has(lab.at(0).self.id));
}

TEST(EarlierRelease, IsSentNoUnsignedBatch) {
  SigningLab lab{2};
  const std::size_t old = lab.add(Lacks{wire::flag_unsigned_topics});
  lab.pass(seconds{5});
  const TopicTag tag = lab.use(without_signatures);
  lab.change = [&](Lab::Packet& packet, wire::Kind) {
    EXPECT_FALSE(packet.to == old && wire::is_unsigned(packet.body.bytes()));
  };
  lab.publish(0, tag, "new");
  lab.pass(seconds{10});

  EXPECT_THAT(ids_of(lab.at(1)), ElementsAre(1));
  EXPECT_GT(lab.drops(0, DropReason::unsigned_event), 0U);
}

// The core does not check its own rights, so each peer behaves like a modified one.
class UnsignedRights : public testing::Test {
 protected:
  CoreConfig guarded() {
    CoreConfig config;
    toy_crypto().sign_keypair(Key32{9}, authority, secret);
    config.access.authority = authority;
    return config;
  }
  void make_administrator(std::size_t peer) { grant(peer, {Right::administer}); }
  void grant(std::size_t peer, std::initializer_list<Right> granted) {
    Rights rights{{}, UINT64_MAX};
    for (const Right right : granted) rights.patterns.at(static_cast<std::size_t>(right)) = {"#"};
    const SignedRule rule{lab.at(peer).self.id, authority, wire::AccessVerb::grant, 1, rights, {}};
    lab.at(0).core->add_rule(sign_rule(toy_crypto(), lab.at(0).self.network, secret, rule));
    lab.settle(0);
    lab.pass(seconds{1});
  }
  bool knows(std::size_t peer, std::string_view name) {
    return lab.at(peer).core->directory().find(name) != nullptr;
  }

  PeerId authority;
  SignSecret secret{};
  SigningLab lab{3, guarded()};
};

TEST_F(UnsignedRights, ReceiversAcceptOnlyAnAdministratorsDeclaration) {
  make_administrator(1);
  lab.open(1, Use::publish, without_signatures, "allowed");
  lab.open(2, Use::publish, without_signatures, "squatted");
  lab.open(2, Use::publish, without_signatures, "boato/request/squatted");
  lab.pass(minutes{1});

  EXPECT_TRUE(knows(0, "allowed") && knows(2, "allowed"));
  EXPECT_FALSE(knows(0, "squatted"));
  EXPECT_FALSE(knows(0, "boato/request/squatted"));
}

TEST_F(UnsignedRights, TheFirstNeighbourOfAJoiningPeerCannotPassOneOff) {
  make_administrator(1);
  lab.open(1, Use::publish, without_signatures, "allowed");
  lab.open(2, Use::publish, without_signatures, "squatted");
  lab.pass(seconds{5});

  const std::size_t joiner = lab.add(0, 2);
  lab.pass(seconds{1});
  EXPECT_TRUE(knows(joiner, "allowed"));
  lab.pass(minutes{1});
  EXPECT_FALSE(knows(joiner, "squatted"));
}

TEST_F(UnsignedRights, ARecordIsFetchedAgainWhenItsCreatorsGrantArrives) {
  make_administrator(1);
  lab.open(1, Use::publish, without_signatures);
  lab.pass(seconds{1});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::access_rules; };
  const std::size_t joiner = lab.add(0, 2);
  lab.pass(seconds{5});
  ASSERT_FALSE(knows(joiner, "t"));

  lab.inject(2, joiner, wire::AccessRules{lab.at(2).core->access().rules().begin()->second.statement, {}});
  lab.pass(milliseconds{100});

  EXPECT_TRUE(knows(joiner, "t"));
}

TEST_F(UnsignedRights, OnlyAReaderCanForwardInAnotherPeersName) {
  grant(0, {Right::publish, Right::administer});
  grant(1, {Right::subscribe});
  const TopicTag tag = lab.open(0, Use::publish, without_signatures);
  lab.pass(seconds{1});
  lab.open(1, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));
  const wire::Cast cast{tag, 1, 1, {}, wire::cast_no_duty, 0, 0};

  lab.inject(2, 1, cast, lab.unsigned_batch(0, 1));
  EXPECT_THAT(lab.at(1).got, IsEmpty());
  EXPECT_EQ(lab.drops(1, DropReason::not_allowed), 1U);

  grant(2, {Right::subscribe});
  lab.inject(2, 1, cast, lab.unsigned_batch(0, 1));
  EXPECT_THAT(ids_of(lab.at(1)), ElementsAre(1));
}

TEST_F(UnsignedRights, AVoterCannotDeclareOneThroughAProposer) {
  const std::size_t proposer = lab.add(wire::flag_storage, 0, NodeRole::storage);
  const std::size_t voter = lab.add(wire::flag_storage, 0, NodeRole::storage);
  grant(proposer, {Right::subscribe, Right::administer});
  grant(voter, {Right::subscribe});
  lab.pass(minutes{1});
  const Self& self = lab.at(voter).self;
  const auto planted =
      sign_creation(self, {.name = "t",
                           .contract = Contract{.order = Order::total, .signing = Signing::none},
                           .replicas = {wire::ReplicaSet{std::span{&self.id, 1}}, {self.incarnation}}});
  bool has_lied = false;
  lab.change = [&](Lab::Packet& packet, wire::Kind kind) {
    wire::VoteReply reply;
    if (kind != wire::Kind::vote_reply || packet.from != voter || !wire::decode(packet.envelope, reply))
      return;
    reply.round = 1;
    reply.proposer = self.id;
    reply.accepted = planted;
    std::vector<std::byte> changed(4096);
    changed.resize(*wire::encode(reply, changed));
    packet.envelope = std::move(changed);
    has_lied = true;
  };

  const TopicTag tag = lab.open(proposer, Use::publish, Contract{.order = Order::total});

  EXPECT_TRUE(has_lied);
  EXPECT_EQ(lab.at(proposer).core->topic(tag)->contract.signing, Signing::publisher);
}

}  // namespace
}  // namespace boato::lab
